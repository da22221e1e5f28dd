#!/bin/sh
# Reads the logs of one member for "zkops ensemble logs". The script only reads.
#   list SINCE EXCLUDED PATTERN…   the sections "now TIME", "file FACTS xHEAD PATH", "denied FACTS x PATH" and "packed PATH"
#   file PATH HEAD OFFSET LENGTH   the uncompressed bytes; exits with 9 if the file no longer begins with HEAD
#   journal FLAG…                  the entries, and then their cursor
# FACTS are "SIZE DEVICE:INODE MODIFIED".
# A PATTERN may begin with "owned:UID:". HEAD is the start of a file in hexadecimal. "section" comes from src/net/remote/frame.ts.
# shellcheck disable=SC2010,SC2012,SC2086 # Patterns are expanded on purpose, and ls sorts by time.
IFS="
"

unpacker() {
  case $1 in
    *.gz) unpack=gzip ;;
    *.bz2) unpack=bzip2 ;;
    *.xz) unpack=xz ;;
    *.zst) unpack=zstd ;;
    *.zip) unpack=unzip ;;
    *) unpack="cat" ;;
  esac
}

content() {
  case $unpack in
    cat) cat "$1" ;;
    unzip) unzip -p "$1" ;;
    *) $unpack -dc <"$1" ;;
  esac
}

beginning() { content "$1" 2>/dev/null | head -c 256 | od -An -v -tx1 | tr -d " \n"; }

# Lists the files that match the pattern $2 and belong to the uid $1 or to root.
owned() { _uid=$1; set -- $2; [ ! -e "$1" ] || stat -c "%u %n" "$@" | sed -n -e "s|^0 /|/|p" -e "s|^$_uid /|/|p"; }

list() {
  since=$1 excluded=$2 patterns=
  shift 2
  section now "$(date +%s)"
  for source do
    [ ! -d "$source" ] || source="$source/*"
    case $source in owned:*) source=${source#owned:}; source=$(owned "${source%%:*}" "${source#*:}") ;; esac
    patterns=$patterns$IFS$source
  done
  ls -1dtL $patterns 2>/dev/null | grep -v -E "$excluded" | uniq | while IFS= read -r file; do
    [ -f "$file" ] || continue
    facts=$(stat -L -c "%s %d:%i %Y" "$file") || continue
    [ "${facts##* }" -ge "$since" ] || break
    unpacker "$file"
    if [ ! -r "$file" ]; then section denied "$facts" x "$file"
    elif ! command -v $unpack >/dev/null; then section packed "$file"
    else section file "$facts" "x$(beginning "$file")" "$file"
    fi
  done
}

file() {
  unpacker "$1"
  [ -e "$1" ] || exit 9
  # The file is opened before it is checked, so that a rotation in between is noticed.
  exec 4<"$1"
  case $(beginning "$1") in "$2"*) ;; *) exit 9 ;; esac
  if [ $unpack != cat ]; then content "$1" | tail -c "+$(($3 + 1))"
  elif [ "$3" != 0 ] || ! command -v dd >/dev/null; then tail -c "+$(($3 + 1))" <&4 2>/dev/null | head -c "$4"
  else
    # A whole file can be long, and the large blocks of dd take a fifth of the processor time.
    { dd bs=65536 count=$(($4 / 65536)); head -c $(($4 % 65536)); } <&4 2>/dev/null
  fi
}

journal() {
  command -v journalctl >/dev/null || return 0
  format=short-iso-precise
  journalctl -o $format -n 0 >/dev/null 2>&1 || format=short-iso
  journalctl --no-pager -a -o $format --show-cursor "$@"
}

"$@"
