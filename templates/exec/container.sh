#!/bin/sh
# Takes the place of installation.sh in a container, whose environment also describes a server that does not run.
# src/hosts/survey/container-prelude.ts sets "container_args" and "container_user" for a stopped container.
# shellcheck disable=SC2034,SC2154 # The other scripts use and set the variables.
find_services() { servers=$(list_servers); }
for name in service_configs service_files describe_own_services describe_start may_be_one shares_base describe_unmounted describe_launch; do eval "$name() { :; }"; done

# These take the place of host.sh. Only the link itself is examined, and only the limit of this script's own control group.
stray_link() { case $(stat -c %u "$1") in 0 | "$(stat -L -c %u "$1")") ;; *) stat -c "%u$newline%n" "$1"; readlink -f "$1" ;; esac; }
memory_limits() {
  [ "$(cat "$1/cgroup")" != "$(cat /proc/self/cgroup)" ] ||
    cat "/sys/fs/cgroup$(sed -n "s/^0:://p" "$1/cgroup")/memory.max" /sys/fs/cgroup/memory/memory.limit_in_bytes
}

# A container without Java is a sidecar, whose user says nothing about the server.
! command -v java >/dev/null || section container "$(id "$container_user" || id)"
section inherited; printf "%s\n" "$SERVER_JVMFLAGS $JVMFLAGS $KAFKA_OPTS $container_args"

# A held pod has not run the entry point that writes zoo.cfg. These are the directories of the common images.
section image
layout() { { [ -f "$1/myid" ] || [ -d "$1/version-2" ]; } && printf "%s\n" "$1" && { [ ! -d "$2/version-2" ] || printf "%s\n" "$2"; }; }
layout "${ZOO_DATA_DIR:-/bitnami/zookeeper/data}" "$ZOO_DATA_LOG_DIR" || layout /var/lib/zookeeper/data /var/lib/zookeeper/log
