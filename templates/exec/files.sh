#!/bin/sh
# Reads a member's data files: files.sh list DIRECTORY... or files.sh send BOUNDARY FROM FILE...
# "section" and "try" come from src/net/remote/frame.ts, and src/input/member/remote-files.ts describes the output.
block=65536

list() {
  [ -d "$1" ] || return
  if [ ! -r "$1" ] || [ ! -x "$1" ]; then section denied "$1"; return; fi
  section directory "$1"
  for path in "$1"/*; do
    # A file may be purged at any time.
    facts=$(stat -L -c "%s %b %B %u %g %a %Y %y|" -- "$path") || continue
    if [ -d "$path" ]; then section directory "$path"; continue; fi
    [ -f "$path" ] || continue
    if [ ! -r "$path" ]; then section unreadable "$facts" "$path"; continue; fi
    section file "$facts" "$path"
    case ${path##*/} in
      log.*) try head -c 64 "$path" ;;
      snapshot.*) try head -c 64 "$path"; section tail; try tail -c 16 "$path" ;;
      myid | *Epoch | *Epoch.tmp | zkops-restore.json) try head -c 65536 "$path" ;;
    esac
  done
}

# A read error counts as data, so that the transfer reports it. cmp is faster than tr, but some images lack it.
is_zero() {
  { dd if="$file" bs=$block skip="$1" count="$2" 2>/dev/null || echo error; } |
    if command -v cmp >/dev/null; then cmp - /dev/zero 2>&1 | grep -q "EOF on"; else [ "$(tr -d "\000" | head -c 1 | wc -c)" -eq 0 ]; fi
}

marker() { printf "\n%s%20s%20s" "$boundary" "$1" "$2"; }

# Sends the blocks from FROM on, without the zeros that a server preallocates. A negative FROM counts from the last block.
send() {
  from=$1
  size=$(stat -L -c %s -- "$file") || return
  end=$(((size + block - 1) / block))
  case ${file##*/} in log.*)
    for step in 256 64 16 4 1; do
      while [ $end -ge $step ] && is_zero $((end - step)) $step; do end=$((end - step)); done
    done ;;
  esac
  [ "$from" -ge 0 ] || from=$((end + from > 0 ? end + from : 0))
  marker $((from * block)) "$size"
  [ $end -le "$from" ] || dd if="$file" bs=$block skip="$from" count=$((end - from))
}

if [ "$1" = send ]; then
  boundary=$2 start=$3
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
