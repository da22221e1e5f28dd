#!/bin/sh
# Prints the evidence of which server has written each log: log-owners.sh CONFIG PID EXCLUDED DECLARED SOURCE…
# CONFIG and PID are the member's, and DECLARED has the patterns of its own settings, one on each line.
# EXCLUDED and SOURCE are those of logs.sh. The script only reads, and not the member's data directory, whose disk may hang.
# It follows processes.sh, and src/operations/diagnose/collect/log-evidence.ts describes the output.
# shellcheck disable=SC2010,SC2012,SC2046,SC2086,SC2154 # Patterns are expanded on purpose, and ls sorts by time.
config=$1 pid=$2 excluded=$3 declared=$4
shift 4
servers=$(list_servers)
data=$(setting dataDir "$config")
IFS=$newline

ids() { [ $# = 0 ] || stat -L -c %d:%i "$@"; }
# A path is only missing if its nearest existing ancestor can be searched.
is_missing() {
  above=$1
  while [ -n "$above" ] && [ ! -e "$above" ]; do above=${above%/*}; done
  [ "$above" != "$1" ] && [ -x "$above/" ]
}

# describe ORIGIN CONFIG [/proc/PID]
describe() {
  section server "$1" "$2"
  directory=$(setting dataDir "$2")
  printf "data %s\n" "$directory"
  [ -z "$2" ] || printf "file %s\n" "$(readlink -f "$2")"
  if [ -n "$3" ]; then
    printf "uid %s\n" "$(stat -c %u "$3")"
    ids $(ls -l "$3/fd" | sed -n "/\/version-2\//d; s|^l.w.* \([0-9][0-9]*\) -> /.*|$3/fd/\1|p") | sed "s/^/open /"
    logs=$(words "$3/cmdline" | sed -n "s|^-Dzookeeper.log.dir=/|/|p; s|^-Dkafka.logs.dir=/|/|p")
  elif [ "$1" != own ]; then
    [ "$directory" = "$data" ] || printf "uid %s\n" "$(stat -L -c %u "$directory/version-2")"
    logs=$(cat "${2%/*}/zookeeper-env.sh" "${2%/*}/java.env" | tr -d "\"'" | sed -n "s|^\(export \)*ZOO_LOG_DIR=/|/|p")
  fi
  if [ "$1" = own ]; then patterns=$declared; else patterns=$(printf "%s\n" "$logs" | sed -n "s|^/.*|&/*|p"); fi
  ids $patterns ${2:+"${2%/*}"/*.log* "${2%/*}"/*.out*} | sed "s/^/declared /"
}

describe own "$config" "${pid:+/proc/$pid}"
for server in $servers; do [ "${server%% *}" = "/proc/$pid" ] || describe running "${server#* }" "${server%% *}"; done
# Its data tells a stopped server from an unused sample.
for file in $(usual_configs) /etc/zookeeper*/zoo.cfg /etc/zookeeper*/conf/zoo.cfg; do
  if [ ! -f "$file" ] || same "$file" "$config"; then continue; fi
  directory=$(setting dataDir "$file")
  case $directory in "$data") ;; /*) [ ! -d "$directory/version-2" ] || describe stopped "$file" ;; esac
done

# Keeps the configuration files and data directories that the text on standard input names.
mentions() {
  tr -d "\r\0" | grep -F -e "Reading configuration from" -e /version-2 | sed -n "/ZKConfig/d
    s|.*Reading configuration from:* \(/[^\"]*[.]cfg\)\([ \"].*\)\{0,1\}\$|config \1|p; t
    s|.*Reading configuration from:* \(/[^ \"]*\).*|config \1|p; t
    s|.*[ :=]\(/[^ ]*\)/version-2.*|data \1|p" | sort -u | head -n 20
}
named=
print_mentions() { printf "%s\n" "$1"; named=$named$newline$1; }
owned() { _uid=$1; set -- $2; [ ! -e "$1" ] || stat -c "%u %n" "$@" | sed -n -e "s|^0 /|/|p" -e "s|^$_uid /|/|p"; }

patterns=
for source do
  case $source in
    journal:*)
      [ -n "$(journalctl -q --no-pager -n 1 -u "${source#journal:}" | head -n 1)" ] || continue
      section log - 0 1 "$source"
      print_mentions "$(journalctl -q --no-pager -a -n 10000 -u "${source#journal:}" | mentions)"
      ;;
    owned:*) source=${source#owned:}; patterns=$patterns$IFS$(owned "${source%%:*}" "${source#*:}") ;;
    *) [ ! -d "$source" ] || source="$source/*"; patterns=$patterns$IFS$source ;;
  esac
done
set -- $patterns
files=$([ $# = 0 ] || ls -1dtL "$@" | grep -v -E "$excluded" | uniq)
set -f
count=0
for facts in $([ -z "$files" ] || stat -L -c "%d:%i %u %s %n" $files); do
  file=/${facts#*/}
  [ -f "$file" ] || continue
  section log "$facts"
  case $file in *.gz | *.bz2 | *.xz | *.zst | *.zip) continue ;; esac
  [ $((count += 1)) -gt 40 ] || print_mentions "$({ head -c 65536 "$file" | sed "\$d"; tail -c 1048576 "$file"; } | mentions)"
done
set +f
for file in $(printf "%s\n" "$named" | sed -n "s/^config //p" | sort -u); do
  if same "$file" "$config"; then section alias "$file"; elif ! is_missing "$file"; then describe named "$file"; fi
done
