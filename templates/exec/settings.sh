#!/bin/sh
# Prints the settings that a new server copies from a member: settings.sh CONFIG UNIT [NAME...]
# Each NAME is a file beside CONFIG. The script only reads, and opens no key store. It follows processes.sh.
# shellcheck disable=SC2012,SC2034 # Snapshots have plain names, and peer.sh uses the unit.
config=$1 unit=$2 conf=$(dirname "$1")
shift 2
show() {
  if [ -f "$2" ] && [ -r "$2" ]; then section "$1" "$(stat -L -c "%a %U %G" "$2")"; cat "$2"
  elif [ -f "$2" ] || { [ -d "$conf" ] && [ ! -x "$conf" ]; }; then section denied "$2"; fi
}

show zoo.cfg "$config"
for name do show "$name" "$conf/$name"; done
section dynamic; cat "$(setting dynamicConfigFile "$config")"
for home in "${conf%/*}" /opt/zookeeper /usr/share/zookeeper; do
  case $home in *[!A-Za-z0-9_./@+-]*) ;; /*) [ ! -x "$home/bin/zkServer.sh" ] || section home "$home" ;; esac
done
(
  logs=$(setting dataLogDir "$config")
  cd "$(setting dataDir "$config")/version-2" || exit
  ! id "$(stat -c %U .)" >/dev/null || section owner "$(stat -c %U .)"
  device=$(stat -L -c %d "${logs:-.}/version-2") && [ "$device" != "$(stat -c %d .)" ] && section separate
  section size "$(stat -L -c %s "$(ls -t snapshot.* | head -n 1)")"
)
