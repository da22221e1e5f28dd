#!/bin/sh
# Describes one member's host: survey.sh ID PORT CONFIG DATADIR DATALOGDIR DIAGNOSIS INSTALLATION [PATH...]
# Any argument may be empty. DIAGNOSIS adds what is needed to find and date the logs, and INSTALLATION the whole record
# of the installation. The script only reads. It follows account.sh, processes.sh, and either installation.sh, neighbours.sh, unmounted.sh, host.sh and inputs.sh, or container.sh.
# Each PATH is a further file that the server would open.
# "section" and "try" come from src/net/remote/frame.ts, and src/hosts/survey/parse.ts describes the output.
# shellcheck disable=SC2010,SC2012,SC2013,SC2046,SC2086,SC2154,SC3013 # Process directories have plain names, and every shell has -ef.
id=$1 port=$2 config=$3 given_data=$4 given_logs=$5 diagnosis=$6 thorough=$6$7
shift 7
variables="^(TZ|ZOO_LOG_DIR|LOG_DIR|JAVA_TOOL_OPTIONS|JDK_JAVA_OPTIONS|_JAVA_OPTIONS)="

# A path is only missing if its nearest existing ancestor can be searched.
absence() {
  above=$1 status=denied
  while [ ! -e "$above" ] && [ -n "$above" ]; do case $above in */*) above=${above%/*} ;; *) above= ;; esac; done
  if [ "$above" != "$1" ] && [ -x "$above/" ]; then status=missing; fi
}
show() {
  if [ -f "$2" ] && [ -r "$2" ]; then
    # One byte more than the limit shows that a configuration is too long.
    section "$1" read "$(stat -L -c %Y "$2")" "$2"; try head -c 16777217 "$2"
  else
    absence "$2"; section "$1" $status "" "$2"
  fi
}
show_all() { while IFS= read -r file; do case $file in /*) [ ! -f "$file" ] || show "$1" "$file" ;; esac; done; }

# Adds paths and their ancestors to those whose owners and modes are printed at the end.
opened=$newline absent=
opens() {
  for entry do
    case $entry in /*) [ -e "$entry" ] || absent=$absent$entry$newline ;; esac
    while case $entry in /?*) ;; *) false ;; esac; do
      case $opened in *"$newline$entry$newline"*) break ;; esac
      [ ! -e "$entry" ] || opened=$opened$entry$newline
      entry=${entry%/*}
    done
  done
}
opens_lines() { IFS=$newline; set -f; set -- $1; set +f; unset IFS; opens "$@"; }
opens "$@"

describe_links() {
  for entry do [ ! -h "$entry" ] || { section link "$entry"; readlink -f "$entry" || echo; stray_link "$entry"; }; done
}

# Lists the descriptors of the process $1. Root in a container lacks CAP_SYS_PTRACE and cannot see where they lead, so it
# asks for the transaction logs as the user of the process.
open_files() {
  if [ -e "$1/root" ] || [ ! -r "$1/fd" ]; then ls -l "$1/fd"; return; fi
  as_account "$(stat -c "%u %g" "$1")" ls -l "$1/fd" </dev/null | grep "/log[.][0-9a-f]"
}

# Without nanoseconds, the clock is exact only at the moment when its second changes.
clock() {
  now=$(date +%s%N)
  if [ "${#now}" -lt 19 ]; then
    first=$(date +%s) now=$first tries=0
    while [ -n "$diagnosis" ] && [ "$now" = "$first" ] && [ $((tries += 1)) -lt 60 ] && sleep 0.02; do now=$(date +%s); done
    [ "$now" = "$first" ] || now=${now}000000000
  fi
  section clock "$now"
}

clock
section host "$(uname -n)"
cat /proc/sys/kernel/random/boot_id; readlink /proc/self/ns/mnt
# A section counts only once the next has begun, and the following steps can block on a failed disk.
section checkpoint

find_services "$thorough"

# The directory at which the relative path $2 in the configuration $1 starts: the working directory of the server.
# For a stopped server, it is the directory of the configuration or its parent.
base_of() {
  {
    printf "%s\n" "$servers" | while read -r running file; do if same "$file" "$1"; then readlink "$running/cwd"; fi; done
    for base in "${1%/*}" "${1%/*/*}"; do [ ! -d "$base/$2" ] || printf "%s\n" "$base"; done
  } | head -n 1
}
candidates() { printf "%s\n" "$servers" | cut -d " " -f 2-; service_configs; usual_configs; }
is_standalone() { ! grep -qE "^[[:space:]]*(server[.]|dynamicConfigFile)" "$1"; }
names_port() { [ "$port" = any ] || { [ -n "$port" ] && grep -qw "$port" "$1" "$(setting dynamicConfigFile "$1")"; }; }
# Sets "directory" and "myid" to those of the configuration $1.
read_identity() {
  directory=$(setting dataDir "$1") myid=""
  case $directory in /* | "") ;; *) directory=$(absolute "$directory" "$(base_of "$1" "$directory")") ;; esac
  [ -z "$directory" ] || read -r myid <"$directory/myid"
}
# Prints "UID:INODE" for each socket that listens on the client port. The kernel lists listening sockets first.
listeners() {
  case $port in "" | any) return ;; esac
  for table in tcp tcp6; do
    sed -n "1d; / 0A /!q; s/^ *[0-9]*: [0-9A-F]*:$(printf %04X "$port") \([^ ]* \)\{5\} *\([0-9]*\)  *[0-9]* \([0-9]*\) .*/\2:\3/p" "/proc/self/net/$table"
  done
}
# Whether the process $1, with the configuration $2, has one of "sockets" or the member's transaction log open.
# If its descriptors are hidden, it must have the socket's user and network namespace, and be configured for the port.
serves() {
  [ "$port" != any ] || return 0
  links=$(ls -l "$1/fd")
  case $links in *" -> ${given_logs:-$given_data}/version-2/log."*) return 0 ;; esac
  for socket in $sockets; do
    case $links in
      *"socket:[${socket#*:}]"*) return 0 ;;
      *" -> "*) ;;
      *) grep -q "^Uid:.*[^0-9]${socket%:*}\$" "$1/status" && grep -qw "${socket#*:}" "$1/net/tcp" "$1/net/tcp6" && names_port "$2" && return 0 ;;
    esac
  done
  return 1
}
# Servers can listen on one port at different addresses, so members with another id and neighbours of $1 are left out.
serving_configs() {
  printf "%s\n" "$servers" | while read -r running file; do
    if [ ! -f "$file" ] || ! serves "$running" "$file" || ! may_be_one "$1" "$file"; then continue; fi
    read_identity "$file"
    if [ "${myid:-$id}" = "$id" ] || is_standalone "$file"; then printf "%s\n" "$file"; fi
  done
}
is_running() { case $servers$newline in *" $1$newline"*) ;; *) false ;; esac; }
# Several servers can share a host. One is identified by its data directory or, if none is given, by its id and port.
# Unless that finds a running server, the process on the client port decides, because its files may have changed.
# Nothing tells apart two neighbours with that id and port, so neither is chosen.
# A diagnosis must also find a server whose myid is wrong, so it falls back on the first candidate.
choose() {
  matched="" moved="" guessed="" first="" seen=""
  while IFS= read -r file; do
    [ -f "$file" ] || continue
    case $seen in *"|$file|"*) continue ;; esac
    seen="$seen|$file|" first=${first:-$file}
    read_identity "$file"
    if same "$directory" "$given_data"; then matched=$file; break; fi
    # A standalone server needs no myid. Its data tells it from an unused sample.
    if [ -z "$myid" ] && [ -n "$directory" ] && [ -d "$directory/version-2" ] && is_standalone "$file"; then
      case $port in "") ;; any | "$(setting clientPort "$file")" | "$(setting secureClientPort "$file")") myid=$id ;; esac
    fi
    [ "$myid" = "$id" ] || continue
    if ! names_port "$file"; then guessed=${guessed:-$file}
    elif [ -n "$given_data" ]; then moved=${moved:-$file}
    elif [ -z "$matched" ]; then matched=$file
    elif ! may_be_one "$matched" "$file"; then return; fi
  done
  if [ -z "$matched" ] || ! is_running "$matched"; then
    sockets=$(listeners)
    serving=$(serving_configs "$matched")
    case $serving in "" | *"$newline"*) ;; *) matched=$serving ;; esac
    # A file with another dataDir was edited if its server runs. Otherwise it belongs to another installation.
    if is_running "$moved" || { [ -n "$sockets" ] && [ ! -r /proc/1/cmdline ]; }; then matched=${matched:-$moved}; fi
  fi
  if [ -n "$matched" ]; then printf "matched %s\n" "$matched"
  elif [ -n "$diagnosis" ]; then printf "guessed %s\n" "${moved:-${guessed:-$first}}"; fi
}
source=inventory
if [ -z "$config" ] && [ -n "$diagnosis$port$given_data" ]; then config=$(candidates | choose); source=${config%% *} config=${config#* }; fi
# A stopped container has named its configuration, which counts even if the data and myid are gone.
[ "$port" != any ] || config=${config:-$container_config}
config=$(absolute "$config" "$PWD")
# zkServer.sh passes its default configuration as BIN/../conf/zoo.cfg. If BIN is a link, the short path is another file.
case $config in */bin/../*)
  short=${config%%/bin/../*}/${config#*/bin/../}
  if same "$short" "$config"; then config=$short; fi ;;
esac
section source "$source"
[ -n "$servers" ] || section no-server
data=$(setting dataDir "$config")

process="" state=absent cwd="" used_logs="" dynamic=""
[ -r /proc/1/cmdline ] || state=unknown
IFS=$newline; set -f; set -- $servers; set +f; unset IFS
for server do if same "${server#* }" "$config"; then process=${server%% *}; break; fi; done
# The configuration may be a copy of the file that the server was started with.
for server do
  [ -z "$process" ] || break
  file=${server#* }
  if [ ! -r "$file" ] || [ ! -r "$config" ]; then state=unknown; fi
  if [ -r "$file" ] && same "$(setting dataDir "$file")" "${data:-$given_data}" && shares_base "${server%% *}"; then process=${server%% *}; fi
done
if [ -z "$process" ]; then
  section process $state
  section environment; env | grep -E "$variables"
else
  cwd=$(readlink "$process/cwd") bin=$(readlink "$process/exe")
  section process "${process#/proc/}"; words "$process/cmdline"
  section cwd "$cwd"
  section status; cat "$process/status" "$process/limits"; grep ^btime /proc/stat
  section stat "$(sed "s/^.*) //" "$process/stat")"
  # A launcher that ends with exec passes its start time on to Java. The second thread shows when Java itself began.
  section java-start "$(sed "s/^.*) //" "$process"/task/*/stat | cut -d " " -f 20 | sort -n | sed -n 2p)"
  # The program is not run to learn its version, because exec may be root and the process anyone's.
  section java; [ -z "$bin" ] || grep -h ^JAVA_VERSION= "${bin%/*}/../release" "${bin%/*}/../../release"
  section environment; words "$process/environ" | grep -E "$variables"; try head -c 0 "$process/environ"
  opens_lines "$(words "$process/cmdline" |
    sed -n "s|^-Djava.security.auth.login.config==*\(file:\)*/*/|/|p; s/Store[.]passwordPath/Store.location/; s|^-Dzookeeper.ssl.[A-Za-z.]*.location=||p")"
  written=$(open_files "$process" | sed -n "s|^l.w.* \([0-9][0-9]*\) -> /|\1 /|p")
  case $written in */version-2/log.*) used_logs=${written%%/version-2/log.*}; used_logs=${used_logs##*"$newline"}; used_logs=${used_logs#* } ;; esac
  section logs "$used_logs"
  section open; printf "%s\n" "$written"
  read -r own _ </proc/self/mountinfo; read -r its _ <"$process/mountinfo"
  [ -z "$own" ] || [ "$own" != "$its" ] || section namespace shared
  set -- "$process"/fd/*
  [ ! -h "$1" ] || section descriptors $#
fi
read -r _ kib _ </proc/meminfo
section memory "$kib"; [ -z "$process" ] || memory_limits "$process"
section mounts; sed "s/^\([^ ]* \)\{3\}\([^ ]*\) \([^ ]* r.\).* \(r.\)[^ ]*\$/\3 \4 \2/" "${process:-/proc/self}/mountinfo"
section installation; describe_own_services "$@"

conf=${config%/*}
case $data in /* | "") ;; *) cwd=${cwd:-$(base_of "$config" "$data")} ;; esac
launchers=$(service_files; printf "%s\n" "$conf/environment" /etc/default/zookeeper /etc/sysconfig/zookeeper "$conf/zookeeper-env.sh" "$conf/java.env")
printf "%s\n" "$launchers" | show_all launcher
if [ -n "$config" ]; then
  show config "$config"
  dynamic=$(absolute "$(setting dynamicConfigFile "$config")" "$cwd")
  [ -z "$dynamic" ] || show dynamic "$dynamic"
  show next "$config.dynamic.next"
fi
if [ -n "$diagnosis" ]; then
  {
    printf "%s\n" "$conf/logback.xml" "$conf/log4j.properties" "$conf/log4j2.properties" "$conf/log4j2.xml"
    { words "$process/cmdline"; printf "%s\n" "$launchers" | while IFS= read -r file; do cat "$file"; done; } |
      sed -n "s|.*-Dlog[a-z0-9]*[.]configuration[A-Za-z]*=\(file:\)*/*\(/[^ \"]*\).*|\2|p"
  } | show_all logging
  section zone "$(date +%z)"; echo "$TZ"; readlink /etc/localtime; cat /etc/timezone
  clock
fi

# The directories come last, because a failed disk can block.
describe() {
  if [ ! -d "$1" ]; then absence "$1"; section directory $status "$1"; return; fi
  section directory present "$1"
  versioned=$1/version-2
  if [ -d "$versioned" ]; then readlink -f "$1"; else versioned=$1; fi
  readlink -f "$versioned"
  opens "$versioned"
  section disk "$(stat -f -c "%c %d 0x%t %S %b %f %a" "$versioned")"; df -Pk "$versioned" | tail -n 1
}
newest() { (cd "$1" && IFS=$newline && set -f && set -- $(ls -1t | head -n 20000) && { [ $# = 0 ] || stat -L -c "%s %Y %u:%g:%a:%U:%n" -- "$@" 2>&1 || printf "0 0 ::::%s\n" "$@"; }); }
data=$(absolute "$data" "$cwd")
logs=$(setting dataLogDir "$config")
logs=$(absolute "${logs:-$data}" "$cwd")
if [ "$source" = guessed ] && [ -d "$given_data" ]; then data="" logs=""; fi
data=${data:-$given_data}
logs=${logs:-${given_logs:-$data}}
section paths; printf "%s\n" "$conf" "$data" "$logs"
section checkpoint
if [ -n "$data" ]; then
  show myid "$data/myid"
  show currentEpoch "$data/version-2/currentEpoch"
  show acceptedEpoch "$data/version-2/acceptedEpoch"
fi
seen=
for directory in "$data" "$logs" "$given_data" "$given_logs" "$used_logs"; do
  case "|$seen|" in *"|$directory|"*) continue ;; esac
  seen="$seen|$directory"
  describe "$directory"; opens "$directory/version-2"
  # Restored files can have ACLs of their own. A running server has already opened them.
  [ -n "$process" ] || opens_lines "$(ls -1td "$directory/version-2/"* | head -n 20)"
  section id; head -c 64 "$directory/myid"
  if [ -r "$directory/version-2" ]; then section files; try newest "$directory/version-2"
  elif absence "$directory/version-2"; [ $status = missing ]; then section files; fi
  describe_links "$directory/version-2/"*
  describe_unmounted "$directory"
  [ -n "$diagnosis" ] || continue
  section listing "$directory"; ls -lAt "$directory/" 2>&1 | head -n 200
  section listing "$directory/version-2"; ls -lAt "$directory/version-2/" 2>&1 | head -n 5000
done
case "|$seen|" in *"|$conf|"*) ;; *) describe "$conf" ;; esac

[ -z "$process" ] || describe_launch
section installation
if [ -z "$process" ] || [ -n "$thorough" ]; then describe_start "$started" "$process"; fi

opens "$config" "$dynamic" "${data:+$data/myid}"
opens_lines "$launchers$newline$(sed -n "s/[[:space:]]*\$//; s/Store[.]passwordPath/Store.location/; s/^[[:space:]]*ssl.[A-Za-z.]*.location[=:[:space:]]*//p" <"$config")"
IFS=$newline; set -f
section absent
for entry in $absent; do
  absence "$entry"
  if [ $status = missing ] && [ ! -e "${process:+$process/root}$entry" ]; then printf "%s\n" "$entry"; fi
done
set -- $opened
[ $# != 0 ] || exit 0
section owners; stat -L -c "%u %g %a %Z %d,%i %U:%n" "$@"
section acls; ls -ldL "$@" | grep "^.\{10\}+"
describe_links "$@"
section grants "$(id)"
for entry do
  file=${process:+$process/root}$entry status=0
  [ ! -r "$file" ] || status=4
  [ ! -w "$file" ] || status=$((status + 2))
  [ ! -x "$file" ] || status=$((status + 1))
  [ ! -e "$file" ] || printf "%s %s\n" $status "$entry"
done
