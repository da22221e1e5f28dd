# With "true", the service is a copy of a member's. With "peers_conf", so are the owner and mode of its configuration directory.
# shellcheck disable=SC2034 # The other functions use them.
like_peers={{isCopied}} peers_conf={{hasPeersConfDir}}

# This file has variables that only the member's user could see, so it does not get the mode of an older file.
# shellcheck disable=SC2034
private_file={{privateFile}}

# The generated zoo.cfg is installed under the name that the members use.
config=$conf/{{configName}}
installed_path() { if [ "$1" = zoo.cfg ]; then printf '%s\n' "$config"; else printf '%s\n' "$conf/$1"; fi; }

add_group() { getent group "$1" >/dev/null || groupadd --system "$1"; }
# The first argument is the primary group of a new user.
add_user() {
  id "$user" >/dev/null 2>&1 || useradd --system --gid "$1" --home-dir "$data" --shell /usr/sbin/nologin "$user"
  for name do id -G "$user" | grep -qw "$(getent group "$name" | cut -d : -f 3)" || usermod -a -G "$name" "$user"; done
}
as_reader() { as_account "$(account_of_user "$user" {{serverGroups}})" "$@"; }
# These functions take MODE OWNER GROUP PATH.
copy_file() { back_up "$5" "$4"; write_file "$4" "$2:$3" "$1" <"$5"; }
set_attributes() { if [ "$4" = "$config" ]; then name=zoo.cfg; else name=${4##*/}; fi; write_file "$4" "$2:$3" "$1" <"$name"; }
copy_variables() { if keeps_variables "$4"; then echo "This host already has $4, which was kept."; else copy_file "$@"; fi; }
# $5 is the access that the server needs. Other programs may use an existing directory, so it keeps its group and their rights.
make_directory() {
  [ -d "$4" ] || set_directory "$4" "$2:$3" "$1"
  lacks_access "$5" "$4" || return 0
  set_directory "$4" "$user" u+rwx
  echo "$4 now belongs to $user."
}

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
