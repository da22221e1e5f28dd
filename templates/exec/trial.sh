#!/bin/bash
# Runs a server's start beside the live server, in a copy-on-write view of the host that has no network and sees no other
# process. It needs root. src/hosts/trial/ writes the input and reads the output.
#
# Standard input has pairs of a key and a value, each followed by a null byte. The server's user may have written the
# variables and the files that they name, so root only passes them on, and writes only through a chroot into the view.
# The output is the verdict, a line "ADDRESSES THAT IT LISTENS ON | MOUNTS THAT THE VIEW LACKS", and then what it has written.
# shellcheck disable=SC2016,SC2086 # The quoted programs are for inner shells, and lists of addresses are split into words.

# trial UNIT NAME... Each NAME resolves in the view as it does outside.
trial() {
  local name holder=$$
  UNIT=$1
  shift
  ADDRESSES=$(ip -o address show | awk '$2 != "lo" { sub(/\/.*/, "", $4); print $4 }')
  HOSTS=$(for name in "$(uname -n)" "$@"; do timeout 5 getent ahosts "$name" | awk -v name="$name" '/STREAM/ { print $1, name }'; done)
  export UNIT ADDRESSES HOSTS
  [[ ! $UNIT ]] || { load_environment_of "$UNIT"; restrict_like "$UNIT"; }
  # The time limit also ends a trial whose caller has died.
  timeout -s KILL 40 nsenter -t "$holder" -m unshare -m -n -p -i -u -f --kill-child bash -c "$(declare -f); run_in_view"
}

conclude() { printf "%s\n" "$1" "|" "$2"; exit; }

# systemd prepares a command with these options, but cannot enter its directory (status 200), so nothing is executed.
can_prepare() {
  systemd-run -q --collect --wait -p WorkingDirectory=/dev/null -p SuccessExitStatus=200 -p LogLevelMax=emerg "$@" true </dev/null
}

is_ascii() { (($(tr -d '\001-\177' <"$1" | wc -c) == 0)); }

# systemd reads the environment files of the unit $1 outside the view, and rejects one that is not valid text.
load_environment_of() {
  local line file
  while IFS= read -r line; do
    file=${line% (ignore_errors=*}
    if [[ ! -f $file ]] || is_ascii "$file" || can_prepare -p "EnvironmentFile=$file"; then continue; fi
    # An older systemd may reject the other options.
    can_prepare || return 0
    [[ $line != *"=no)" ]] || conclude failed "error: systemd cannot load the environment file $file"
    conclude unknown "systemd cannot load the environment file $file, and would ignore it"
  done < <(systemctl show --value -p EnvironmentFiles -- "$1")
}

# Sets "holder" to a process that has the restrictions on paths of the unit $1. It gets nothing else from that unit.
restrict_like() {
  local key value properties=() name=zkops-trial-$$
  local -A roots=([State]=/var/lib [Logs]=/var/log [Cache]=/var/cache [Runtime]=/run)
  while IFS="=" read -r key value; do
    case $key:$value in *: | *:no) ;; *) properties+=(-p "$key=$value") ;; esac
  done < <(systemctl show -p ProtectSystem,ProtectHome,ReadWritePaths,ReadOnlyPaths,InaccessiblePaths,NoExecPaths,ExecPaths -- "$1")
  [[ ${#properties[@]} != 0 ]] || return 0
  for key in "${!roots[@]}"; do
    for value in $(systemctl show --value -p "${key}Directory" -- "$1"); do properties+=(-p "ReadWritePaths=-${roots[$key]}/${value%%:*}"); done
  done
  if ! systemd-run -q --collect --unit "$name" -p Type=exec "${properties[@]}" sleep 5 </dev/null; then
    systemd-run -q --collect -p Type=exec -p ProtectSystem=yes true </dev/null || conclude unknown "systemd cannot restrict a trial"
    conclude failed "error: systemd cannot apply the restrictions on paths of $1, because one of those paths is missing"
  fi
  holder=$(systemctl show --value -p MainPID "$name")
}

read_plan() {
  local key value
  declare -gA plan files
  variables=() commands=() hidden=() emptied=() removed=() created=()
  while IFS= read -r -d "" key && IFS= read -r -d "" value; do
    case $key in
      variable) variables+=("$value") ;;
      word) commands+=("$value") ;;
      hide) hidden+=("$value") ;;
      empty) emptied+=("$value") ;;
      remove) removed+=("$value") ;;
      create) created+=("$value") ;;
      /*) files[$key]=$value ;;
      *) plan[$key]=$value ;;
    esac
  done
}

# Gives each mount an overlay in memory. Sockets do not work through one. A boot empties /run, and /tmp if that is in memory.
# The name "zkops" keeps the trial's Java from counting as a server: see list_servers in processes.sh.
mount_view() {
  local mounts target type options layer count=0
  mounts=$(findmnt -rn -o TARGET,FSTYPE,VFS-OPTIONS | awk '$1 !~ /^\/(dev|proc|sys)(\/|$)/ { top[$1] = $0 } END { for (at in top) print top[at] }' | sort)
  while read -r target type options; do
    printf -v target %b "$target"
    layer=$scratch/$((count += 1))
    case $type in autofs | nsfs | rpc_pipefs | squashfs | fuse.*) continue ;; esac
    [[ ! $target =~ /(containers|containerd|docker|kubelet|credentials)/ && -e $view$target ]] || continue
    if [[ ${plan[boot]} && $type == tmpfs && $target =~ ^/(run|tmp)$ ]]; then
      mount -t tmpfs -o "size=16m,mode=$(stat -c %a "$target")" zkops "$view$target"
    elif [[ -f $target ]]; then
      cp -p "$target" "$layer" && mount --bind "$layer" "$view$target"
    else
      mkdir "$layer" "$layer.work" "$layer.lower" && chown --reference="$target" "$layer" && chmod --reference="$target" "$layer" &&
        mount --bind "$target" "$layer.lower" &&
        mount -t overlay -o "nodev,lowerdir=$layer.lower,upperdir=$layer,workdir=$layer.work" zkops "$view$target" && umount "$layer.lower"
    fi || { [[ $target != / ]] && unviewed+=("$target") && continue; return 1; }
    [[ $options != ro* ]] || read_only+=("$target")
    [[ $options != *noexec* ]] || mount -o remount,bind,noexec,nodev "$view$target"
  done <<<"$mounts"
}

in_view() { chroot "$view" "$@"; }

# Replaces the file $1 with standard input. It is removed first, so that no link is followed.
replace() { in_view sh -c 'mkdir -p "${1%/*}/" && rm -f "$1" && cat >"$1"' - "$1"; }

prepare_view() {
  local path
  umask 022
  mount -t tmpfs -o size=16m,mode=755 zkops "$view/dev" && cp -a /dev/{null,zero,random,urandom} "$view/dev/" &&
    mkdir -m 1777 "$view/dev/shm" && ln -s /proc/self/fd "$view/dev/fd" && ln -s fd/1 "$view/dev/stdout" && ln -s fd/2 "$view/dev/stderr" || return
  # The hosts file answers in place of DNS, and the account may come from a directory service.
  printf "\n%s\n" "$HOSTS" | in_view tee -a /etc/hosts >/dev/null
  in_view getent passwd "$uid" >/dev/null || getent passwd "$uid" | in_view tee -a /etc/passwd >/dev/null
  [[ ! ${plan[boot]} ]] || in_view sh -c 'mount -t proc proc /proc; systemd-tmpfiles --create --boot --prefix=/run --prefix=/tmp; umount /proc'
  [[ ! ${plan[private-tmp]} ]] || for path in /tmp /var/tmp; do in_view mount -t tmpfs -o size=16m zkops $path; done
  for path in "${created[@]}"; do in_view install -d -o "$uid" -- "$path"; done
  for path in "${removed[@]}"; do in_view rm -f -- "$path"; done
  for path in "${!files[@]}"; do printf %s "${files[$path]}" | replace "$path" || return; done
  for path in "${read_only[@]}"; do mount -o remount,bind,ro,nodev "$view$path"; done
  for path in "${hidden[@]}"; do
    in_view sh -c '[ -d "$1" ] || exit 0; [ -w "$1" ] && mode=rw || mode=ro; mount -t tmpfs -o "$mode,size=32m,uid=$2" zkops "$1"' - "$path" "$uid" || return
  done
  mount --rbind /sys "$view/sys" && findmnt -rn -R -o TARGET "$view/sys" | while read -r path; do mount -o remount,bind,ro "$path"; done
  # A pid file names the live server, whose number must stay unused.
  mount -t proc proc "$view/proc" && { echo "${plan[pid]}" >"$view/proc/sys/kernel/ns_last_pid"; mount -o remount,bind,ro "$view/proc"; }
}

# Runs a command in the view as the server's user. That user keeps only the capabilities that a launcher needs.
as_server() {
  local groups=${plan[account]#* } capabilities=-all,+chown,+dac_override,+fowner,+setuid,+setgid,+net_bind_service
  printf "%s\0" "${variables[@]}" | env -i PATH="$PATH" chroot "$view" setpriv --no-new-privs --bounding-set $capabilities \
    --reuid "$uid" --regid "${groups%% *}" --groups "${groups// /,}" env -i "$BASH" -c '
      while IFS= read -r -d "" variable; do export -- "$variable" 2>/dev/null; done
      cd "$0" && exec "$@" </dev/null' "${plan[directory]}" "$@" 3>&-
}

# Each command is the number of its words, and then those. The last one starts the server.
run_commands() {
  set -- "${commands[@]}"
  while (($# > $1 + 1)); do
    as_server "${@:2:$1}" || return
    shift $(($1 + 1))
  done
  as_server "${@:2}"
}

listening() { ss -Hltn | awk '{ printf "%s ", $4 }'; }
has_java() { grep -qs "^[0-9]* (java) [^Z]" "$view"/proc/[0-9]*/stat; }
has_lost_main_thread() {
  grep -rqsE --include="*.out" --include="*.log" --include=output '^Exception in thread "main"|Thread\[(#[0-9]+,)?main,.* died' \
    "$scratch"/[0-9]* "$scratch/output"
}

# A standalone server opens its client port before it loads its data, so it is asked. $1 is the address on which it listens.
serves() {
  local host=${1%:*}
  host=${host//[][]/}
  [[ $host != "*" ]] || host=127.0.0.1
  [[ ! ${plan[asks]} ]] || timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && echo srvr >&3 && grep -aq ^Mode: <&3' "$host" "${1##*:}"
}

# Prints the verdict. A start has passed if its last port has been open for a while, and its command has not failed.
await_start() {
  local status="" open=0 idle=0
  while ((SECONDS < 30)); do
    sleep 0.1
    [[ $status ]] || read -r status <"$scratch/status"
    # Only systemd ends a server whose launcher has failed.
    [[ ${status:-0} == 0 || ! $UNIT ]] || { echo "failed with the exit code $status"; return; }
    [[ ${plan[forks]} || ! $status ]] || { echo "failed by ending"; return; }
    if [[ $(listening) =~ ([^ ]*:${plan[port]})\  ]] && serves "${BASH_REMATCH[1]}"; then
      # A launcher that forks can still fail.
      ((++open < 3)) || [[ ${plan[forks]} && ! $status ]] || { echo started; return; }
    elif has_lost_main_thread; then
      echo "failed with an exception"
      return
    elif [[ $status ]] && ! has_java && ((++idle > 5)); then
      echo "failed as Java has exited"
      return
    fi
  done
  echo unfinished
}

# This is process 1 of the namespaces, which end with it. It stays outside the view.
run_in_view() {
  scratch=/dev/shm view=/dev/shm/view unviewed=() read_only=()
  read_plan
  uid=${plan[account]%% *}
  echo 1000 >/proc/self/oom_score_adj
  ip link set lo up && for address in $ADDRESSES; do ip address add "$address" dev lo; done
  mount -t tmpfs -o size=96m,mode=700 zkops "$scratch" || conclude unknown "its host allows no mounts"
  mkdir "$view"
  { mount_view && prepare_view; } &>"$scratch/errors" || conclude unknown "no view of its host can be built: $(head -n 1 "$scratch/errors")"
  # An overlay would copy the whole of a log that is appended to.
  as_server sh -c 'for file do [ ! -f "$file" ] || true >"$file"; done' - "${emptied[@]}" >/dev/null 2>&1
  : >"$scratch/status"
  { run_commands; echo $? >"$scratch/status"; } >>"$scratch/output" 2>&1 &
  await_start
  echo "$(listening)| ${unviewed[*]}"
  kill -KILL -1
  find "$scratch"/[0-9]* -type f -user "$uid" \( -name "*.out" -o -name "*.log" \) -exec tail -q -c 200000 {} +
  tail -c 200000 "$scratch/output"
}
