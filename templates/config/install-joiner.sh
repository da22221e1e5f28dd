#!/bin/sh
# Installs the files and the service of server {{id}}, which is to join a running ensemble. Run it as root on its host.
# It is safe to run again. Until the server is a member, run it again before every restart, with the server stopped.
# With --no-unit, systemd is left alone.
# shellcheck disable=SC2016,SC2030,SC2031,SC2046,SC2086,SC2094 # The included functions split words and use subshells on purpose.
set -eu
cd -P "$(dirname "$0")"
id={{id}}
conf={{confDir}}
data={{dataDir}}
logs={{logDir}}
user={{user}}
unit={{unit}}
files='{{confFiles}}'

fail() { echo "cannot install server {{id}}: $*" >&2; exit 1; }
{{functions}}

{{service}}

[ "$(id -u)" = 0 ] || fail 'run this script as root'
myid=$(sed -En 's/^[[:space:]]*([0-9]+)[[:space:]]*$/\1/p' "$data/myid" 2>/dev/null) || myid=
if has_data "$data" || has_data "$logs"; then
  if [ "$myid" != '{{id}}' ] || [ ! -e "$config" ]; then
    fail "$data or $logs has data of another server. If it is not needed, stop that server and move both version-2 directories away."
  fi
  # A server that has joined keeps the membership in a file with a version in its name.
  members=$(sed -n 's/^dynamicConfigFile=//p' "$config")
  if [ "$members" != "$conf/zoo.cfg.dynamic" ] && grep -qs '^server\.{{id}} *=' "${members:-$config}"; then
    echo "Server {{id}} has data and is a member according to $config. Nothing was changed."
    exit 0
  fi
else
  other=$(sed -n 's/^dataDir *= *//p' "$config" 2>/dev/null) || other=
  if [ -n "$other" ] && has_transactions "$other"; then
    fail "$config belongs to the server in $other. Generate the files with another --conf-dir."
  fi
fi
refuse_other_server
if systemctl is-active --quiet "$unit" 2>/dev/null; then
  echo "Server {{id}} is running. Nothing was changed. To install it again, first run: systemctl stop $unit"
  exit 0
fi

make_directories
# With this file, the server would vote before it has the data.
remove_file "$logs/initialize"
for file in $files; do
  path=$(installed_path "$file")
  back_up "$file" "$path"
  put "$file" "$path"
done
put myid "$data/myid"
install_files
[ "${1:-}" != --no-unit ] || exit 0

install_unit
check_launcher
echo "Start the server with: systemctl enable --now $unit"
