#!/bin/sh
# The functions that replace all data of a stopped server. They follow data.sh, and the caller sets "bundle", an undo id.
# Each disk gets its own undo bundle, so the old files are only renamed, unless version-2 is a mount of its own.
# Every function can be repeated.
# shellcheck disable=SC2094,SC2154,SC3013 # The caller sets the variables, the stage is not dataDir, and every shell has -ef.
kept=$data/zkops-undo/$bundle

on_disks() { "$@" "$data"; [ "$logs/version-2" -ef "$data/version-2" ] || "$@" "$logs"; }

# The manifest lists no other entry of the directory, so "data undo" and "data repair" never apply it to one disk alone.
open_bundle() (
  open_directories "$2"
  [ ! -d "$2/zkops-undo/$1" ] || exit 0
  umask 077
  partial=$2/zkops-undo/.$1.partial-0
  as_server mkdir -p "$partial/old-1-version-2"
  {
    printf '{"zkopsUndo":3,"root":"%s","kind":"%s","time":"%s",' \
      "$(readlink -f "$2" | sed 's/["\\]/\\&/g')" "$(echo "${1#*Z-}" | tr - ' ')" "$(date -u +%FT%T.000Z)"
    printf '"entries":[{"target":"version-2","fresh":null,"old":{"kind":"directory","name":"old-1-version-2","bytes":0,"sha256":"",'
    stat -L -c '"mode":448,"uid":%u,"gid":%g,"mtimeMs":%Y000}}],"folders":[{"folder":"","mtimeMs":%Y000,"others":[]}]}' "$2"
  } | save "$partial/bundle.json"
  flush "$partial/bundle.json"
  as_server mv "$partial" "$2/zkops-undo/$1"
)

# Empties version-2, which may be a link or a mount point. What is found after the originals gets the next number.
move_files() (
  open_bundle "$1" "$2"
  saved=$2/zkops-undo/$1 n=1
  while [ -e "$saved/moved" ] && [ -e "$saved/old-$n-version-2" ]; do n=$((n + 1)); done
  cd "$2/version-2" || exit
  for pattern in '[!l]*' 'log*'; do
    # shellcheck disable=SC2086 # The pattern is expanded here.
    set -- $pattern
    [ -e "$1" ] || [ -h "$1" ] || continue
    as_server mkdir -p "$saved/old-$n-version-2"
    as_server mv -- "$@" "$saved/old-$n-version-2"
  done
  flush . "$saved/old-1-version-2"
  [ -e "$saved/moved" ] || save "$saved/moved" </dev/null
  flush "$saved"
)

# Copies small files, once. put_back ID FILE... restores them, and removes those that did not exist.
# The server's user can change its bundle, so the copies of configuration files are kept in a directory of root.
root_copies() { printf "%s\n" "/var/backups/zkops/$1-$id"; }
keep_files() {
  open_bundle "$bundle" "$data"
  [ ! -d "$kept/files" ] || return 0
  as_server mkdir -p "$kept/.files"
  for file do
    if is_marker "$file"; then [ ! -f "$file" ] || as_server cp -pL "$file" "$kept/.files"
    else copy_for_root "$file" "$(root_copies "$bundle")"; fi
  done
  as_server mv "$kept/.files" "$kept/files"
}
is_marker() { case ${1##*/} in myid | zkops-restore.json) ;; *) false ;; esac; }
put_back() {
  earlier=$1
  shift
  [ -d "$data/zkops-undo/$earlier/files" ] || return 0
  for file do
    if is_marker "$file"; then put_back_marker "$data/zkops-undo/$earlier/files/${file##*/}" "$file"; continue; fi
    saved=$(root_copies "$earlier")/${file##*/}
    if [ -f "$saved" ]; then write_file "$file" "$(stat -c %u:%g "$saved")" "$(stat -c %a "$saved")" <"$saved"; else remove_file "$file"; fi
  done
}
put_back_marker() {
  [ -f "$1" ] || { remove_file "$2"; return; }
  as_server cat "$1" | put_marker "$2" "$(stat -c %a "$1" | tail -c 4)" "$(stat -c %s "$1")"
}
# put_marker PATH MODE BYTES. An equal file stays, because myid may be a link to a directory of root.
put_marker() {
  text=$(cat; echo .)
  [ "$(as_server cat "$1" 2>/dev/null; echo .)" != "$text" ] || return 0
  printf %s "${text%.}" | write_file "$1" "$(server_owner)" "$2" "${3:-}"
}

set_aside() {
  keep_files "$data/myid" "$data/zkops-restore.json"
  as_server rm -f "$kept/placed"
  remove_file "$logs/initialize"
  on_disks move_files "$bundle"
}

# Installs the data files of the working directory. With "link_or_copy", it is the stage, whose files may be linked.
put_tree() {
  remove_file "$data/zkops-restore.json"
  for file in version-2/*; do
    [ -f "$file" ] || continue
    as_server rm -f "$data/version-2/.zkops-new"
    { [ "$1" = link_or_copy ] && link_staged "$file"; } || save "$data/version-2/.zkops-new" <"$file"
    publish "$data/$file"
  done
  for file in myid zkops-restore.json; do [ ! -f "$file" ] || put_marker "$data/$file" 640 <"./$file"; done
  mark_placed
}
link_staged() { chmod 711 . version-2 && { ! is_root || chown "$(server_owner)" "$1"; } && as_server ln "$1" "$data/version-2/.zkops-new" 2>/dev/null; }
publish() {
  as_server chmod 640 "${1%/*}/.zkops-new"
  flush "${1%/*}/.zkops-new"
  as_server mv -f "${1%/*}/.zkops-new" "$1"
  flush "${1%/*}"
}
mark_placed() { as_server rm -f "$kept/placed"; date +%s | save "$kept/placed"; flush "$kept"; }

# Exchanges the data for that in the bundle $1, which stays complete until it is removed. The change of that bundle
# may have been interrupted, so its originals are collected first.
revert() {
  on_disks collect "$1"
  set_aside
  on_disks link_back "$1"
}
collect() { [ -e "$2/zkops-undo/$1/moved" ] || move_files "$@"; }
link_back() {
  for file in "$2/zkops-undo/$1/old-1-version-2"/*; do
    [ ! -e "$file" ] || as_server ln -f "$file" "$2/version-2/${file##*/}" 2>/dev/null || as_server cp -RPp "$file" "$2/version-2/${file##*/}"
  done
  flush "$2/version-2"
}
remove_bundle() {
  for later in "$2/zkops-undo/$1"/old-[!1]*; do [ ! -d "$later" ] || as_server mv "$later" "$2/zkops-undo/$bundle/$1-${later##*/}"; done
  [ ! -d "$2/zkops-undo/$1" ] || as_server mv "$2/zkops-undo/$1" "$2/zkops-undo/.$1.removed"
  as_server rm -rf "$2/zkops-undo/.$1.removed"
}
raise_epoch() {
  [ "$(cat "$data/version-2/acceptedEpoch")" -lt "$1" ] 2>/dev/null || return 0
  printf %s "$1" | save "$data/version-2/.zkops-new"
  publish "$data/version-2/acceptedEpoch"
}
