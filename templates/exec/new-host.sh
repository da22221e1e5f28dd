#!/bin/sh
# Describes a host before an installation: new-host.sh CONF DATA LOGS USER UNIT KEEPS_UNIT LAUNCHER JAVA [FILE...]
# It follows config/install-functions.sh, and only reads. src/ensemble/survey/new-host.ts describes the output.
# shellcheck disable=SC2013,SC2034 # Process directories have plain names, and the functions use the variables.
conf=$1 data=$2 logs=$3 user=$4 unit=$5 keeps_unit=$6 launcher=$7 java=$8
shift 8
setting() { sed -n "s/[[:space:]]*\$//; s/^[[:space:]]*$1 *= *//p" "$conf/zoo.cfg" | tail -n 1; }
fail() { section shared "${1%%. Nothing was changed*}"; }

section uid "$(id -u)"
section identity "$(cat /proc/sys/kernel/random/boot_id)$(readlink /proc/self/ns/mnt)"
section myid "$(sed -En "s/^[[:space:]]*([0-9]+)[[:space:]]*\$/\1/p" "$data/myid")"
section entries; cat "$conf/zoo.cfg" "$(setting dynamicConfigFile)" | grep "^server[.]" | tr -d "\\\\"
reader=$(id -un "$user" || id -un nobody)
for file do
  if [ ! -e "$file" ]; then section missing "$file"
  elif ! runuser -u "$reader" -- test -r "$file"; then section unreadable "$file"; fi
done

for directory in "$conf" "$data" "$logs"; do
  refuse_shared_directory "$directory" ""
  point=$(unmounted_above "$directory")
  [ -z "$point" ] || section unmounted "$point"
  existing=$directory
  until [ -d "$existing/" ]; do existing=${existing%/*}; done
  [ -w "$existing/" ] || section read-only "$directory"
  section free "$(stat -f -c "%a %S" "$existing/")"
done
for directory in "$data" "$logs"; do
  ! has_data "$directory" || section data "$directory"
  for file in "$directory"/version-2/log.*; do [ ! -e "$file" ] || { section logs; break; }; done
done
other=$(setting dataDir)
[ -z "$other" ] || [ "$(readlink -f "$other")" = "$(readlink -f "$data")" ] || ! has_transactions "$other" || section other "$other"

for file in $(grep -l "zookeeper[.]server[.].*Mai[n]" /proc/[0-9]*/cmdline); do
  name=$(tr "\0" "\n" <"$file" | sed -n "/^org[.]apache[.]zookeeper[.]server[.].*Main\$/{n;p;q;}")
  [ -n "$name" ] || continue
  if [ "$(readlink -f "$name")" = "$(readlink -f "$conf/zoo.cfg")" ]; then section running; else section server "$name"; fi
done
grep -h " 0A " /proc/net/tcp /proc/net/tcp6 | while read -r _ own peer _; do section socket "$own" "$peer"; done

homes=${launcher%/bin/*}
if [ -n "$unit" ]; then
  case $(systemctl is-active "$unit" 2>&1) in
    active | activating) section active ;;
    *"not been booted"* | *"Failed to connect"* | *"not found"*) section no-systemd ;;
  esac
  if [ -n "$keeps_unit" ] && text=$(systemctl cat "$unit"); then
    section kept-unit
    launcher=$(printf "%s\n" "$text" | sed -n "s/^ExecStart=[-@+!\"]*\(\/[^ \"]*\).*/\1/p" | tail -n 1)
    case $launcher in */bin/*[Ss]erver*) homes=${launcher%/bin/*} ;; esac
  fi
fi
section launcher "$launcher"
[ -z "$launcher" ] || [ -x "$launcher" ] || section no-launcher
[ ! -x /usr/share/zookeeper/bin/zkServer.sh ] || section debian
[ "$homes" != /usr/share/zookeeper ] || homes=/usr/share/java
for directory in "" /lib /libs /share/zookeeper /share/java/kafka /build /zookeeper-server/target; do
  for file in "$homes$directory"/*zookeeper-[0-9]*.jar; do [ ! -e "$file" ] || section jar "${file##*/}"; done
done
section java; PATH=$service_path "$java" -version 2>&1 </dev/null
exit 0
