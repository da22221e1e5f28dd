#!/bin/bash
# A STAND-IN for Kafka's script of this name, with the same variables in the same order.
base_dir=$(dirname "$0")/..
for file in "$base_dir"/libs/*; do CLASSPATH=${CLASSPATH:+$CLASSPATH:}$file; done
# shellcheck disable=SC2086 # Each variable holds several flags.
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" $KAFKA_HEAP_OPTS ${KAFKA_JVM_PERFORMANCE_OPTS:--server -XX:+UseG1GC} $KAFKA_JMX_OPTS \
  "-Dkafka.logs.dir=${LOG_DIR:-$base_dir/logs}" $KAFKA_LOG4J_OPTS -cp "$CLASSPATH" $KAFKA_OPTS "$@"
