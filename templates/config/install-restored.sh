#!/bin/sh
# Installs the data, the files and the service of server {{id}}. Run it as root on its host, with the server stopped.
# The old data goes into zkops-undo on its disks, and the old files into /var/backups/zkops. "install.sh --undo" puts them back.
# It is safe to run again: once the data is installed, it changes nothing. With --no-unit, systemd is left alone.
# shellcheck disable=SC2016,SC2030,SC2031,SC2046,SC2086,SC2094,SC3013 # The included functions split words and use subshells on purpose.
set -eu
cd -P "$(dirname "$0")"
id={{id}}
conf={{confDir}}
data={{dataDir}}
logs={{logDir}}
user={{user}}
unit={{unit}}
files='{{confFiles}}'
bundle={{bundle}}
own_settings={{hasOwnSettings}}
option=${1:-}

fail() { echo "cannot install server {{id}}: $*" >&2; exit 1; }
{{functions}}

{{service}}

{{swap}}

case $option in '' | --undo | --no-unit) ;; *) fail "unknown option $option" ;; esac
[ "$(id -u)" = 0 ] || fail 'run this script as root'
if [ "$option" != --undo ] && [ -e "$kept/placed" ]; then
  echo "Server {{id}} is already installed. Nothing was changed."
  exit 0
fi
case $option$(systemctl is-active "$unit" 2>/dev/null) in
  active | activating) fail "$unit is running. Stop it first: systemctl stop $unit" ;;
esac
cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' | sed -n '/^org\.apache\.zookeeper\.server\..*Main$/{n;p;}' | while read -r file; do
  other=$(sed -n 's/[[:space:]]*$//; s/^ *dataDir *= *//p' "$file" 2>/dev/null) || continue
  [ "$(readlink -m "${other:-/}")" != "$(readlink -m "$data")" ] || fail "a server is running with $file. Stop it first."
done

set -- "$data/myid" "$data/zkops-restore.json" "$config.dynamic.next"
for file in $files; do set -- "$@" "$(installed_path "$file")"; done
if [ "$option" = --undo ]; then
  [ -d "$kept" ] || { echo "Server {{id}} is not installed. Nothing was changed."; exit 0; }
  installed=$bundle bundle=$bundle-undo kept=$kept-undo
  revert "$installed"
  put_back "$installed" "$@"
  [ -e "$config" ] || systemctl disable "$unit" 2>/dev/null || :
  on_disks remove_bundle "$installed"
  rm -rf "$(root_copies "$installed")"
  echo "The earlier files are back. The data of server {{id}} is kept in $kept."
  exit 0
fi

# An existing installation keeps its user, and the owners and modes of its directories.
existing=$(systemctl cat "$unit" 2>/dev/null | sed -n 's/^User=//p' | tail -n 1)
[ -n "$existing" ] || existing=$(stat -L -c %U "$data/version-2" 2>/dev/null) || :
if ! $like_peers && id "$existing" >/dev/null 2>&1; then user=$existing; fi
if $like_peers && ! $own_settings; then is_new=true; else is_new=false; fi
if $is_new || [ ! -e "$config" ] || [ ! -d "$data/version-2" ] || [ ! -d "$logs/version-2" ]; then make_directories; fi
server=$(account_of_user "$user")

keep_files "$@"
remove_file "$config.dynamic.next"
for file in $files; do
  path=$(installed_path "$file")
  $own_settings || back_up "$file" "$path"
  # Settings that were read from this host keep their readers. Others may bring a secret.
  old=$(root_copies "$bundle")/${path##*/}
  [ -f "$old" ] || old=$(root_copies "$bundle")/${config##*/}
  if $own_settings && [ -f "$old" ] && [ "$file" != "${private_file:-}" ]; then
    write_file "$path" "$(stat -c %u:%g "$old")" "$(stat -c %a "$old")" <"$file"
  else
    put "$file" "$path"
  fi
done
if $is_new; then install_files; fi
if [ "$option" != --no-unit ]; then
  if ! $is_new && systemctl cat "$unit" >/dev/null 2>&1; then echo "This host already has $unit, which was kept."; else install_unit; fi
  # The restored tree may need flags that were added to java.env.
  (like_peers=false; check_launcher) || { put_back "$bundle" "$@"; exit 1; }
fi
set_aside
# A server may rewrite its snapshot, so only a staged copy is linked.
case $PWD in */zkops-undo/*) put_tree link_or_copy ;; *) put_tree cp ;; esac
echo "Once all members are installed, start the server with: systemctl enable --now $unit"
