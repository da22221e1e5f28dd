#!/bin/sh
# Installs the files and the service of member {{id}} on its host. Run it as root, before the member's first start.
# It is safe to run again: once the member has data, it replaces no file. With --no-unit, systemd is left alone.
# shellcheck disable=SC2016,SC2030,SC2031,SC2046,SC2086,SC2094 # The included functions split words and use subshells on purpose.
set -eu
cd -P "$(dirname "$0")"
id='{{id}}' user=zookeeper conf='{{confDir}}' data='{{dataDir}}' logs='{{logDir}}' unit='{{unit}}' files='{{confFiles}}'
option=${1:-}

fail() { echo "cannot install member $id: $*" >&2; exit 1; }
{{functions}}

put_unit() {
  [ "$option" != --no-unit ] || return 0
  back_up "$unit" "/etc/systemd/system/$unit"
  install -D -m 644 "$unit" "/etc/systemd/system/$unit"
  systemctl daemon-reload || echo "systemd is not running here. $unit shows how to start the server." >&2
}

[ "$(id -u)" = 0 ] || fail "run this script as root"
myid=$(sed -En 's/^[[:space:]]*([0-9]+)[[:space:]]*$/\1/p' "$data/myid" 2>/dev/null) || myid=
if [ -n "$myid" ] && [ "$myid" != '{{id}}' ]; then
  fail "this is the host of member $myid. If that is a mistake, delete $data/myid."
fi

if has_data "$data" || has_data "$logs"; then
  if [ -z "$myid" ] || [ ! -e "$conf/zoo.cfg" ]; then
    fail "$data or $logs has data of another installation, so this is not a new member"
  fi
  [ -e "/etc/systemd/system/$unit" ] || systemctl cat "$unit" >/dev/null 2>&1 || put_unit
  echo 'Member {{id}} already has data, so none of its files was replaced. To change settings, use "zkops roll config".'
  for file in $files; do cmp -s "$file" "$conf/$file" || echo "$conf/$file differs from the generated file."; done
else
  refuse_other_server
  other=$(sed -n 's/^dataDir *= *//p' "$conf/zoo.cfg" 2>/dev/null) || other=
  if [ -n "$other" ] && has_transactions "$other"; then
    fail "$conf/zoo.cfg belongs to the server in $other. Generate the files with another --conf-dir."
  fi
  installed=
  if [ -e "$conf/zoo.cfg" ] && [ -e "$conf/java.env" ]; then installed=yes; fi
  make_directories
  # This file lets the member vote once without data, and the server removes it. A member that has lost its data must not
  # get it again, because its vote could elect a leader that lacks committed writes.
  if [ -e initialize ] && [ -z "$installed" ]; then
    put initialize "$logs/initialize"
  elif [ -e initialize ] && [ ! -e "$logs/initialize" ]; then
    echo 'Member {{id}} was installed before and has lost its data. It will vote after it has fetched the data from the others.'
    echo "Only if the whole ensemble is to start empty, run: touch $logs/initialize"
  fi
  for file in $files; do back_up "$file" "$conf/$file"; put "$file" "$conf/$file"; done
  put myid "$data/myid"
  put_unit
fi
[ "$option" != --no-unit ] || exit 0
check_launcher
echo "Start the server with: systemctl enable --now $unit"
