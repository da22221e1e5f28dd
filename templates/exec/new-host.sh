#!/bin/sh
# Describes a host before an installation. It follows installation.sh, owner.sh, config/install-functions.sh and existing.sh, and only reads.
# src/hosts/survey/new-host.ts describes the arguments and the output. Each list has one entry on each line.
# shellcheck disable=SC2034,SC2086,SC2154,SC2317 # The functions share variables, "each" calls them, and each group is a word.
config=$1 conf=${1%/*} data=$2 logs=$3 user=$4 unit=$5 keeps_unit=$6 peers_conf=$7 launcher=$8 java=$9
shift 9
server_groups=$1 own_files=$2 service_files=$3 destinations=$4 variable_files=$5 directories=$6
fail() { section shared "${1%%. Nothing was changed*}"; }
each() { printf "%s\n" "$2" | while IFS= read -r entry; do [ -z "$entry" ] || "$1" "$entry"; done; }

section uid "$(id -u)"
section identity "$(cat /proc/sys/kernel/random/boot_id)$(readlink /proc/self/ns/mnt)"
myid=$(sed -En "s/^[[:space:]]*([0-9]+)[[:space:]]*\$/\1/p" "$data/myid")
section myid "$myid"
section entries; cat "$config" "$(setting dynamicConfigFile "$config")" | grep "^server[.]" | tr -d "\\\\"

# The files are tried with the user and groups that exist already. The others own no file yet.
reader=$(account_of_user "$(id -un "$user" || id -un nobody)" $server_groups)
as_reader() { as_account "$reader" "$@"; }
require() { [ -e "$1" ] || { section missing "$1"; return 1; }; }
require_readable() { ! require "$1" || as_reader test -r "$1" || section unreadable "$1"; }
describe_existing() { [ ! -f "$1" ] || section existing "$(sha256sum <"$1" | cut -c 1-64)" "$1"; }
each require_readable "$own_files"
each require "$service_files"
each describe_existing "$destinations"
describe_variables() { ! keeps_variables "$1" || section kept-file "$1"; }
each describe_variables "$variable_files"
describe_directory() { ! lacks_access "${1%% *}" "${1#* }" || section closed "${1#* }"; }
each describe_directory "$directories"
! is_public "$conf" || section public

# Prints the disks below the file system of $1. Its partitions and logical volumes lead to the same ones.
disks_of() { lsblk -nrs -o KNAME,TYPE "$(findmnt -nv -o SOURCE -T "$1")" | sed -n "s/ disk$//p" | tr "\n" " "; }

[ -n "$peers_conf" ] || refuse_shared_directory "$conf" ""
for directory in "$data" "$logs"; do refuse_shared_directory "$directory" ""; done
for directory in "$conf" "$data" "$logs"; do
  point=$(unmounted_above "$directory")
  [ -z "$point" ] || section unmounted "$point"
  existing=$directory
  until [ -d "$existing/" ]; do existing=${existing%/*}; done
  [ -w "$existing/" ] || section read-only "$directory"
  section free "$(stat -f -c "%a %S" "$existing/")"
  section device "$(stat -c %d "$existing/")" "$(disks_of "$existing/")"
done
section device "$(stat -c %d /)" "$(disks_of /)"
read -r _ kib _ </proc/meminfo
section memory "$kib"
for directory in "$data" "$logs"; do
  if ! has_data "$directory"; then continue; fi
  if [ -n "$myid" ] || has_transactions "$directory"; then section data "$directory"; else section sample; fi
  for file in "$directory"/version-2/log.*; do [ ! -e "$file" ] || { section logs; break; }; done
done

# Prints the directories of the configuration $1 that have data. A relative one usually starts at the installation.
directories_in_use() {
  for key in dataDir dataLogDir; do
    directory=$(absolute "$(setting $key "$1")" "${1%/*/*}")
    [ -z "$directory" ] || ! has_transactions "$directory" || printf "%s\n" "$directory"
  done
}
# describe_neighbour running|stopped CONFIG says what another server would share with the new one, and prints its settings.
describe_neighbour() {
  for directory in "${2%/*}" $(for key in dataDir dataLogDir; do absolute "$(setting $key "$2")" "${2%/*/*}"; done); do
    for own in "$conf" "$data" "$logs"; do ! same "$directory" "$own" || section collision "$1" "$2 has the directory $own too"; done
  done
  [ -z "$unit" ] || ! same "$(fact "$unit" config)" "$2" || section collision "$1" "$2 has the unit $unit too"
  section neighbour "$1" "$(tr -cd 0-9 <"$(absolute "$(setting dataDir "$2")" "${2%/*/*}")/myid")" "$2"
  { cat "$2"; echo; cat "$(setting dynamicConfigFile "$2")"; } | grep -E "^[[:space:]]*(server[.]|admin[.]|metricsProvider[.]|[A-Za-z]*(Port|IPs))"
}
describe_config() {
  [ -f "$1" ] || return 0
  used=$(directories_in_use "$1" | while IFS= read -r directory; do
    same "$directory" "$data" || same "$directory" "$logs" || printf "%s\n" "$directory"
  done | head -n 1)
  if [ -z "$used" ]; then :; elif same "$1" "$config"; then section other "$used"; else describe_neighbour stopped "$1"; fi
}
# Debian's zookeeperd starts a standalone server as soon as it is installed. The first session would give it a log.
is_sample() {
  [ "/proc/$(fact "$unit" server)" = "$1" ] && [ -f "$2" ] && [ -z "$(directories_in_use "$2")" ] &&
    ! grep -qE "^[[:space:]]*(server[.]|dynamicConfigFile)" "$2"
}
describe_server() {
  if is_sample "${1%% *}" "${1#* }"; then section running-sample
  elif same "${1#* }" "$config"; then section running
  else describe_neighbour running "${1#* }"; fi
}
find_services thorough
section problem "$(fact host problem)"
each describe_server "$servers"
each describe_config "$config$newline$(list_configs)"
grep -h " 0A " /proc/net/tcp /proc/net/tcp6 | while read -r _ address peer _; do section socket "$address" "$peer"; done

has_systemd || section no-systemd
if [ -n "$unit" ] && has_systemd; then
  case $(systemctl is-active "$unit") in active | activating) section active ;; esac
  if [ -n "$keeps_unit" ] && systemctl cat "$unit" >/dev/null; then
    section kept-unit
    kept=$(fact "$unit" launcher)
    launcher=${kept:-$launcher}
  fi
fi
for name in $(jars_of "$launcher"); do section jar "$name"; done
section launcher "$launcher"
[ -z "$launcher" ] || [ -x "$launcher" ] || section no-launcher
for file in /usr/share/zookeeper/bin/zkServer.sh /usr/bin/zookeeper-server-start \
  /opt/*/bin/z* /opt/*zookeeper*/*/bin/z* /usr/local/*/bin/z* /usr/lib/zookeeper/bin/z* /srv/*/bin/z*; do
  case $file in *[!A-Za-z0-9_./@+-]*) ;; */zkServer.sh | */zookeeper-server-start | */zookeeper-server-start.sh)
    [ ! -x "$file" ] || [ -z "$(jars_of "$file")" ] || section found "$file" "$(readlink -f "$file")" ;;
  esac
done

section java
cd / && as_reader env PATH="$service_path" "$java" -version 2>&1 </dev/null && exit 0
# A generated unit can name a Java that only a drop-in or a login knows.
offer_java() { case $1 in /*) ! as_reader test -x "$1/bin/java" || section java-home "$1" ;; esac; }
each offer_java "$(
  sed -n "s/^[^#]*JAVA_HOME=[\"']*\([^\"' ]*\).*/\1/p" "/etc/systemd/system/$unit.d/"*.conf /etc/environment
  # shellcheck disable=SC2016 # The login shell expands the variables.
  limited bash -lc 'java=$(command -v java); printf "\n%s" "$JAVA_HOME" "${java%/bin/java}"' </dev/null | tail -n 2
)"
exit 0
