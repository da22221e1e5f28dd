#!/bin/sh
# Lists the servers and services of a host that read a launcher's files. It follows installation.sh, and changes nothing.
#
#   list_readers CONFIG PATH...   prints lines "NAME KEY VALUE", which src/hosts/launcher/readers.ts describes
# shellcheck disable=SC2034,SC2086,SC2154 # Names of units have no spaces, and installation.sh shares the lists.

# A file that an edit would create is identified by its directory.
is_one_file() { same "$1" "$2" || { [ "${1##*/}" = "${2##*/}" ] && same "${1%/*}" "${2%/*}"; }; }
settings_in() { printf "%s\n" "$1/java.env" "$1/zookeeper-env.sh" "$1/environment"; }

describe_config() {
  [ -n "$2" ] || return 0
  printf "%s config %s\n" "$1" "$(readlink -m -- "$2")"
  for _file in "$2" "$(setting dynamicConfigFile "$2")"; do
    [ ! -f "$_file" ] || grep "^[[:space:]]*server[.][0-9]" "$_file" | prefixed "$1 entry"
  done
}
# describe_reader NAME CONFIG PATH... has the files that NAME reads on its standard input.
describe_reader() {
  reader=$1 its_config=$2 reads=""
  shift 2
  while IFS= read -r file; do
    for path do ! is_one_file "$file" "$path" || reads="$reads$reader reads $path$newline"; done
  done
  [ -n "$reads" ] || return 0
  printf "host reader %s\n%s" "$reader" "$reads"
  describe_config "$reader" "$its_config"
}

# zkServer.sh puts the directory of its settings on the class path.
files_of_process() {
  words "$1/cmdline" | sed -n "/^-cp\$/{n;p;q;}" | tr : "\n" | grep -v -e "[.]jar\$" -e "^\$" | while IFS= read -r entry; do
    settings_in "$(absolute "$entry" "$(readlink "$1/cwd")")"
  done
}
files_of_service() {
  own=$1 undecided=""
  service_files
  script=$(fact "$1" ExecStart) launcher=$(fact "$1" launcher) directory=$(fact "$1" option)
  case $script in /etc/init.d/*) sed "s/[\$]NAME/$(basename "${script%% *}")/g" "${script%% *}" | grep -o "/etc/[A-Za-z0-9_./-]*" ;; esac
  [ -n "$directory" ] || directory=$(facts "$1" export | sed -n "s/^ZOOCFGDIR=//p")
  case $launcher in
    /usr/share/zookeeper/*) settings_in "${directory:-/etc/zookeeper/conf}" ;;
    */zkServer*) settings_in "${directory:-${launcher%/*}/../conf}" ;;
  esac
}

list_readers() {
  config=$1
  shift
  find_services thorough
  describe_config self "$config"
  printf "%s\n" "$servers" | while read -r process file; do
    [ -z "$process" ] || files_of_process "$process" | describe_reader "$process" "$file" "$@"
  done
  for name in $service_names; do files_of_service "$name" | describe_reader "$name" "$(fact "$name" config)" "$@"; done

  # Only its configuration and its data remain of a stopped server that was started by hand.
  count=0
  for file in "${config%/*}"/*.cfg; do
    data=$(setting dataDir "$file")
    if [ -n "$service_names" ] || [ "${file##*/}" = zoo_sample.cfg ] || [ ! -d "$data/version-2" ]; then continue; fi
    count=$((count + 1))
    same "$data" "$(setting dataDir "$config")" || settings_in "${file%/*}" | describe_reader "file.$count" "$file" "$@"
  done

  # The units of other programs, such as a Kafka broker.
  grep -rE "^EnvironmentFile=-?/" /etc/systemd/system /lib/systemd/system /usr/lib/systemd/system | while IFS= read -r line; do
    name=${line%%:EnvironmentFile=*} file=${line#*:EnvironmentFile=}
    name=${name%.d/*.conf}
    name=${name##*/}
    case "$service_names " in *" $name "* | *" ${name%@.service}@"*) continue ;; esac
    printf "%s\n" "${file#-}" | describe_reader "$name" "" "$@"
  done
}
