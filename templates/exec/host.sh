#!/bin/sh
# The functions of survey.sh for a host. container.sh has shorter ones, because its script must fit into a URL.
# shellcheck disable=SC2154 # The other scripts set the variables.

# Prints the owner, path and target of a link on the way to $1 that leads out of its owner's files, unless that is root.
# $2 counts the links that have been followed.
stray_link() (
  entry=$1
  while [ "${2:-0}" -lt 8 ] && case $entry in /?*) ;; *) false ;; esac; do
    if [ -h "$entry" ]; then
      owner=$(stat -c %u "$entry") target=$(readlink -f "$entry") text=$(readlink "$entry")
      if [ "$owner" != 0 ] && ! stat -c %u "$target" "${target%/*}/" | grep -qx "$owner"; then
        printf "%s\n" "$owner" "$entry" "$target"
        exit 0
      fi
      case $text in /*) ;; *) text=${entry%/*}/$text ;; esac
      ! stray_link "$text" $((${2:-0} + 1)) || exit 0
    fi
    entry=${entry%/*}
  done
  exit 1
)

# Prints the memory limits of the control group of the process $1 and of its ancestors, in bytes.
# If exec enters a container, its own group is the root of the mount. A group that is not visible counts only if it is this script's.
memory_limits() {
  while IFS= read -r line; do
    case $line in
      */..*) continue ;;
      0::*) group=/sys/fs/cgroup${line#0::} ;;
      *:memory:*) group=/sys/fs/cgroup/memory${line#*:memory:} ;;
      *) continue ;;
    esac
    [ -d "$group" ] || grep -qxF "$line" /proc/self/cgroup || continue
    while [ "$group" != /sys/fs ]; do
      for file in "$group/memory.max" "$group/memory.limit_in_bytes"; do [ ! -r "$file" ] || { read -r limit <"$file" && echo "$limit"; }; done
      group=${group%/*}
    done
  done <"$1/cgroup"
}

# Whether the mount on $1, of the directory $2 of the device $3, repeats a directory that an earlier mount shows elsewhere.
is_bind_mount() {
  findmnt -rn -o TARGET,FSROOT,MAJ:MIN | while read -r target top number && [ "$target" != "$1" ]; do
    [ "$number" = "$3" ] || continue
    case $2/ in "${top%/}"/*) [ "${target%/}${2#"${top%/}"}" = "$1" ] || echo found ;; esac
  done | grep -q found
}

# Prints the mount point of $1 if that is a disk or a bind mount which neither fstab nor a mount unit names. Its source must
# be visible, because a container's host provides its mounts. Other file systems, such as ZFS, have their own ways to be mounted.
manual_mount() {
  has_systemd || return 0
  findmnt -rn -o TARGET,SOURCE,FSTYPE,FSROOT,MAJ:MIN -T "$1" | {
    read -r point device type root disk
    case $point in *\\* | /) return ;; esac
    case $type in ext[34] | xfs) [ -b "$device" ] ;; *) false ;; esac || is_bind_mount "$point" "$root" "$disk" || return
    ! findmnt --fstab -n "$point" >/dev/null || return
    [ "$(limited systemctl show -p FragmentPath -- "$point")" != FragmentPath= ] || printf "%s\n" "$point"
  }
}

# For the directory $1 with data, names the mount that a boot would omit. Without data, names the missing mount above it.
describe_unmounted() {
  for entry in "$1"/version-2/snapshot.* "$1"/version-2/log.*; do
    [ ! -e "$entry" ] || { section manual-mount "$(manual_mount "$1")"; return; }
  done
  section unmounted "$(unmounted_above "$1")"
}

# Names the file to which "zkServer.sh start" redirects the output, as the server's user. $1 lists the open files of the
# process. After a rotation, the open file has a suffix.
describe_output() {
  output=$(printf "%s\n" "$1" | sed -n 's|^1 \(/.*/zookeeper-[^/]*-server-[^/]*[.]out\)[^/]*$|\1|p')
  [ -z "$output" ] || { section output "$output"; opens "$output"; }
}

# Prints those of the units in $1 that systemd cannot load. It adds slices and targets by itself, and those need no query.
missing_units() (
  set -f
  for unit in $1; do
    case $unit in *.slice | sysinit.target | basic.target | network.target | -.mount) continue ;; esac
    # systemctl quotes a name with other characters.
    case $unit in *[!A-Za-z0-9:_.@-]*) continue ;; esac
    case $(limited systemctl show -p LoadState -- "$unit") in *=not-found | *=masked) printf "%s\n" "$unit" ;; esac
  done
)

# The arguments are the servers. Sets "started" to the configuration of "process", because "config" may be a copy.
describe_own_services() {
  started=$config
  for server do [ "${server%% *}" != "$process" ] || started=${server#* }; done
  select_services "$started" "$process"
  describe_services
  for server do describe_lost_config "${server%% *}" "${server#* }"; done
}

# Names the configuration $2 if it is gone, and the process $1 is the member. Without that file, only the port shows it.
describe_lost_config() (
  [ ! -e "$2" ] && absence "$2" && [ "$status" = missing ] && shares_root "$1" || exit 0
  sockets=$(listeners)
  [ "$1" = "$process" ] || { [ -z "$process" ] && [ -n "$sockets" ] && serves "$1" "$2"; } || exit 0
  section lost-config "$2"
)

# Describes what the next start of "process" needs besides its configuration and its data.
describe_launch() {
  describe_output "$written"
  # shellcheck disable=SC2012 # Only ls shows the targets of all descriptors at once.
  { section jars; ls -l "$process/fd" | sed -n "s|.*/\([^/]*[.]jar\).*|\1|p"; }
  # systemd keeps a service running after its unit has been deleted or masked.
  containing_unit "$process"
  case " $service_names " in *" $containing "*) ;; *)
    case $containing in *zookeeper* | *zk*) section lost-unit "$(missing_units "$containing")" ;; esac ;;
  esac
  for service in $service_names; do
    look_up "$service" server
    [ "/proc/$fact_value" = "$process" ] || continue
    look_up "$service" Requires
    section missing-units; missing_units "$fact_value"
  done
  describe_inputs
}
