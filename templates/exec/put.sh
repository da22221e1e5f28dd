#!/bin/sh
# The functions that change a member's files: put.sh LEASE DATADIR DATALOGDIR
# src/change/member/ appends the calls. "section" comes from src/net/remote/frame.ts.
# shellcheck disable=SC3013 # Every shell has -ef.
lease=$1 data=$2 logs=$3
undo=$data/zkops-undo
export TZ=UTC0
umask 077
# A lost connection must not interrupt the renames.
trap "" HUP

fail() { printf "%s\n" "$2" >&2; exit "$1"; }
# Some versions of sync take no files, but a write that the disk has refused is a failure.
flush() {
  why=$(sync "$@" 2>&1) ||
    case $why in *"output error"* | *"I/O error"* | *"No space"* | *"uota exceeded"*) fail 1 "$why" ;; *) sync ;; esac
}

# Changes whenever a server or another zkops writes. Staging changes only hidden files and the times of directories.
fingerprint() {
  {
    for store in "$data/version-2" "$logs/version-2"; do (cd "$store" && stat -c "%n %F %s %y" -- * version-2/* | sed "s/ directory .*//") || :; done
    cat "$data/myid" || :
    ls "$undo" || :
  } 2>/dev/null | sha256sum | cut -c 1-64
}
unchanged() { [ "$(fingerprint)" = "$1" ] || fail 3 "a server or another process has written to $data"; }

# Only root can give a file away. Another user can set a group of its own, and keeps its default group otherwise.
own() {
  chown "$2" "$1" 2>/dev/null || [ "$(id -u)" != 0 ] || [ "$(stat -c %u "$1")" = "${2%:*}" ] || fail 1 "cannot change the owner of $1"
  chmod "$3" "$1"
}
# The directory gets its name last, so that an interruption cannot leave it with the wrong owner.
directory() {
  [ ! -d "$1" ] || return 0
  (umask 022 && mkdir -p "${1%/*}/.zkops-new")
  own "${1%/*}/.zkops-new" "$2" "$3"
  mv "${1%/*}/.zkops-new" "$1"
}

holds() { [ "$(cat "$undo/.lease" 2>/dev/null)" = "$lease" ]; }
renew() { holds || fail 4 "another zkops process has taken over $data"; touch "$undo/.lease"; }
clean() {
  rm -rf "$undo"/.[0-9]*.partial-* "$undo"/.[0-9]*.removed
  for root in "$data" "$logs"; do rm -rf "$root"/.zkops-* "$root"/version-2/.zkops-* "$root"/version-2/version-2/.zkops-*; done
}
# Takes the lease, in place of the stale lease $1.
acquire() {
  [ ! -e "$undo/.lease" ] || [ "$(cat "$undo/.lease")" != "$1" ] || rm "$undo/.lease"
  (set -C && umask 022 && printf %s "$lease" >"$undo/.lease") || {
    [ ! -s "$undo/.lease" ] || fail 4 "another zkops process is changing $data"
    rm -f "$undo/.lease"; rmdir "$undo" 2>/dev/null || :; fail 1 "cannot write to $undo"
  }
  clean
}
release() {
  if holds; then clean; rm "$undo/.lease"; fi
  rmdir "$undo" "$data/.zkops-new" "$logs/.zkops-new" 2>/dev/null || :
}
staging() { renew; trap '[ $? = 0 ] || ! holds || clean' EXIT; }

verify() { [ "$(sha256sum <"$1" | cut -c 1-64)" = "$2" ] || fail 1 "$1 is incomplete or has the wrong checksum"; }
# Extends the file $1 to $2 bytes without allocating them, and verifies the checksum $3.
complete_file() { dd if=/dev/null of="$1" bs=1 seek="$2" 2>/dev/null; verify "$1" "$3"; }
# Gives the file $1 the second name $2. On another mount, its first $3 bytes are copied, and the rest is zeros.
duplicate() {
  if [ -h "$1" ]; then cp -Pp "$1" "$2"; return; fi
  ! ln "$1" "$2" 2>/dev/null || return 0
  head -c "$3" "$1" >"$2"
  complete_file "$2" "$4" "$5"
  own "$2" "$(stat -c %u:%g "$1")" "$(stat -c %a "$1")"
  touch -r "$1" "$2"
  flush "$2"
}
# BusyBox takes only whole seconds. No check depends on the time of a directory.
set_time() { touch -d "@$2" "$1" 2>/dev/null || touch -d "@${2%.*}" "$1" 2>/dev/null || :; }
gone() { [ ! -e "$1" ] || fail 1 "$1 still exists, although its rename or removal reported no error"; }
# mv rejects two names of one file.
place() {
  if [ "$1" -ef "$2" ]; then rm "$1"; else mv -f "$1" "$2"; fi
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
  rm -f "$1"
  gone "$1"
}
