#!/bin/sh
# What an installation does with the files and directories that the host already has. The install scripts and the plan share it.

# Keeps a copy of the file $2 if $1 is about to replace it with other contents.
back_up() {
  if [ ! -f "$2" ] || cmp -s "$1" "$2"; then return; fi
  install -d -m 700 /var/backups/zkops "/var/backups/zkops${2%/*}"
  cp -pL --backup=numbered "$2" "/var/backups/zkops$2"
  echo "$2 was replaced. The old file is in /var/backups/zkops."
}

is_package_default() {
  dpkg-query -W -f "\${Conffiles}\n" 2>/dev/null | grep -qF " $1 $(md5sum <"$1" | cut -c 1-32)" ||
    rpm -qf --dump "$1" 2>/dev/null | grep -F "$1 " | grep -qF " $(sha256sum <"$1" | cut -c 1-64) "
}

# An environment file may have values that are specific to this host.
keeps_variables() { [ -f "$1" ] && { [ "$1" = /etc/environment ] || ! is_package_default "$1"; }; }

# Succeeds if the directory $2 exists and the server lacks the access $1, which is r or w. The caller defines as_reader.
lacks_access() { [ -d "$2" ] && ! as_reader test -x "$2" -a "-$1" "$2"; }
