# With "true", the service is a copy of a member's. With "peers_conf", so are the owner and mode of its configuration directory.
# shellcheck disable=SC2034 # The other functions use them.
like_peers={{isCopied}} peers_conf={{hasPeersConfDir}}

# The generated zoo.cfg is installed under the name that the members use.
config=$conf/{{configName}}
installed_path() { if [ "$1" = zoo.cfg ]; then printf '%s\n' "$config"; else printf '%s\n' "$conf/$1"; fi; }

add_group() { getent group "$1" >/dev/null || groupadd --system "$1"; }
# The first argument is the primary group of a new user.
add_user() {
  id "$user" >/dev/null 2>&1 || useradd --system --gid "$1" --home-dir "$data" --shell /usr/sbin/nologin "$user"
  for name do id -G "$user" | grep -qw "$(getent group "$name" | cut -d : -f 3)" || usermod -a -G "$name" "$user"; done
}
# Keeps a copy of the file $2 if $1 is about to replace it with other contents.
back_up() {
  if [ ! -f "$2" ] || cmp -s "$1" "$2"; then return; fi
  install -d -m 700 {{backups}} "{{backups}}${2%/*}"
  cp -pL --backup=numbered "$2" "{{backups}}$2"
  echo "$2 was replaced. The old file is in {{backups}}."
}
# These functions take MODE OWNER GROUP PATH.
copy_file() { back_up "$5" "$4"; (umask 022; install -D -m "$1" -o "$2" -g "$3" "$5" "$4"); }
set_attributes() { chown "$2:$3" "$4"; chmod "$1" "$4"; }
make_directory() { (umask 022; install -d -m "$1" -o "$2" -g "$3" "$4"); }
make_writable() { runuser -u "$user" -- test -w "$4" || make_directory "$@"; }

make_accounts() {
  {{accounts}}
}

# Installs what the server needs besides its configuration and its unit.
install_files() {
  make_accounts
  {{files}}
}

install_unit() {
  {{unitFiles}}
  systemctl daemon-reload || echo "systemd is not running here. $unit shows how to start the server." >&2
}
