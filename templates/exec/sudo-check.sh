#!/bin/sh
# Lets sudo ask for a password, without running a command. The arguments are the number of prompts that zkops answers,
# the prompt as an option and as it is printed, and then sudo with its target user. Prints the output of sudo and its status.
#
# sudo is killed at a prompt that gets no answer. If its input ended instead, pam_faillock would count a failed login.
answers=$1
format=$2
prompt=$3
shift 3

# A terminal could echo the password. The first line shows that input arrives.
[ ! -t 0 ] && read -r line || exit 0

{
  sh -c 'echo $$; exec "$@"' sh "$@" -k -S -p "$(printf '%s\n.' "$format")" -v
  printf '\nstatus %s\n' $?
} 2>&1 | {
  read -r pid
  while read -r line; do
    case $line in *"$prompt"*)
      [ "$answers" -gt 0 ] || kill -9 "$pid"
      answers=$((answers - 1))
      ;;
    esac
    printf '%s\n' "$line"
  done
}
