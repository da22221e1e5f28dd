#!/bin/bash
# Like the entry point of the official image, it writes zoo.cfg from the environment only in a new container.
set -e
conf=${ZOO_CONF_DIR:-/conf} data=${ZOO_DATA_DIR:-/data} logs=${ZOO_DATA_LOG_DIR:-/datalog}
if [ "$(id -u)" = 0 ]; then
  chown -R zookeeper "$data" "$logs" /logs
  exec setpriv --reuid zookeeper --regid zookeeper --clear-groups "$0" "$@"
fi
# shellcheck disable=SC2086 # These variables are lists of words.
[ -f "$conf/zoo.cfg" ] || printf '%s\n' "dataDir=$data" "dataLogDir=$logs" "tickTime=${ZOO_TICK_TIME:-2000}" \
  "initLimit=${ZOO_INIT_LIMIT:-5}" "syncLimit=${ZOO_SYNC_LIMIT:-2}" "maxClientCnxns=${ZOO_MAX_CLIENT_CNXNS:-60}" \
  ${ZOO_STANDALONE_ENABLED:+standaloneEnabled=$ZOO_STANDALONE_ENABLED} \
  ${ZOO_SERVERS:-server.1=localhost:2888:3888;2181} $ZOO_CFG_EXTRA >"$conf/zoo.cfg"
[ -f "$data/myid" ] || echo "${ZOO_MY_ID:-1}" >"$data/myid"
exec "$@"
