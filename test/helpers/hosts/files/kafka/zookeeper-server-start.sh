#!/bin/bash
# A STAND-IN for Kafka's script of this name, with the same variables and defaults.
base_dir=$(dirname "$0")
export KAFKA_LOG4J_OPTS=${KAFKA_LOG4J_OPTS:-"-Dlog4j.configuration=file:$base_dir/../config/log4j.properties"}
export KAFKA_HEAP_OPTS=${KAFKA_HEAP_OPTS:-'-Xmx512M -Xms512M'}
if [ "$1" = -daemon ]; then
  EXTRA_ARGS="-daemon $EXTRA_ARGS"
  shift
fi
# shellcheck disable=SC2086 # The variable holds several flags.
exec "$base_dir"/kafka-run-class.sh $EXTRA_ARGS org.apache.zookeeper.server.quorum.QuorumPeerMain "$@"
