#!/bin/sh
# What put.sh and swap.sh share. It follows owner.sh. The caller sets "data" and "logs", and "server" to the account of
# the server's user if that is known. Every command that writes below a version-2 or a zkops-undo begins with as_server.
# shellcheck disable=SC2016,SC2154 # Inner shells expand their variables, and the caller sets the others.

# Unless the server is known to have another user than root, the owner of a version-2 is taken.
server_account() {
  is_root || { echo "$own_uid $own_gid"; return; }
  case ${server:-0} in 0 | "0 "*) ;; *) echo "$server"; return ;; esac
  for store in "$data/version-2" "$logs/version-2"; do
    (enter "$store" && [ "$(stat -c %u "$controller")" != 0 ] && echo "$holder") && return
  done
  echo 0 0
}
as_server() {
  account=$(server_account)
  if [ "${account%% *}" = "$own_uid" ]; then "$@"; return; fi
  [ -n "${reach:-}" ] || if is_hidden "$data" || is_hidden "$logs"; then reach=descriptors; else reach=paths; fi
  if [ "$reach" = paths ]; then as_account "$account" "$@"; else through_descriptors "$@"; fi
}
# A container's volume, or the state of a unit with DynamicUser=, is below a directory that only root may enter.
is_hidden() { ! as_account "$account" test -e "$1" && (enter "$1" && [ "$path" = ./ ]); }
through_descriptors() (
  [ ! -d "$data" ] || exec 7<"$data"
  [ ! -d "$logs" ] || exec 8<"$logs"
  for word do
    shift
    case $word in
      "$data" | "$data"/*) word=/proc/self/fd/7${word#"$data"} ;;
      "$logs" | "$logs"/*) word=/proc/self/fd/8${word#"$logs"} ;;
    esac
    set -- "$@" "$word"
  done
  as_account "$account" "$@"
)
server_owner() { server_account | cut -d " " -f 1,2 | tr " " :; }
# Writes standard input to the file $1.
save() { as_server sh -c 'cat >"$0"' "$1"; }

# Makes zkops-undo and version-2 in the directory $1 usable for the server's user. Root may have left them behind.
open_directories() {
  as_server test -w "$1/zkops-undo" || set_directory "$1/zkops-undo" "$(server_owner)" 700 || return
  is_root || return 0
  [ ! -O "$1/version-2" ] || as_server test -w "$1/version-2" || set_directory "$1/version-2" "$(server_owner)" u+rwx || return
  within "$1/zkops-undo" give_back "$(server_owner)"
}
# A file with a second name may be one of root's own. BusyBox cannot do this without a race, and does nothing.
give_back() {
  [ "${1%:*}" = 0 ] || PATH=/usr/bin:/bin find ./[0-9]*Z-* -xdev -user 0 \( -type d -o -type f -links 1 \) -execdir chown -h "$1" {} + 2>/dev/null || :
}
