#!/bin/sh
# The functions that replace all data of a stopped server. The caller sets "data", "logs" and "bundle", an undo id.
# Each disk gets its own undo bundle, so the old files are only renamed, unless version-2 is a mount of its own.
# Every function can be repeated.
# shellcheck disable=SC2154,SC3013 # The caller sets the variables, and every shell has -ef.
kept=$data/zkops-undo/$bundle

on_disks() { "$@" "$data"; [ "$logs/version-2" -ef "$data/version-2" ] || "$@" "$logs"; }
give() { [ "$(id -u)" != 0 ] || chown -h "${owner:-$(stat -L -c %u:%g "$data/version-2")}" "$@"; }
# Some versions of sync take no files, but a write that the disk has refused is a failure.
sync_paths() {
  sync_error=$(LC_ALL=C sync "$@" 2>&1) || case $sync_error in
    *"output error"* | *"I/O error"* | *"No space"* | *"uota exceeded"*) echo "$sync_error" >&2; return 1 ;;
    *) sync ;;
  esac
}

# The manifest lists no other entry of the directory, so "data undo" and "data repair" never apply it to one disk alone.
open_bundle() (
  [ ! -d "$2/zkops-undo/$1" ] || exit 0
  umask 077
  partial=$2/zkops-undo/.$1.partial-0
  mkdir -p "$partial/old-1-version-2"
  {
    printf '{"zkopsUndo":3,"root":"%s","kind":"%s","time":"%s",' \
      "$(readlink -f "$2" | sed 's/["\\]/\\&/g')" "$(echo "${1#*Z-}" | tr - ' ')" "$(date -u +%FT%T.000Z)"
    printf '"entries":[{"target":"version-2","fresh":null,"old":{"kind":"directory","name":"old-1-version-2","bytes":0,"sha256":"",'
    stat -L -c '"mode":448,"uid":%u,"gid":%g,"mtimeMs":%Y000}}],"folders":[{"folder":"","mtimeMs":%Y000,"others":[]}]}' "$2"
  } >"$partial/bundle.json"
  give "$2/zkops-undo" "$partial" "$partial"/*
  sync_paths "$partial/bundle.json"
  mv "$partial" "$2/zkops-undo/$1"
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
    mkdir -p "$saved/old-$n-version-2"
    mv -- "$@" "$saved/old-$n-version-2"
  done
  sync_paths . "$saved/old-1-version-2"
  : >"$saved/moved"
  sync_paths "$saved"
)

# Copies small files into the bundle, once. put_back ID FILE... restores them, and removes those that did not exist.
keep_files() {
  open_bundle "$bundle" "$data"
  [ ! -d "$kept/files" ] || return 0
  mkdir -p "$kept/.files"
  for file do [ ! -f "$file" ] || cp -pL "$file" "$kept/.files"; done
  give "$kept/.files"
  mv "$kept/.files" "$kept/files"
}
put_back() {
  saved=$data/zkops-undo/$1/files
  shift
  [ -d "$saved" ] || return 0
  for file do
    if [ -f "$saved/${file##*/}" ]; then cp -p "$saved/${file##*/}" "$(readlink -f "$file")"; else rm -f "$file"; fi
  done
}

set_aside() {
  keep_files "$data/myid" "$data/zkops-restore.json"
  rm -f "$kept/placed" "$logs/initialize"
  on_disks move_files "$bundle"
}

# Installs the data files of the working directory, with the command "$@".
put_tree() {
  rm -f "$data/zkops-restore.json"
  for file in version-2/* myid zkops-restore.json; do
    [ -f "$file" ] || continue
    target=$(readlink -f "$data/$file")
    "$@" "$file" "${target%/*}/.zkops-new"
    publish "$target"
  done
  mark_placed
}
publish() {
  give "${1%/*}/.zkops-new"
  chmod 640 "${1%/*}/.zkops-new"
  sync_paths "${1%/*}/.zkops-new"
  mv -f "${1%/*}/.zkops-new" "$1"
  sync_paths "${1%/*}"
}
link_or_copy() { ln -f "$1" "$2" 2>/dev/null || cp -RPp "$1" "$2"; }
mark_placed() { date +%s >"$kept/placed"; sync_paths "$kept"; }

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
    [ ! -e "$file" ] || link_or_copy "$file" "$2/version-2/${file##*/}"
  done
  sync_paths "$2/version-2"
}
remove_bundle() {
  for later in "$2/zkops-undo/$1"/old-[!1]*; do [ ! -d "$later" ] || mv "$later" "$2/zkops-undo/$bundle/$1-${later##*/}"; done
  [ ! -d "$2/zkops-undo/$1" ] || mv "$2/zkops-undo/$1" "$2/zkops-undo/.$1.removed"
  rm -rf "$2/zkops-undo/.$1.removed"
}
raise_epoch() {
  [ "$(cat "$data/version-2/acceptedEpoch")" -lt "$1" ] 2>/dev/null || return 0
  printf %s "$1" >"$data/version-2/.zkops-new"
  publish "$data/version-2/acceptedEpoch"
}
