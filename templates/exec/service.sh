#!/bin/sh
# The functions with which src/hosts/supervisor/ examines, stops and starts a server's service.
# It follows account.sh, and for changes owner.sh. "section" and "try" come from src/net/remote/frame.ts.
# shellcheck disable=SC2016,SC2034,SC2086 # Unit names have no spaces, the quoted programs are for other shells, and as_account reads "scope".
set -f

# Between a stop and the next start, a note keeps what that start needs, so that it outlasts a killed zkops.
# Sets "note" to the path of the note of the kind $1 on the subject $2.
find_note() {
  directory=/tmp
  [ ! -w /run ] || directory=/run
  note=$directory/zkops-$1.$(id -u).$(printf %s "$2" | cksum | tr " " -)
}
# Another user can create a file of that name in /tmp.
read_note() { if [ -f "$note" ] && [ ! -h "$note" ] && [ -O "$note" ]; then cat "$note"; fi; }
write_note() { (umask 077; set -C; rm -f "$note.new"; cat >"$note.new") && mv -f "$note.new" "$note"; }

property() { systemctl show -p "$1" -- "$2" | sed "s/^[^=]*=//"; }
is_up() { case $(property ActiveState "$1") in active | activating | reloading) ;; *) false ;; esac; }
# A unit whose start waits for other units is still inactive.
progress_of() { case $(property Job "$1") in "" | 0) property ActiveState "$1" ;; *) echo activating ;; esac; }

# Prints the units that run, and that systemd stops together with the unit $1.
running_dependents() {
  queue=$1 seen=" $1 "
  while set -- $queue; [ $# != 0 ]; do
    queue=""
    for dependent in $(property RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo "$1"); do
      case $seen in *" $dependent "*) continue ;; esac
      seen="$seen$dependent " queue="$queue $dependent"
      if is_up "$dependent"; then printf "%s\n" "$dependent"; fi
    done
    shift
    queue="$* $queue"
  done
}
# Adds those that an interrupted change has stopped.
dependents() {
  find_note units "$1"
  { running_dependents "$1"; read_note; } | sort -u
}

describe_unit() {
  section unit
  systemctl show -p Id,LoadState,ActiveState,SubState,Result,NRestarts,InvocationID,InactiveExitTimestampMonotonic \
    -p RefuseManualStart,RefuseManualStop -- "$1"
}
# Prints what the next start of the unit $1 would not find. $2 is its program.
missing_parts() {
  [ -z "$(property RootDirectory,RootImage "$1" | tr -d "\n")" ] || return 0
  case $2 in /*) [ -e "$2" ] || [ "$(id -u)" != 0 ] || printf "%s\n" "the program $2" ;; esac
  [ "$(id -u)" = 0 ] && [ "$(property DynamicUser "$1")" != yes ] || return 0
  property EnvironmentFiles "$1" | sed -n "s/ (ignore_errors=no)\$//p" | while IFS= read -r file; do
    case $file in *[*?[]*) ;; *) [ -e "$file" ] || printf "%s\n" "the environment file $file" ;; esac
  done
  user=$(property User "$1") group=$(property Group "$1")
  case $user in *[!0-9]*) id "$user" >/dev/null || printf "%s\n" "the user $user" ;; esac
  case $group in *[!0-9]*) getent group "$group" >/dev/null || printf "%s\n" "the group $group" ;; esac
}
unit_report() {
  section report
  systemctl status --no-pager --full -n 0 -- "$1" | sed -n "s/^ *\(Active: \)/\1/p; s/^ *\(Process: .*code=[ek].*status=[1-9]\)/\1/p"
  section journal
  journalctl --no-pager -q -o cat -n 12 -u "$1"
}

# Removes the pid file $1 if it still names the process $2, which a launcher would take for the server.
remove_pid_file() { [ "$(tr -cd 0-9 <"$1")" != "$2" ] || remove_file "$1"; }

# Standard input has the variables, each followed by a null byte, so that no value is an argument.
read_variables='while IFS= read -r -d "" variable; do export -- "$variable" 2>/dev/null; done; exec </dev/null'
read_launcher_files='for file in "$1/zookeeper-env.sh" "$1/java.env"; do [ ! -f "$file" ] || . "$file" >/dev/null; done'

# Describes how the process $1 was started. Of the directories that zkServer.sh puts on the class path, only one has settings.
describe_launch() {
  ids() { sed -n "s/^$1:[[:space:]]*//p" "/proc/$2/status" | tr -s " \t" , | sed "s/,\$//"; }
  # Any program can have the arguments of a server, including one that is set-user-ID.
  case $(readlink "/proc/$1/exe") in */java | */"java (deleted)") ;; *) return 0 ;; esac
  uid=$(ids Uid "$1" | cut -d , -f 1) gid=$(ids Gid "$1" | cut -d , -f 1) groups=$(ids Groups "$1")
  confdir=$(tr "\0" "\n" <"/proc/$1/cmdline" | sed -n "/^-cp\$/{n;p;q;}" | tr : "\n" | grep -v -e "[.]jar\$" -e "/classes\$" -e "[*]\$" | head -n 1)
  section account "$uid $gid $groups"
  section confdir "$confdir"
  section environment; try cat "/proc/$1/environ"
  section limits; grep -h -e ^Umask: -e "^Max open files" "/proc/$1/status" "/proc/$1/limits"
  section exported
  cd "/proc/$1/cwd" && as_account "$uid $gid $groups" env -i PATH="$PATH" bash -c "set -a; $read_launcher_files; env -0" - "$confdir" </dev/null
}
# Describes a login of the uid $1.
describe_login() {
  entry=$(getent passwd "$1") || return 0
  name=${entry%%:*} home=$(printf "%s\n" "$entry" | cut -d : -f 6)
  gid=$(id -g "$name") groups=$(id -G "$name" | tr " " ,)
  section account "$1 $gid $groups"
  section environment
  as_account "$1 $gid $groups" env -i HOME="$home" USER="$name" LOGNAME="$name" PATH="$PATH" bash -c \
    'cd 2>/dev/null || cd /; set -a; [ ! -r /etc/environment ] || . /etc/environment; set +a; exec bash -l -c "env -0 >&4" 4>&1 >/dev/null' </dev/null
}

# try_launcher UID GID GROUPS DIRECTORY CONFDIR LAUNCHER: prints what a start would lack.
try_launcher() {
  as_account "$1 $2 $3" env -i bash -c "$read_variables"'
    cd "$3" || echo "cannot enter $3"
    [ -x "$2" ] || echo "cannot run $2"
    '"$read_launcher_files"'
    [ -x "$JAVA_HOME/bin/java" ] || type -P java >/dev/null || echo "finds no Java"
    echo done' - "$5" "$6" "$4"
}
# launch UID GID GROUPS DIRECTORY UMASK OPENFILES COMMAND... keeps its output beside the note, because a pipe would stay open.
launch() {
  uid=$1 gid=$2 groups=$3
  # shellcheck disable=SC3045 # Every shell on Linux has these options.
  [ -z "$6" ] || ulimit -n "$6" || ulimit -S -n "$(ulimit -H -n)"
  umask "$5"
  directory=$4
  shift 6
  # The end of a login or of a job can kill every process in its control group.
  scope=setsid
  if [ "$(id -u)" = 0 ] && systemd-run --scope --quiet true </dev/null 2>/dev/null; then scope="systemd-run --scope --quiet setsid"; fi
  output=$(mktemp "${note%/*}/zkops-output.XXXXXX") || return
  as_account "$uid $gid $groups" env -i "$(command -v bash)" -c "$read_variables"'; cd "$0" && exec "$@"' "$directory" "$@" >"$output" 2>&1
  status=$?
  cat "$output" >&2
  rm "$output"
  return $status
}
# A suspended process handles the signal only once it continues.
terminate() {
  kill -TERM "$1" && kill -CONT "$1" || [ ! -e "/proc/$1" ] || return 1
  while grep -q "^State:[[:space:]]*[^ZX[:space:]]" "/proc/$1/status" 2>/dev/null; do sleep 0.1; done
}
