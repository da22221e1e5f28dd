#!/bin/sh
# Prints what a new server copies from a member: settings.sh CONFIG UNIT [NAME...]
# Each NAME is a file beside CONFIG. The script only reads, and opens no key store.
# shellcheck disable=SC2012 # Snapshots have plain names.
config=$1 unit=$2 conf=$(dirname "$1")
shift 2
setting() { sed -n "s/[[:space:]]*\$//; s/^[[:space:]]*$1 *= *//p" "$config" | tail -n 1; }
show() {
  if [ -f "$2" ] && [ -r "$2" ]; then section "$1"; cat "$2"
  elif [ -f "$2" ] || { [ -d "$conf" ] && [ ! -x "$conf" ]; }; then section denied "$2"; fi
}

show config "$config"
for name do show "$name" "$conf/$name"; done
section dynamic; cat "$(setting dynamicConfigFile)"
if text=$(systemctl cat "$unit"); then section unit; printf "%s\n" "$text"; fi
for home in "${conf%/*}" /opt/zookeeper /usr/share/zookeeper; do
  case $home in *[!A-Za-z0-9_./@+-]*) ;; /*) [ ! -x "$home/bin/zkServer.sh" ] || section home "$home" ;; esac
done
cd "$(setting dataDir)/version-2" || exit 0
! id "$(stat -c %U .)" >/dev/null || section owner "$(stat -c %U .)"
section size "$(stat -L -c %s "$(ls -t snapshot.* | head -n 1)")"
