#!/bin/sh
# Functions of survey.sh that tell apart the servers of one host. A container has one server, and does without them.
# shellcheck disable=SC2154 # survey.sh sets "config" and "data".

# Fails if two configurations bind the client port to different addresses and have their own data, so that both can run.
may_be_one() {
  [ -n "$1" ] || return 0
  _one=$(setting clientPortAddress "$1") _other=$(setting clientPortAddress "$2")
  [ -z "$_one" ] || [ -z "$_other" ] || [ "$_one" = "$_other" ] || same "$(setting dataDir "$1")" "$(setting dataDir "$2")"
}

# Fails if "data" is relative, and is another directory for the process $1 than for "config".
shares_base() {
  case $data in /* | "") return 0 ;; esac
  _base=$(base_of "$config" "$data")
  [ -z "$_base" ] || [ ! -e "$1/cwd" ] || same "$_base/$data" "$1/cwd/$data"
}
