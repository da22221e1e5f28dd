/*
 * ZooKeeper as others deploy it. The servers, zkServer.sh and Debian's package are real. The images are STAND-INS with the
 * user, paths, programs and settings of their sources, and the launchers of Kafka and Pulsar are reduced to their java
 * command. Where the source logs with log4j 2, or with log4j on a release that has logback, logback prints the same layout.
 */
import { CLIENT_STORES, JAAS_FILE, REQUIRED_SASL, SECURE_PORT } from '../client-tls.ts'
import type { Deployment, Settings, Tools } from './model.ts'

const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
const PROMETHEUS = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
export const LIMITS: Settings = { tickTime: 2000, initLimit: 10, syncLimit: 5 }
export const APACHE_PATTERN = '%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n'
export const KAFKA_PATTERN = '[%d] %p %m (%c)%n'

const UBI = ['bash', 'coreutils', 'grep', 'sed', 'mawk']
const debian = (...packages: readonly string[]): Tools => ({
  sh: 'dash',
  packages: [...UBI, 'diffutils', 'findutils', 'gzip', 'hostname', 'tar', 'util-linux', ...packages],
})

const SSH = { host: (id: number) => `zk${id}`, ports: '2888:3888', clientPort: 2181, isRewritten: false } as const
const KUBECTL = { exec: 'kubectl exec -i {pod} -- sh -c', restart: 'kubectl delete pod {pod}' } as const
const docker = (name: string) => ({ exec: `docker exec -i ${name} sh -c`, restart: `docker restart ${name}` })
const pods =
  (name: string, domain: string) =>
  (id: number): string =>
    `${name}-${id - 1}.${domain}`

export const DEPLOYMENTS = {
  tarball: {
    source: 'apache/zookeeper: conf/zoo_sample.cfg, bin/zkServer.sh; unpacked and started by the login itself',
    ...SSH,
    release: '3.9',
    user: { name: 'admin', uid: 61001, gid: 61001 },
    home: '/home/admin/apache-zookeeper-bin',
    workingDirectory: '/home/admin/apache-zookeeper-bin',
    config: '/home/admin/apache-zookeeper-bin/conf/zoo.cfg',
    settings: { ...LIMITS, dataDir: '/tmp/zookeeper', clientPort: 2181 },
    logging: { file: '/home/admin/apache-zookeeper-bin/conf/logback.xml', level: 'INFO', pattern: APACHE_PATTERN },
    start: 'bin/zkServer.sh start',
    daemonizes: true,
    exec: 'ssh {host}',
    restart: 'apache-zookeeper-bin/bin/zkServer.sh restart',
  },
  debian: {
    source: "Debian's zookeeper and zookeeperd packages, with the data directory that they create",
    ...SSH,
    release: 'debian',
    user: { name: 'zookeeper', uid: 61002, gid: 61002 },
    home: '/usr/share/zookeeper',
    workingDirectory: '/',
    config: '/etc/zookeeper/conf/zoo.cfg',
    settings: { ...LIMITS, dataDir: '/var/lib/zookeeper', clientPort: 2181 },
    start: '/etc/init.d/zookeeper start',
    daemonizes: true,
    exec: 'ssh {host} sudo -n sh -c {command}',
    restart: '/etc/init.d/zookeeper restart',
  },
  secured: {
    source: "apache/zookeeper: bin/zkServer.sh, with the TLS and SASL settings of the Administrator's Guide",
    ...SSH,
    release: '3.9',
    user: { name: 'zookeeper', uid: 61002, gid: 61002 },
    home: '/srv/zookeeper',
    workingDirectory: '/srv/zookeeper',
    config: '/srv/zookeeper/conf/zoo.cfg',
    settings: {
      ...LIMITS,
      dataDir: '/var/lib/zookeeper',
      secureClientPort: SECURE_PORT,
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      'admin.enableServer': false,
      ...CLIENT_STORES,
      ...REQUIRED_SASL,
    },
    clientPort: SECURE_PORT,
    isSecured: true,
    logging: { file: '/srv/zookeeper/conf/logback.xml', level: 'INFO', pattern: APACHE_PATTERN },
    start: `SERVER_JVMFLAGS=-Djava.security.auth.login.config=${JAAS_FILE} exec bin/zkServer.sh start-foreground`,
    exec: 'ssh {host} sudo -n sh -c {command}',
    restart: 'systemctl restart zookeeper',
  },
  kafka: {
    source: 'apache/kafka: config/zookeeper.properties, config/log4j.properties, bin/zookeeper-server-start.sh',
    ...SSH,
    release: '3.6',
    user: { name: 'kafka', uid: 998, gid: 998 },
    home: '/opt/kafka',
    workingDirectory: '/opt/kafka',
    config: '/opt/kafka/config/zookeeper.properties',
    settings: {
      dataDir: '/tmp/zookeeper',
      clientPort: 2181,
      maxClientCnxns: 0,
      'admin.enableServer': false,
      initLimit: 10,
      syncLimit: 5,
    },
    logging: {
      file: '/opt/kafka/config/log4j.properties',
      level: 'INFO',
      pattern: KAFKA_PATTERN,
      output: `\${kafka.logs.dir}/server.log`,
    },
    start: `exec java -Xmx512M -Xms512M -Dkafka.logs.dir=/opt/kafka/bin/../logs -Dlog4j.configuration=file:bin/../config/log4j.properties -cp "$JARS" ${MAIN} config/zookeeper.properties`,
    exec: 'ssh {host} sudo -n sh -c {command}',
    restart: 'systemctl restart zookeeper',
  },
  pulsar: {
    source:
      'apache/pulsar: conf/zookeeper.conf, bin/pulsar, docker/pulsar/Dockerfile, docker/pulsar/scripts/generate-zookeeper-config.sh',
    ...KUBECTL,
    release: '3.9',
    user: { name: 'pulsar', uid: 10000, gid: 0 },
    home: '/pulsar',
    workingDirectory: '/pulsar',
    config: '/pulsar/conf/zookeeper.conf',
    isRewritten: true,
    settings: {
      ...LIMITS,
      dataDir: 'data/zookeeper',
      clientPort: 2181,
      'admin.enableServer': true,
      'admin.serverPort': 9990,
      'autopurge.snapRetainCount': 3,
      'autopurge.purgeInterval': 1,
      forceSync: 'yes',
      'metricsProvider.className': PROMETHEUS,
      'metricsProvider.httpPort': 8000,
      'metricsProvider.exportJvmInfo': true,
    },
    host: pods('pulsar-zookeeper', 'pulsar-zookeeper.default.svc.cluster.local'),
    ports: '2888:3888',
    clientPort: 2181,
    logging: {
      file: '/pulsar/conf/logback.xml',
      level: 'INFO',
      pattern: `%d{"yyyy-MM-dd'T'HH:mm:ss,SSSZ"} [%t] %-5level %logger{36} - %msg%n`,
    },
    start: `exec java '-Dzookeeper.4lw.commands.whitelist=*' -Dzookeeper.snapshot.trust.empty=true -cp "$JARS:/pulsar/conf" -Djute.maxbuffer=10485760 -Djava.net.preferIPv4Stack=true -Dpulsar.log.dir=/pulsar/logs -Dpulsar.log.file=zookeeper.log ${MAIN} /pulsar/conf/zookeeper.conf`,
    container: {
      platform: 'kubectl',
      tools: { sh: 'busybox', packages: ['bash', 'coreutils', 'procps', 'openssl'] },
      env: {
        HOME: '/pulsar/data',
        PULSAR_PID_DIR: '/pulsar/logs',
        ZOOKEEPER_SERVERS: 'pulsar-zookeeper-0,pulsar-zookeeper-1,pulsar-zookeeper-2',
      },
    },
  },
  official: {
    source: '31z4/zookeeper-docker: 3.9.4/Dockerfile, 3.9.4/docker-entrypoint.sh',
    ...docker('zoo{id}'),
    release: '3.9',
    user: { name: 'zookeeper', uid: 1000, gid: 1000 },
    home: '/apache-zookeeper-bin',
    workingDirectory: '/apache-zookeeper-bin',
    config: '/conf/zoo.cfg',
    // The entry point writes the file only in a new container.
    isRewritten: false,
    settings: {
      dataDir: '/data',
      dataLogDir: '/datalog',
      tickTime: 2000,
      initLimit: 5,
      syncLimit: 2,
      'autopurge.snapRetainCount': 3,
      'autopurge.purgeInterval': 0,
      maxClientCnxns: 60,
      standaloneEnabled: true,
      'admin.enableServer': true,
    },
    host: (id) => `zoo${id}`,
    ports: '2888:3888;2181',
    clientPort: 2181,
    logging: { file: '/conf/logback.xml', level: 'INFO', pattern: APACHE_PATTERN },
    start: 'exec bin/zkServer.sh start-foreground',
    container: {
      platform: 'docker',
      tools: debian('procps', 'netcat-openbsd'),
      env: { ZOO_CONF_DIR: '/conf', ZOOCFGDIR: '/conf', ZOO_DATA_DIR: '/data', ZOO_LOG_DIR: '/logs' },
      scripts: ['/docker-entrypoint.sh'],
      entersAsRoot: true,
    },
  },
  bitnami: {
    source:
      'bitnami/containers: bitnami/zookeeper/3.9/debian-12 (Dockerfile, libzookeeper.sh, zookeeper-env.sh); bitnami/charts: bitnami/zookeeper (values.yaml, templates/statefulset.yaml)',
    ...KUBECTL,
    release: '3.9',
    user: { name: null, uid: 1001, gid: 1001 },
    home: '/opt/bitnami/zookeeper',
    workingDirectory: '/',
    config: '/opt/bitnami/zookeeper/conf/zoo.cfg',
    isRewritten: true,
    settings: {
      ...LIMITS,
      dataDir: '/bitnami/zookeeper/data',
      clientPort: 2181,
      maxClientCnxns: 60,
      'autopurge.snapRetainCount': 3,
      'autopurge.purgeInterval': 0,
      preAllocSize: 65536,
      snapCount: 100000,
      maxCnxns: 0,
      reconfigEnabled: false,
      quorumListenOnAllIPs: false,
      '4lw.commands.whitelist': 'srvr, mntr, ruok',
      maxSessionTimeout: 40000,
      'admin.serverPort': 8080,
      'admin.enableServer': false,
    },
    host: pods('zk', 'zk-headless.default.svc.cluster.local'),
    ports: '2888:3888;2181',
    clientPort: 2181,
    logging: { file: '/opt/bitnami/zookeeper/conf/logback.xml', level: 'ERROR', pattern: APACHE_PATTERN },
    start: `echo "zookeeper $(date +%T.%2N) INFO  ==> ** Starting ZooKeeper **"
      export ZOO_LOG_DIR=/opt/bitnami/zookeeper/logs JVMFLAGS='-Xmx1024m -Xms1024m -Dzookeeper.electionPortBindRetry=0'
      exec /opt/bitnami/zookeeper/bin/zkServer.sh start-foreground`,
    container: {
      platform: 'kubectl',
      tools: debian('procps', 'netcat-openbsd'),
      env: { HOME: '/', BITNAMI_APP_NAME: 'zookeeper', ZOO_LOG_LEVEL: 'ERROR', ZOO_TICK_TIME: '2000' },
    },
  },
  confluent: {
    source:
      'confluentinc/kafka-images: zookeeper/ (Dockerfile.ubi8, include/etc/confluent/docker, test/fixtures/cluster-bridged.yml); confluentinc/common-docker: base/Dockerfile.ubi8',
    ...docker('zookeeper-{id}'),
    release: '3.6',
    user: { name: 'appuser', uid: 1000, gid: 1000 },
    home: '/opt/confluent',
    workingDirectory: '/home/appuser',
    config: '/etc/kafka/zookeeper.properties',
    isRewritten: true,
    settings: {
      dataDir: '/var/lib/zookeeper/data',
      dataLogDir: '/var/lib/zookeeper/log',
      clientPort: 2181,
      tickTime: 2000,
      initLimit: 5,
      syncLimit: 2,
    },
    host: (id) => `zookeeper-${id}`,
    ports: '2888:3888',
    clientPort: 2181,
    logging: { file: '/etc/kafka/log4j.properties', level: 'INFO', pattern: KAFKA_PATTERN },
    start: `exec java -Xmx512M -Xms512M -Dkafka.logs.dir=/var/log/kafka -Dlog4j.configuration=file:/etc/kafka/log4j.properties -cp "$JARS" ${MAIN} /etc/kafka/zookeeper.properties`,
    container: {
      platform: 'docker',
      tools: { sh: 'bash', packages: [...UBI, 'gzip', 'tar', 'procps', 'netcat-openbsd'] },
      env: { HOME: '/home/appuser', COMPONENT: 'zookeeper', ZOOKEEPER_CLIENT_PORT: '2181' },
      scripts: ['/etc/confluent/docker/run'],
    },
  },
  pravega: {
    source:
      'pravega/zookeeper-operator: pkg/zk/generators.go, docker/Dockerfile, docker/bin/zookeeperStart.sh, docker/bin/zookeeperFunctions.sh',
    ...KUBECTL,
    release: '3.9',
    user: { name: 'root', uid: 0, gid: 0 },
    home: '/apache-zookeeper-bin',
    workingDirectory: '/apache-zookeeper-bin',
    config: '/data/conf/zoo.cfg',
    isRewritten: true,
    settings: {
      '4lw.commands.whitelist': 'cons, envi, conf, crst, srvr, stat, mntr, ruok',
      dataDir: '/data',
      standaloneEnabled: false,
      reconfigEnabled: true,
      skipACL: 'yes',
      'metricsProvider.className': PROMETHEUS,
      'metricsProvider.httpPort': 7000,
      'metricsProvider.exportJvmInfo': true,
      ...LIMITS,
      syncLimit: 2,
      globalOutstandingLimit: 1000,
      preAllocSize: 65536,
      snapCount: 10000,
      commitLogCount: 500,
      snapSizeLimitInKb: 4194304,
      maxCnxns: 0,
      maxClientCnxns: 60,
      minSessionTimeout: 4000,
      maxSessionTimeout: 40000,
      'autopurge.snapRetainCount': 3,
      'autopurge.purgeInterval': 1,
      quorumListenOnAllIPs: false,
      dynamicConfigFile: '/data/zoo.cfg.dynamic',
    },
    host: pods('zookeeper', 'zookeeper-headless.default.svc.cluster.local'),
    ports: '2888:3888:participant;2181',
    clientPort: 2181,
    logging: { file: '/data/conf/logback.xml', level: 'INFO', pattern: APACHE_PATTERN },
    start: 'ZOOCFGDIR=/data/conf bin/zkServer.sh --config /data/conf start-foreground',
    container: {
      platform: 'kubectl',
      tools: debian('procps', 'netcat-openbsd'),
      env: { ZOO_CONF_DIR: '/conf', ZOOCFGDIR: '/conf', ZOO_DATA_DIR: '/data', ZOO_LOG_DIR: '/logs' },
      scripts: ['/docker-entrypoint.sh', '/usr/local/bin/zookeeperStart.sh'],
    },
  },
  strimzi: {
    source:
      'strimzi/strimzi-kafka-operator: docker-images/kafka-based/kafka (Dockerfile, scripts/zookeeper_run.sh, scripts/zookeeper_config_generator.sh)',
    ...KUBECTL,
    release: '3.8',
    user: { name: 'kafka', uid: 1001, gid: 0 },
    home: '/opt/kafka',
    workingDirectory: '/opt/kafka',
    config: '/tmp/zookeeper.properties',
    isRewritten: true,
    settings: {
      dataDir: '/var/lib/zookeeper/data',
      '4lw.commands.whitelist': '*',
      standaloneEnabled: false,
      reconfigEnabled: true,
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPort: 2181,
      sslQuorum: true,
      ...tlsSettings('ssl'),
      ...tlsSettings('ssl.quorum'),
      // The custom resource provides the rest.
      ...LIMITS,
      'autopurge.purgeInterval': 1,
      'admin.enableServer': false,
    },
    host: pods('my-cluster-zookeeper', 'my-cluster-zookeeper-nodes.default.svc'),
    ports: '2888:3888:participant;127.0.0.1:12181',
    ownHost: '0.0.0.0',
    clientPort: 12181,
    logging: {
      file: '/opt/kafka/custom-config/logback.xml',
      level: 'INFO',
      pattern: '%d{ISO8601} %p %m \\(%c\\) [%t]%n',
    },
    start: `exec java -Xms128M -Dkafka.logs.dir=/var/lib/zookeeper/logs -Dlogback.configurationFile=/opt/kafka/custom-config/logback.xml -cp "$JARS" -Dzookeeper.skipACL=yes -Dzookeeper.electionPortBindRetry=0 ${MAIN} /tmp/zookeeper.properties`,
    container: {
      platform: 'kubectl',
      tools: { sh: 'bash', packages: [...UBI, 'findutils', 'hostname', 'tar', 'openssl', 'netcat-openbsd'] },
      env: { HOME: '/home/kafka', KAFKA_HOME: '/opt/kafka', STRIMZI_VERSION: '0.45.0' },
      scripts: ['/opt/kafka/zookeeper_run.sh'],
      hasInit: true,
    },
  },
} as const satisfies Readonly<Record<string, Deployment>>

export type DeploymentName = keyof typeof DEPLOYMENTS

function tlsSettings(prefix: string): Settings {
  const store = (kind: string): Settings => ({
    [`${prefix}.${kind}Store.location`]: `/tmp/zookeeper/cluster.${kind}store.p12`,
    [`${prefix}.${kind}Store.password`]: 'test-password',
    [`${prefix}.${kind}Store.type`]: 'PKCS12',
  })
  return { [`${prefix}.clientAuth`]: 'need', ...store('trust'), ...store('key') }
}
