#!/bin/bash
# A STAND-IN for Kafka's script of this name, with the same variables in the same order.
base_dir=$(dirname "$0")/..
for file in "$base_dir"/libs/*; do CLASSPATH=${CLASSPATH:+$CLASSPATH:}$file; done
logs=${LOG_DIR:-$base_dir/logs} is_daemon=false
if [ "$1" = -daemon ]; then
  is_daemon=true
  shift
fi
# shellcheck disable=SC2086 # Each variable holds several flags.
set -- "${JAVA_HOME:+$JAVA_HOME/bin/}java" $KAFKA_HEAP_OPTS ${KAFKA_JVM_PERFORMANCE_OPTS:--server -XX:+UseG1GC} $KAFKA_JMX_OPTS \
  "-Dkafka.logs.dir=$logs" $KAFKA_LOG4J_OPTS -cp "$CLASSPATH" $KAFKA_OPTS "$@"
$is_daemon || exec "$@"
nohup "$@" >"$logs/zookeeper.out" 2>&1 </dev/null &
