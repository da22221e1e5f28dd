#!/bin/sh
# Precedes survey.sh in a container, whose environment also describes a server that does not run.
# src/ensemble/survey/container.ts sets "container_args" to the arguments of a stopped container.
section inherited; printf "%s\n" "${SERVER_JVMFLAGS:-} ${JVMFLAGS:-} ${KAFKA_OPTS:-} ${container_args:-}"

# A held pod has not run the entry point that writes zoo.cfg. These are the directories of the common images.
section image
layout() { { [ -f "$1/myid" ] || [ -d "$1/version-2" ]; } && printf "%s\n" "$1" && { [ ! -d "$2/version-2" ] || printf "%s\n" "$2"; }; }
layout "${ZOO_DATA_DIR:-/bitnami/zookeeper/data}" "${ZOO_DATA_LOG_DIR:-}" || layout /var/lib/zookeeper/data /var/lib/zookeeper/log
