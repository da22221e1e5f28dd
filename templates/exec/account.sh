#!/bin/sh
# The only code that changes the user. An account is "UID GID GID...", where the first group is the primary one.
# shellcheck disable=SC2086 # Accounts and commands are split into words.
scope=""

# as_account ACCOUNT COMMAND... works for root and for that user. The command gets no terminal, and of the caller's
# environment only PATH. "scope" is a prefix that detaches it from the caller.
as_account() (
  uid=${1%% *} groups=$(echo ${1#* } | tr " " ,) switch=""
  shift
  case $uid in "" | *[!0-9]*) exit 126 ;; esac
  # Some hosts lack setpriv, and that of BusyBox cannot change the user.
  [ "$(id -u)" = "$uid" ] || for switch in "setpriv --reuid $uid --regid ${groups%%,*} --groups ${groups#*,}" \
    "chroot --skip-chdir --userspec $uid:${groups%%,*} --groups ${groups#*,} /" "nsenter -S $uid -G ${groups%%,*}" ""; do
    [ -n "$switch" ] || { echo "cannot run a command as uid $uid" >&2; exit 126; }
    ! env -i PATH="$PATH:/usr/sbin" $switch true 2>/dev/null || break
  done
  [ -n "$scope" ] || ! (: </dev/tty) 2>/dev/null || switch="setsid $switch"
  exec $scope env -i PATH="$PATH:/usr/sbin" LC_ALL=C $switch "$@" 3>&-
)
