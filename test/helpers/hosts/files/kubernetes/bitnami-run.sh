#!/bin/bash
# Like the scripts of Bitnami's image, it writes zoo.cfg from the environment at every start.
set -eu
home=/opt/bitnami/zookeeper data=/bitnami/zookeeper/data
read -ra servers <<<"$ZOO_SERVERS"
mkdir -p $data
[ -f $data/myid ] || echo "$ZOO_SERVER_ID" >$data/myid
{
  printf '%s\n' "tickTime=${ZOO_TICK_TIME:-2000}" initLimit=10 syncLimit=5 dataDir=$data clientPort=2181 \
    "maxClientCnxns=${ZOO_MAX_CLIENT_CNXNS:-60}" autopurge.snapRetainCount=3 autopurge.purgeInterval=0 \
    "preAllocSize=${ZOO_PRE_ALLOC_SIZE:-65536}" "snapCount=${ZOO_SNAPCOUNT:-100000}" maxCnxns=0 reconfigEnabled=false \
    quorumListenOnAllIPs=false '4lw.commands.whitelist=srvr, mntr, ruok' maxSessionTimeout=40000 admin.serverPort=8080 \
    admin.enableServer=false
  if [ "${ZOO_ENABLE_PROMETHEUS_METRICS:-no}" = yes ]; then
    echo metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    echo "metricsProvider.httpPort=$ZOO_PROMETHEUS_METRICS_PORT_NUMBER"
    export CLASSPATH='/opt/prometheus/*'
  fi
  if [ ${#servers[@]} -gt 1 ]; then
    for server in "${servers[@]}"; do echo "server.${server##*::}=${server%::*};2181"; done
  fi
} >$home/conf/zoo.cfg
echo "zookeeper $(date +%T.%2N) INFO  ==> ** Starting ZooKeeper **"
export ZOO_LOG_DIR=$home/logs JVMFLAGS='-Xmx1024m -Xms1024m -Dzookeeper.electionPortBindRetry=0'
exec $home/bin/zkServer.sh start-foreground
