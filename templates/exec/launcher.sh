#!/bin/bash
# Prints the Java command that a launcher would run: bash -c SCRIPT LAUNCHER DIRECTORY ARGUMENT...
# Standard input has entries that end with a null byte. NAME=VALUE is a variable of the launcher's environment. A path is
# followed by a text that the launcher sees in place of that file. The script changes nothing and starts no server.
#
#   zkops file PATH           the launcher has read a file by this name, or would if it existed
#   zkops variable NAME=TEXT  flags that Java takes from its environment
#   zkops config PATH         with pidPath and logDirectory: what zkServer.sh has chosen, even if it prints no command
# shellcheck disable=SC1090,SC1091,SC2119,SC2120,SC2218,SC2317 # The launcher calls the functions, which replace builtins.
declare -A zkops_texts
while IFS= read -r -d "" zkops_entry; do
  case $zkops_entry in
    /*)
      IFS= read -r -d "" zkops_text
      zkops_path=$(readlink -f -- "$zkops_entry") && zkops_texts[$zkops_path]=$zkops_text
      ;;
    *) export -- "${zkops_entry?}" 2>/dev/null ;;
  esac
done
exec </dev/null 4>&1
cd "$1" || cd / || exit
shift

zkops_report() { printf "\nzkops %s %s\n" "$1" "$2" >&4; }
# Reports the file, and tests whether it has a replacement.
zkops_replaces() {
  zkops_path=$(readlink -f -- "$1") || return
  if [[ $1 == /* ]]; then zkops_report file "$1"; else zkops_report file "$PWD/$1"; fi
  [[ ${zkops_texts[$zkops_path]+set} && (-r $1 || ! -e $1) ]]
}
function . { if zkops_replaces "$1"; then eval "${zkops_texts[$zkops_path]}"; else builtin . "$@"; fi; }
function source { . "$@"; }
function [ { { [[ $1 == -f && $2 == */java.env && ! -e $2 ]] && zkops_replaces "$2"; } || builtin [ "$@"; }
function exec {
  case $1 in
    "") ;;
    *kafka-run-class*) builtin . "$@"; exit ;;
    *) printf "\n%s\n" "$*"; exit ;;
  esac
}
for zkops_program in mkdir touch rm mv cp ln install chown chmod nohup; do eval "$zkops_program() { :; }"; done
zkops_variables() {
  for name in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; do zkops_report variable "$name=$(printenv $name)"; done
  for name in zookeeper-env.sh java.env .; do [[ -r $ZOOCFGDIR/$name || ! -e $ZOOCFGDIR/$name ]] || return; done
  [[ ! $ZOOMAIN ]] || printf "\nzkops %s\n" "config $ZOOCFG" "pidPath $ZOOPIDFILE" "logDirectory $ZOO_LOG_DIR" >&4
}
trap zkops_variables EXIT

zkops_entry=${BASH_ENV:-}
unset BASH_ENV
[[ ! $zkops_entry ]] || . "$zkops_entry"
case $0 in
  # Debian's init script cannot print its command, so its two files are read in its place.
  /etc/init.d/*)
    . /etc/zookeeper/conf/environment
    [[ ! -r /etc/default/zookeeper ]] || . /etc/default/zookeeper
    printf "\n%s\n" "$JAVA $JAVA_OPTS $ZOOMAIN"
    ;;
  *) builtin . "$0" "$@" ;;
esac
