#!/bin/sh
# The functions that change a member's files: put.sh LEASE DATADIR DATALOGDIR ACCOUNT
# It follows data.sh, and src/change/member/ appends the calls. "section" comes from src/net/remote/frame.ts.
# shellcheck disable=SC2016,SC2034,SC2154,SC3013 # Inner shells expand their variables, the scripts share others, and every shell has -ef.
lease=$1 data=$2 logs=$3 server=$4
server=$(server_account)
undo=$data/zkops-undo
export TZ=UTC0
umask 077
# A lost connection must not interrupt the renames.
trap "" HUP

fail() { printf "%s\n" "$2" >&2; exit "$1"; }

# Changes whenever a server or another zkops writes. Staging changes only hidden files and the times of directories.
fingerprint() {
  {
    for store in "$data/version-2" "$logs/version-2"; do (cd "$store" && stat -c "%n %F %s %y" -- * version-2/* | sed "s/ directory .*//") || :; done
    cat "$data/myid" || :
    ls "$undo" || :
  } 2>/dev/null | sha256sum | cut -c 1-64
}
unchanged() { [ "$(fingerprint)" = "$1" ] || fail 3 "a server or another process has written to $data"; }

# own PATH OWNER MODE. The server's user can set only a group of its own, and keeps its default group otherwise.
own() {
  as_server chown "$2" "$1" 2>/dev/null || :
  as_server chmod "$3" "$1"
}

holds() { [ "$(cat "$undo/.lease" 2>/dev/null)" = "$lease" ]; }
renew() { holds || fail 4 "another zkops process has taken over $data"; as_server touch "$undo/.lease"; }
remove_partial_bundles() { rm -rf ./.[0-9]*.partial-* ./.[0-9]*.removed; }
clean() {
  within "$undo" remove_partial_bundles
  for root in "$data" "$logs"; do
    as_server rm -rf "$root"/version-2/.zkops-* "$root"/version-2/version-2/.zkops-*
    for leftover in "$root"/.zkops-*; do remove_file "$leftover" rm -rf; done
  done
}
# Takes the lease, in place of the stale lease $1.
acquire() {
  open_directories "$data" || fail 1 "cannot write to $undo"
  [ ! -e "$undo/.lease" ] || [ "$(cat "$undo/.lease")" != "$1" ] || as_server rm -f "$undo/.lease"
  as_server sh -c 'set -C && umask 022 && printf %s "$1" >"$0"' "$undo/.lease" "$lease" || {
    [ ! -s "$undo/.lease" ] || fail 4 "another zkops process is changing $data"
    as_server rm -f "$undo/.lease"; remove_if_empty "$undo"; fail 1 "cannot write to $undo"
  }
  clean
}
release() {
  if holds; then clean; as_server rm -f "$undo/.lease"; fi
  remove_if_empty "$undo" "$data/.zkops-new" "$logs/.zkops-new"
}
remove_if_empty() { for empty do remove_file "$empty" rmdir 2>/dev/null || :; done; }
staging() { renew; trap '[ $? = 0 ] || ! holds || clean' EXIT; }

# The stage belongs to the caller, because root runs the scripts in it. Servers ignore it, and a lease removes it.
stage=.0.partial-install
remove_stage() { [ ! -d "$undo" ] || within "$undo" rm -rf "./$stage"; }
create_stage() {
  make_path "$data"
  [ -d "$undo" ] || set_directory "$undo" "$own_uid:$own_gid" 700
  remove_stage
  within "$undo" mkdir "./$stage"
}
enter_stage() { { cd -P "$undo" && descend "$stage" && [ -O . ]; } || fail 1 "$undo/$stage is missing, or belongs to another user"; }

verify() { [ "$(sha256sum <"$1" | cut -c 1-64)" = "$2" ] || fail 1 "$1 is incomplete or has the wrong checksum"; }
# Extends the file $1 to $2 bytes without allocating them, and verifies the checksum $3.
complete_file() { as_server sh -c 'dd if=/dev/null of="$0" bs=1 seek="$1"' "$1" "$2" 2>/dev/null; verify "$1" "$3"; }
# Gives the file $1 the second name $2. If that is not possible, its first $3 bytes are copied, and the rest is zeros.
duplicate() {
  if [ -h "$1" ]; then as_server cp -Pp "$1" "$2"; return; fi
  ! as_server ln "$1" "$2" 2>/dev/null || return 0
  as_server head -c "$3" "$1" | save "$2"
  complete_file "$2" "$4" "$5"
  own "$2" "$(stat -c %u:%g "$1")" "$(stat -c %a "$1")"
  as_server touch -r "$1" "$2"
  flush "$2"
}
# BusyBox takes only whole seconds. No check depends on the time of a directory.
set_time() { as_server touch -d "@$2" "$1" 2>/dev/null || as_server touch -d "@${2%.*}" "$1" 2>/dev/null || :; }
gone() { [ ! -e "$1" ] || fail 1 "$1 still exists, although its rename or removal reported no error"; }
# mv rejects two names of one file.
place() {
  if [ "$1" -ef "$2" ]; then as_server rm -f "$1"; else as_server mv -f "$1" "$2"; fi
  gone "$1"
}

# $2 is the size and the modification time that the plan has seen.
is_as_listed() { [ "$(stat -L -c "%s %Y" "$1")" = "$2" ]; }
begin_purge() {
  is_as_listed "$@" || fail 3 "$1 has changed, so nothing was deleted"
  # shellcheck disable=SC2010 # Only ls shows all descriptors at once.
  open=$(ls -l /proc/[0-9]*/fd 2>/dev/null | grep -E "/(log|snapshot)[.]" | tr "\n" "|")
}
# The server's own purge may have deleted the file. A leader reads old logs when it syncs a learner.
purge() {
  [ -e "$1" ] || return 0
  is_as_listed "$@" || fail 5 "$1 was modified during the purge"
  case $open in *" -> $(readlink -f "$1")|"*) fail 5 "$1 is open in another process" ;; esac
  as_server rm -f "$1"
  gone "$1"
}
