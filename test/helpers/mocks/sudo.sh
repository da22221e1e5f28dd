#!/bin/sh
# A mock of sudo 1.9 and sudo-rs 0.2.16, with their real wording. It changes no user.
# The directory $SUDO_HOST has the files "password" (absent for NOPASSWD) and "rs" (for sudo-rs), and gets "attempts".
prompt='Password: '
while :; do
  case $1 in
    -n) never_asks=yes ;;
    -p) prompt=$(printf %s "$2" | sed 's/%%/%/g') && shift ;;
    -k | -S | -v) ;;
    *) break ;;
  esac
  shift
done

needed='a password is required'
again='Sorry, try again.'
if [ -e "$SUDO_HOST/rs" ]; then
  needed='interactive authentication is required'
  again='sudo: Authentication failed, try again.'
  prompt="[sudo: $prompt] Password: "
fi

while [ -e "$SUDO_HOST/password" ]; do
  [ -z "$never_asks" ] || { echo "sudo: $needed" >&2; exit 1; }
  printf %s "$prompt" >&2
  # PAM counts the end of the input as a failure too.
  IFS= read -r answer || { echo failed >>"$SUDO_HOST/attempts"; echo 'sudo: no password was provided' >&2; exit 1; }
  [ "$answer" != "$(cat "$SUDO_HOST/password")" ] || break
  echo failed >>"$SUDO_HOST/attempts"
  echo "$again" >&2
done
exec "$@"
