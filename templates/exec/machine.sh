#!/bin/sh
# Describes the cores of a host, its Java, and the disks of some directories: machine.sh PID DIRECTORY...
# PID is the server's, or empty. The script only reads, and src/hosts/machine.ts describes its output.
process=/proc/${1:-self}
shift

section cores "$(nproc || grep -c ^processor /proc/cpuinfo)"
group=/sys/fs/cgroup$(sed -n "s/^0:://p" "$process/cgroup")
while [ "$group" != /sys/fs ]; do
  [ ! -r "$group/cpu.max" ] || cat "$group/cpu.max"
  group=${group%/*}
done
cat /sys/fs/cgroup/cpu/cpu.cfs_quota_us /sys/fs/cgroup/cpu/cpu.cfs_period_us | tr "\n" " "

java=$(readlink -f "$(command -v "${JAVA_HOME:+$JAVA_HOME/bin/}java")")
section java; grep -h ^JAVA_VERSION= "${java%/*}/../release" "${java%/*}/../../release"

# Prints the disks below the sysfs directory of a disk, a partition, a logical volume or an array.
disks_of() (
  disk=$(readlink -f "$1")
  [ -d "$disk" ] || exit 0
  [ ! -e "$disk/partition" ] || disk=${disk%/*}
  set -- "$disk"/slaves/*
  [ -e "$1" ] || echo "$disk $(cat "$disk/queue/rotational") $(cat "$disk/device/vendor" "$disk/device/model" | tr "\n" " ")"
  for slave do [ ! -e "$slave" ] || disks_of "$slave"; done
)
for directory do
  until [ -d "$directory/" ]; do directory=${directory%/*}; done
  device=$(stat -c %d "$directory/")
  section directory "$device" "$(stat -f -c "%b %S %T" "$directory/")"
  disks_of "/sys/dev/block/$((device >> 8 & 4095)):$((device & 255 | device >> 12 & 1048320))"
done
exit 0
