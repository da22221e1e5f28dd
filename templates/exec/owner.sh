#!/bin/sh
# The functions with which root changes a path that another user may control. They follow account.sh.
#
# Root follows only its own links, and holds the directory that it has reached as its working directory, which no rename
# can replace. The owner of that directory, or of the next link, then makes the change, so the kernel checks every step.
# A caller other than root acts as itself.
# shellcheck disable=SC2016,SC2030,SC2031,SC2046,SC2094 # Inner shells expand their variables, "enter" runs in subshells, and "give" only opens its file.

own_uid=$(id -u) own_gid=$(id -g)
is_root() { [ "$own_uid" = 0 ]; }
# account_of_user USER [GROUP...] takes names or numbers.
account_of_user() (
  name=$1
  shift
  set -- "$(id -u -- "$name")" $(id -G -- "$name") $([ $# = 0 ] || getent group "$@" | cut -d : -f 3)
  printf "%s\n" "$*"
)

# Goes towards the path $1, as far as root may. Sets "path" to the rest, "controller" to the link at which it
# has stopped or else to ".", and "holder" to the account that controls that entry.
enter() {
  path=$1 holder="$own_uid $own_gid" controller=. links=0
  is_root || return 0
  case $path in /*) cd / ;; *) cd -P . ;; esac || return
  while [ -n "$path" ]; do
    name=${path%%/*}
    after=${path#"$name"}
    if [ -h "./$name" ]; then
      link=$(stat -c "%u %i %z" "./$name") || return
      [ "${link%% *}" = 0 ] || break
      # The link must be the same before and after it is read. A rename shows in its change time once the clock has ticked.
      case $(holder_of .) in "0 "*) ;; *) sleep 0.02 || sleep 1 || return ;; esac
      target=$(readlink "./$name") || return
      [ "$(stat -c "%u %i %z" "./$name")" = "$link" ] && [ $((links += 1)) -le 40 ] || unsteady "$1" || return
      case $target in /*) cd / || return ;; esac
      path=$target$after
    elif [ -d "./$name" ]; then
      descend "$name" || return
      path=${after#/}
    else
      break
    fi
  done
  [ ! -h "./${path%%/*}" ] || controller=./${path%%/*}
  holder=$(holder_of .) path=./$path
  # Another user can swap a link in its directory for an entry of root, so a link's owner counts only in root's directories.
  case $holder:$controller in "0 "*:./*) holder=$(holder_of "$controller") ;; esac
}
# Enters the directory $1 of the working directory, unless it is a link.
descend() {
  set -- "$1" "${PWD%/}/$1"
  cd -P "./$1" || return
  case $1 in "" | . | ..) ;; *) [ "$PWD" = "$2" ] || unsteady "$2" ;; esac
}
unsteady() { echo "$1 was replaced while it was opened, or is an unexpected link" >&2; return 1; }
holder_of() {
  set -- $(stat -c "%u %g %A" "$1")
  case $1:$3 in
    0:*[tT]) ;;
    # The members of its group control a directory of root that they can write.
    0:d????w* | 0:d???????w?) ! as_account "65534 $2" test -w . 2>/dev/null || set -- 65534 "$2" ;;
  esac
  case $1 in 0 | 65534) echo "$1 $2" ;; *) echo "$1 $(id -G "$1" 2>/dev/null || echo "$2")" ;; esac
}
as_holder() { if [ "${holder%% *}" = "$own_uid" ]; then "$@"; else as_account "$holder" "$@"; fi; }

# within DIRECTORY COMMAND... runs a command of root that names only entries of that directory, and follows no link.
within() (
  enter "$1" && cd -P "$path" || exit
  [ "$path" = ./ ] || as_holder test -w . || { echo "uid ${holder%% *} controls $1, but cannot write to $PWD" >&2; exit 1; }
  shift
  "$@"
)

# Gives the holder's file $2 to the owner $1. Only root can do that. Another user can set a group of its own.
give() {
  is_root || { chown "$1" "$2" 2>/dev/null || :; return; }
  [ "$(as_holder stat -c %u:%g "$2")" != "$1" ] || return 0
  {
    [ "$(stat -L -c %u /proc/self/fd/5)" = "${holder%% *}" ] || unsteady "$2" || return
    chown "$1" /proc/self/fd/5 || [ "${holder%% *}" = "${1%:*}" ]
  } 5<"$2"
}

# Some versions of sync take no files, but a write that the disk has refused is a failure.
# Without -d, the sync of Rust coreutils ignores the files, flushes all file systems and reports no error.
flush() {
  why=$(LC_ALL=C sync -d "$@" 2>&1) || case $why in
    *"output error"* | *"I/O error"* | *"No space"* | *"uota exceeded"* | *"Read-only file"* | *"Stale file"*) echo "$why" >&2; return 1 ;;
    *) sync ;;
  esac
}

make_path() { [ -d "$1" ] || { make_path "$(dirname "$1")" && within "$(dirname "$1")" mkdir -m 755 "./$(basename "$1")"; }; }

# set_directory PATH OWNER MODE. A new directory gets its name last, so that an interruption cannot leave it with the wrong owner.
set_directory() (
  make_path "$(dirname "$1")" && enter "$1" || exit
  if [ "$path" = ./ ]; then { chown "$2" . || [ "$(stat -c %u .)" = "${2%:*}" ]; } && chmod "$3" .; exit; fi
  if [ -d "$path" ]; then as_holder chmod "$3" "$path" && give "$2" "$path"; exit; fi
  new=$(dirname "$path")/.zkops-new
  as_holder rm -rf "$new" && as_holder mkdir "$new" && as_holder chmod "$3" "$new" && give "$2" "$new" && as_holder mv "$new" "$path"
)

# Like "enter", but lets the holder follow a link at the end of the path.
enter_file() {
  enter "$1" || return
  [ "${holder%% *}" = 0 ] || [ ! -h "$path" ] || path=$(as_holder readlink -f -- "$path") ||
    { echo "uid ${holder%% *} cannot follow the link $1" >&2; return 1; }
}
# Fails if write_file could not write the file $1. For root, it then prints the holder's uid and the entry that it controls.
may_write() (
  if enter_file "$1"; then
    until path=$(dirname "$path"); [ -d "$path" ] || [ "${#path}" -le 1 ]; do :; done
    ! as_holder test -w "$path" || exit 0
  fi
  [ "${holder%% *}" = "$own_uid" ] || printf "%s\n" "${holder%% *} ${PWD%/}${controller#.}"
  exit 1
)
# write_file PATH [OWNER MODE [BYTES]] replaces a file atomically with standard input, if that has the given size.
# An empty owner or mode is that of the present file.
write_file() (
  make_path "$(dirname "$1")" && enter_file "$1" || exit
  present=$(as_holder stat -c "%u:%g %a" "$path" 2>/dev/null) || present="$own_uid:$own_gid 600"
  new=$(as_holder mktemp "$(dirname "$path")/.zkops-XXXXXX") || exit
  trap 'as_holder rm -f "$new"' EXIT
  as_holder sh -c 'cat >"$0"' "$new" || exit
  [ -z "${4:-}" ] || [ "$(as_holder stat -c %s "$new")" = "$4" ] || { echo "the new file arrived incomplete" >&2; exit 1; }
  # This keeps an ACL, but not the modification time. BusyBox has no such option.
  [ -n "${3:-}" ] || as_holder cp --preserve=mode,ownership --attributes-only "$path" "$new" 2>/dev/null || :
  as_holder chmod "${3:-${present#* }}" "$new" && flush "$new" && give "${2:-${present% *}}" "$new" &&
    as_holder mv -f "$new" "$path" && flush "$(dirname "$path")"
)
# remove_file PATH [COMMAND...] removes a file, or a link itself. The default command is "rm -f".
remove_file() (
  [ -e "$1" ] || [ -h "$1" ] || exit 0
  enter "$(dirname "$1")" || exit
  file=${path%/}/$(basename "$1")
  shift
  [ $# != 0 ] || set -- rm -f
  as_holder "$@" "$file"
)
