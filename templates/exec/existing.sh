#!/bin/sh
# What an installation does with the files and directories that the host already has. The install scripts and the plan share it.
# shellcheck disable=SC2154 # It follows owner.sh, which sets the variables.

# Keeps a copy of the file $2 if $1 is about to replace it with other contents.
back_up() {
  if [ ! -f "$2" ] || cmp -s "$1" "$2"; then return; fi
  copy_for_root "$2" "/var/backups/zkops${2%/*}"
  echo "$2 was replaced. The old file is in /var/backups/zkops."
}

# Copies the file $1, if it exists, into the directory $2 in /var/backups/zkops. Another user's link must lead to a file that this user can read.
copy_for_root() (
  [ -f "$1" ] || exit 0
  install -d -m 700 /var/backups/zkops "$2" && enter "$1" || exit
  if [ "$controller" = . ]; then follow=-P; else as_holder cat "$path" >/dev/null && follow=-L || exit; fi
  cp "$follow" -p --backup=numbered "$path" "$2/${1##*/}"
)

is_package_default() {
  dpkg-query -W -f "\${Conffiles}\n" 2>/dev/null | grep -qF " $1 $(md5sum <"$1" | cut -c 1-32)" ||
    rpm -qf --dump "$1" 2>/dev/null | grep -F "$1 " | grep -qF " $(sha256sum <"$1" | cut -c 1-64) "
}

# An environment file may have values that are specific to this host.
keeps_variables() { [ -f "$1" ] && { [ "$1" = /etc/environment ] || ! is_package_default "$1"; }; }

# Succeeds if the directory $2 exists and the server lacks the access $1, which is r or w. The caller defines as_reader.
lacks_access() { [ -d "$2" ] && ! as_reader test -x "$2" -a "-$1" "$2"; }

# Succeeds if the directory $1 exists, and every user can enter it.
is_public() (
  cd -P "$1" 2>/dev/null || exit
  while [ -n "$(find . -maxdepth 0 -perm -o+x)" ]; do [ "$PWD" != / ] || exit 0; cd -P .. || exit; done
  exit 1
)
