#!/bin/bash
# Probes the member in this container.
#
#   live    The member responds. A member without a leader counts as live, because a restart would make things worse.
#   ready   The member serves clients as part of a quorum. Standalone and read-only servers are not ready, nor is
#           a member for which start.sh has rejected the server list. Prints the mode or the reason.
#
# The runtime kills a probe that takes too long, and the JVM would not reap its children, so only builtins are used.
set -u
if [ "$1" = ready ] && read -r reason 2>/dev/null <'{{confDir}}/.zkops-held'; then
  echo "$reason"
  exit 1
fi
exec 3<>/dev/tcp/{{clientHost}}/{{clientPort}} || exit 1
case $1 in
live) printf ruok >&3 ;;
ready) printf srvr >&3 ;;
esac
# Read until the server closes the connection.
IFS= read -r -t 4 -d '' answer <&3
case $1 in
live) [ -n "$answer" ] ;;
ready) [[ $'\n'$answer$'\n' =~ $'\n'(Mode: (leader|follower|observer))$'\n' ]] && echo "${BASH_REMATCH[1]}" ;;
esac
