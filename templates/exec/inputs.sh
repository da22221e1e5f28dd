#!/bin/sh
# Lists what the start of a running server has read, with the times of each. It is a part of survey.sh on a host, and
# src/hosts/survey/inputs.ts decides what has changed. "inputs_awk" is inputs.awk.
# shellcheck disable=SC2012,SC2046,SC2086,SC2154,SC3013 # Lists are split at line feeds, and the other scripts set the variables.

print_required() { case $2 in "$1"*) printf "launcher %s\n" "${2#"$1"}" ;; esac; }

# Prints the lines that inputs.awk reads.
input_sources() {
  printf "java %s\n" "${bin% (deleted)}"
  words "$process/cmdline" | sed "s/^/argument /"
  words "$process/environ" | sed -n "s/^\(CLASSPATH\|PATH\|JAVA_TOOL_OPTIONS\|JDK_JAVA_OPTIONS\|_JAVA_OPTIONS\)=/\1 /p"
  ls -l "$process/fd" | sed -n "s|^l.w.* -> /|written /|p; s|.* -> \(/.*[.]jar\)|open \1|p"
  case $bin in */bin/java*)
    home=${bin%/bin/java*}
    find -L "$home/lib" "$home/conf" "$home/release" -maxdepth 3 ! -type l ! -name cacerts -printf "java %p\n" ;;
  esac
  sed -n "s|^[^/]* r-xp [^/]*\(/.*[.]so[.0-9]*\)\( (deleted)\)*\$|system \1|p" "$process/maps"
  # The launchers call these programs. With that variable, a program only prints its libraries.
  for program in bash ps grep sed awk nohup sleep dirname start-stop-daemon; do
    for place in /usr/bin /bin /sbin; do [ ! -e $place/$program ] || { echo "system $place/$program"; break; }; done
  done
  for program in ps grep sed awk; do LD_TRACE_LOADED_OBJECTS=1 $program </dev/null; done | sed -n "s|.* => \(/[^ ]*\)/\([^ ]*\) .*|system \1/\2\\${newline}system \1|p"
  printf "config %s\n" "$config" "$dynamic" "${data:+$data/myid}"
  sed "s/^/setting /" "$config"
  for service in $service_names; do
    # A service whose script is gone is no longer known to be the server's own, but still has its process.
    look_up "$service" server
    case "$own " in *" $service "*) ;; *) case $service:/proc/$fact_value in *zookeeper*:"$process") ;; *) continue ;; esac ;; esac
    look_up "$service" launcher; printf "script %s\n" "$fact_value"
    look_up "$service" ExecStart; printf "script %s\n" "${fact_value%% *}"
    look_up "$service" ExecStartPre; fact_value=${fact_value#*path=}; printf "script %s\n" "${fact_value%% *}"
    look_up "$service" WorkingDirectory; case $fact_value in /*) printf "place %s\n" "$fact_value" ;; esac
    look_up "$service" FragmentPath; printf "launcher %s\n" "$fact_value"
    look_up "$service" DropInPaths; printf "launcher %s\n" $fact_value
    each_fact print_required "$service RequiredFiles "
    case $service in *.service) printf "optional %s\n" "/etc/systemd/system/$service.d" ;; esac
  done
  printf "%s\n" "names /etc/hosts" "names /etc/passwd" "names /etc/group" "system /usr/bin"
  for file in /var/lib/dpkg/status /var/lib/rpm/rpmdb.sqlite /var/lib/rpm/Packages /lib/apk/db/installed; do
    [ ! -f $file ] || echo "packages $file"
  done
  IFS=$newline; set --
  for file in $launchers; do
    printf "optional %s\n" "$file"
    [ ! -f "$file" ] || set -- "$@" "$file"
  done
  sed -nE "s/^([^#]*[ ;&])?([.]|source) +\"?(\/[^ ;\"]+).*/optional \3/p" /dev/null "$@"
}

# The paths of a process $1 in a container lead to other files here.
shares_root() { awk '$5 == "/" { root[FILENAME] = $3 $4 } END { exit root[ARGV[1]] != root[ARGV[2]] }' /proc/self/mountinfo "$1/mountinfo"; }

# The path $1 may lead to another Java now, through any number of links. A script in its place is judged by its times.
is_other_java() { [ -n "$bin" ] && [ ! "$1" -ef "$process/exe" ] && [ "$(head -c 2 "$1")" != "#!" ]; }

describe_inputs() (
  shares_root "$process" || exit 0
  inputs=$(input_sources | awk -v cwd="$cwd" "$inputs_awk")
  IFS=$newline; set -f; set --
  links=""
  section inputs
  for entry in $inputs; do
    path=/${entry#* /} status=present
    [ ! -h "$path" ] || links=$links$path$newline
    if [ -e "$path" ]; then set -- "$@" "$path"; else absence "$path"; fi
    case $status:$entry in "present:program input "*) ! is_other_java "$path" || status=other ;; esac
    case $status:$entry in "present:program input "* | "present:launcher input "*) [ -x "$path" ] || status=unrunnable ;; esac
    printf "%s %s\n" $status "$entry"
  done
  section input-times; stat -L -c "%Z %Y %W %f %n" "$@"
  section link-times; [ -z "$links" ] || stat -c "%Z %Y %W %f %n" $links
  unset IFS
  for service in $own; do
    look_up "$service" User
    [ -z "$fact_value" ] || section account "$(id -u -- "$fact_value") $fact_value"
  done
)
