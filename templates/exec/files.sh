#!/bin/sh
# Reads a member's data files: files.sh list DIRECTORY... or files.sh send BOUNDARY FROM FILE...
# "section" and "try" come from src/net/remote/frame.ts. remote-files.ts and transfer.ts in src/input/member/ describe the output.
block=65536

describe() {
  # A file may be purged at any time.
  facts=$(stat -L -c "%s %b %B %Y %y|" -- "$1") || return
  if [ ! -r "$1" ]; then section unreadable "$facts" "$1"; return; fi
  section file "$facts" "$1"
  case ${1##*/} in
    log.*) try head -c 64 "$1" ;;
    snapshot.*) try head -c 64 "$1"; section tail; try tail -c 16 "$1" ;;
    myid | *Epoch | *Epoch.tmp | zkops-restore.json) try head -c 65536 "$1" ;;
  esac
}

list() {
  [ -d "$1" ] || return
  if [ ! -r "$1" ] || [ ! -x "$1" ]; then section denied "$1"; return; fi
  section directory "$1"
  # A backup relies on files that are at least as new as the epochs, so the epochs are read first.
  for path in "$1"/*Epoch; do [ ! -f "$path" ] || describe "$path"; done
  for path in "$1"/*; do
    if [ -d "$path" ]; then section directory "$path"
    elif [ -f "$path" ] && [ "$path" = "${path%Epoch}" ]; then describe "$path"; fi
  done
}

# A read error counts as data, so that the transfer reports it. cmp is faster than tr, but some images lack it.
is_zero() {
  if [ -n "$can_seek" ]; then
    cmp -s -i $(($1 * block)):0 -n $((($1 + $2) * block > size ? size - $1 * block : $2 * block)) "$file" /dev/zero
    return
  fi
  { dd if="$file" bs=$block skip="$1" count="$2" 2>/dev/null || echo error; } |
    if command -v cmp >/dev/null; then cmp - /dev/zero 2>&1 | grep -q "EOF on"; else [ "$(tr -d "\000" | head -c 1 | wc -c)" -eq 0 ]; fi
}

marker() { printf "\n%s%20s%20s" "$boundary" "$1" "$2"; }

# Sends the blocks from FROM on, without the zeros that a server preallocates. A negative FROM counts from the last block.
send() {
  from=$1
  size=$(stat -L -c %s -- "$file") || return
  end=$(((size + block - 1) / block))
  case ${file##*/} in log.* | *-log.*)
    for step in 256 64 16 4 1; do
      while [ $end -ge $step ] && is_zero $((end - step)) $step; do end=$((end - step)); done
    done ;;
  esac
  [ "$from" -ge 0 ] || from=$((end + from > 0 ? end + from : 0))
  marker $((from * block)) "$size"
  [ $end -le "$from" ] || dd if="$file" bs=$block skip="$from" count=$((end - from))
}

if [ "$1" = send ]; then
  boundary=$2 start=$3 can_seek=$(cmp -i 1:0 -n 1 /dev/zero /dev/zero 2>/dev/null && echo yes)
  shift 3
  for file do
    if problem=$(send "$start" 2>&1 >&3); then marker sent 0
    elif [ ! -e "$file" ]; then marker missing 0
    else printf "%s\n" "$problem" >&2; exit 1; fi
  done
else
  shift
  section clock "$(date +%s)"
  for directory do list "$directory"; done
  exit 0
fi
