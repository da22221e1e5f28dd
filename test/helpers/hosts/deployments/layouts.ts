/*
 * ZooKeeper on hosts with systemd, as other people install it. The servers, Java, zkServer.sh and Debian's packages are real.
 * The Kafka broker and the agent are STAND-INS. So are Kafka's start scripts, unless `kafkaLauncher` finds the real ones.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../../../src/sandbox/directories.ts'
import { quoted } from '../../../../src/support/shell-words.ts'
import { ROOT } from '../../cli/run.ts'
import { loggingFile } from './install.ts'
import type { Layout } from './model.ts'
import { APACHE_PATTERN, KAFKA_PATTERN, LIMITS } from './table.ts'

/** Every member has this flag, in the place where its layout keeps JVM flags. */
export const SITE_FLAG = '-Djute.maxbuffer=4194304'
/** Where hosts see the directory of `kafkaLauncher`. */
export const KAFKA_LAUNCHER = '/opt/kafka-launcher'

/** No registry has Kafka's scripts. To test with them, copy the bin/ of Kafka 3 to this directory of the cache. */
export function kafkaLauncher(): string {
  const real = join(cacheDirectory(), 'kafka-launcher')
  return existsSync(real) ? real : join(ROOT, 'test/helpers/hosts/files/kafka')
}

/** These flags let many servers share a small machine. */
const FRUGAL = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5'
const LOGBACK = loggingFile({ file: 'logback.xml', level: 'INFO', pattern: APACHE_PATTERN })

/** Unpacks Apache's archive into a directory. */
const unpack = (home: string): string => `mkdir -p ${home}/conf && cp -r /opt/packages/bin "$LIBRARIES" ${home}
  printf %s ${quoted(LOGBACK)} >${home}/conf/logback.xml
  printf '%s\\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=/tmp/zookeeper clientPort=2181 >${home}/conf/zoo_sample.cfg`

const systemd = (unit: string, ...dependents: readonly string[]) => ({
  unit,
  dependents,
  start: `systemctl start ${[unit, ...dependents].join(' ')}`,
  stop: `systemctl stop ${unit}`,
})

const forking: Layout = {
  source: "Apache's archive with a Type=forking unit, as in many tutorials",
  release: '3.9',
  user: 'zk',
  group: 'zk',
  config: '/opt/zookeeper/conf/zoo.cfg',
  settings: { ...LIMITS, dataDir: '/data/zookeeper', clientPort: 2181, maxClientCnxns: 60 },
  install: `${unpack('/opt/apache-zookeeper-bin')}
    ln -s apache-zookeeper-bin /opt/zookeeper`,
  files: {
    '/opt/zookeeper/conf/java.env': `export JVMFLAGS="-Xmx192m ${SITE_FLAG} ${FRUGAL}"\n`,
    '/etc/systemd/system/zk.service': `[Unit]
Description=Zookeeper Daemon
Requires=network.target
After=network.target

[Service]
Type=forking
WorkingDirectory=/opt/zookeeper
User=zk
Group=zk
ExecStart=/opt/zookeeper/bin/zkServer.sh start /opt/zookeeper/conf/zoo.cfg
ExecStop=/opt/zookeeper/bin/zkServer.sh stop /opt/zookeeper/conf/zoo.cfg
ExecReload=/opt/zookeeper/bin/zkServer.sh restart /opt/zookeeper/conf/zoo.cfg
TimeoutSec=30
Restart=on-failure

[Install]
WantedBy=default.target
`,
  },
  configure: `useradd -m -s /bin/bash zk
    chown -R zk: /opt/apache-zookeeper-bin /data/zookeeper
    systemctl enable zk`,
  ...systemd('zk.service'),
}

const BY_HAND = '/srv/apache-zookeeper-bin'
const START_BY_HAND = `cd ${BY_HAND} && ZK_SERVER_HEAP=192 SERVER_JVMFLAGS='${SITE_FLAG} ${FRUGAL}' bin/zkServer.sh start`
const login = (line: string): string => `runuser -u admin -- ssh -n zoo@127.0.0.1 ${quoted(line)}`

const manual: Layout = {
  source: "Apache's archive, started from an ssh login as in the Getting Started Guide",
  release: '3.8',
  user: 'zoo',
  group: 'zoo',
  config: `${BY_HAND}/conf/zoo.cfg`,
  settings: { ...LIMITS, dataDir: '/var/lib/zookeeper', clientPort: 2181 },
  install: unpack(BY_HAND),
  files: {},
  configure: `useradd -m -s /bin/bash -p '*' zoo
    install -D -m 644 ~admin/.ssh/authorized_keys ~zoo/.ssh/authorized_keys
    chown -R zoo: ${BY_HAND} /var/lib/zookeeper`,
  dependents: [],
  start: login(START_BY_HAND),
  stop: login(`${BY_HAND}/bin/zkServer.sh stop; while pgrep -u zoo java; do sleep 0.1; done`),
}

const agent: Layout = {
  ...manual,
  source: "Apache's archive, started by the agent of a configuration management system",
  files: {
    '/etc/systemd/system/agent.service': `[Unit]
Description=An agent that runs the commands that it receives

[Service]
ExecStartPre=-/usr/bin/mkfifo /run/agent
ExecStart=/bin/sh -c 'while :; do sh /run/agent; done'
`,
  },
  configure: `${manual.configure}
    systemctl start agent`,
  start: `echo ${quoted(`setpriv --reuid zoo --regid zoo --init-groups --reset-env sh -c ${quoted(START_BY_HAND)}`)} >/run/agent`,
}

const debian: Layout = {
  source: "Debian's zookeeper and zookeeperd packages. systemd generates the unit from their init script",
  release: 'debian',
  user: 'zookeeper',
  group: 'zookeeper',
  config: '/etc/zookeeper/conf/zoo.cfg',
  settings: { ...LIMITS, dataDir: '/var/lib/zookeeper', clientPort: 2181 },
  // The policy keeps the package from starting its sample server.
  install: `printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d && chmod 755 /usr/sbin/policy-rc.d
    dpkg -i --force-depends,unsafe-io --no-triggers /opt/packages/zookeeper.deb /opt/packages/zookeeperd.deb
    rm /usr/sbin/policy-rc.d`,
  files: { '/etc/default/zookeeper': `JAVA_OPTS="-Xmx192m ${SITE_FLAG} ${FRUGAL}"\n` },
  configure: ':',
  ...systemd('zookeeper.service'),
}

const ansible: Layout = {
  source: "Apache's archive as Ansible roles install it, with Java outside the PATH",
  release: '3.9',
  user: 'zksvc',
  group: 'hadoop',
  config: '/etc/zookeeper/zoo.cfg',
  settings: {
    ...LIMITS,
    dataDir: '/srv/zk/data',
    dataLogDir: '/var/lib/zookeeper-log/txn',
    clientPort: 2181,
    'autopurge.snapRetainCount': 5,
    'autopurge.purgeInterval': 24,
    '4lw.commands.whitelist': 'srvr,mntr,ruok',
    'admin.enableServer': false,
  },
  install: `${unpack('/usr/local/zookeeper-3.9')}
    ln -s zookeeper-3.9 /usr/local/zookeeper
    rm /usr/bin/java`,
  files: {
    '/etc/zookeeper/logback.xml': LOGBACK,
    '/etc/sysconfig/zookeeper': `# Ansible managed
JAVA_HOME=/opt/java
ZOOCFGDIR=/etc/zookeeper
ZOO_LOG_DIR=/var/log/zookeeper
ZK_SERVER_HEAP=192
SERVER_JVMFLAGS="-Xms64m ${SITE_FLAG} ${FRUGAL}"
`,
    '/etc/systemd/system/zookeeper.service': `# Ansible managed
[Unit]
Description=Apache ZooKeeper
After=network.target

[Service]
User=zksvc
Group=hadoop
EnvironmentFile=/etc/sysconfig/zookeeper
ExecStart=/usr/local/zookeeper/bin/zkServer.sh start-foreground
SuccessExitStatus=143

[Install]
WantedBy=multi-user.target
`,
    '/etc/systemd/system/zookeeper.service.d/10-site.conf': `# Ansible managed
[Service]
LimitNOFILE=16384
UMask=0027
Restart=always
RestartSec=3
`,
  },
  configure: `groupadd -r hadoop && useradd -r -g hadoop -d /srv/zk -s /usr/sbin/nologin zksvc
    mkdir /var/log/zookeeper
    chown -R zksvc:hadoop /srv/zk /var/lib/zookeeper-log/txn /var/log/zookeeper
    chgrp -R hadoop /etc/zookeeper
    chmod -R o-rwx /etc/zookeeper /srv/zk /var/lib/zookeeper-log/txn
    systemctl enable zookeeper`,
  ...systemd('zookeeper.service'),
}

const confluentUnit = (description: string, command: string): string => `[Unit]
Description=Apache Kafka - ${description}
After=network.target

[Service]
Type=simple
User=cp-kafka
Group=confluent
ExecStart=${command}
TimeoutStopSec=180
Restart=no

[Install]
WantedBy=multi-user.target
`

const KAFKA_LOGGING = loggingFile({
  file: 'log4j.properties',
  level: 'INFO',
  pattern: KAFKA_PATTERN,
  output: `\${kafka.logs.dir}/server.log`,
})

const confluent: Layout = {
  source:
    "Kafka's start scripts at the paths of Confluent's packages, with drop-ins, and a broker that requires ZooKeeper",
  release: '3.6',
  user: 'cp-kafka',
  group: 'confluent',
  config: '/etc/kafka/zookeeper.properties',
  settings: {
    dataDir: '/var/lib/zookeeper',
    clientPort: 2181,
    maxClientCnxns: 0,
    'admin.enableServer': false,
    initLimit: 5,
    syncLimit: 2,
  },
  install: `groupadd -r confluent && useradd -r -g confluent -d /var/empty -s /usr/sbin/nologin cp-kafka
    install -d -o cp-kafka -g confluent -m 750 /var/lib/zookeeper /var/log/kafka
    mkdir /etc/kafka && cp -r "$LIBRARIES" /usr/share/java/kafka
    for name in zookeeper-server-start kafka-run-class; do
      sed 's|kafka-run-class[.]sh|kafka-run-class|; s|$base_dir/../config/|/etc/kafka/|; s|/libs/[*];|/share/java/kafka/*;|
        s|$base_dir/logs|/var/log/kafka|' ${KAFKA_LAUNCHER}/$name.sh >/usr/bin/$name
    done
    printf '#!/bin/sh\\nexec sleep infinity\\n' >/usr/bin/kafka-server-start
    chmod 755 /usr/bin/zookeeper-server-start /usr/bin/kafka-run-class /usr/bin/kafka-server-start
    cd /etc/kafka
    printf '%s\\n' dataDir=/var/lib/zookeeper clientPort=2181 maxClientCnxns=0 admin.enableServer=false >zookeeper.properties
    echo zookeeper.connect=localhost:2181 >server.properties
    printf %s ${quoted(KAFKA_LOGGING)} >log4j.properties
    cd /lib/systemd/system
    printf %s ${quoted(confluentUnit('ZooKeeper', '/usr/bin/zookeeper-server-start /etc/kafka/zookeeper.properties'))} >confluent-zookeeper.service
    printf %s ${quoted(confluentUnit('broker', '/usr/bin/kafka-server-start /etc/kafka/server.properties'))} >confluent-kafka.service`,
  files: {
    '/etc/systemd/system/confluent-zookeeper.service.d/override.conf': `[Service]
Environment="KAFKA_HEAP_OPTS=-Xms64m -Xmx192m"
Environment="KAFKA_OPTS=${SITE_FLAG}"
Environment="KAFKA_JVM_PERFORMANCE_OPTS=${FRUGAL}"
`,
    '/etc/systemd/system/confluent-kafka.service.d/override.conf': `[Unit]
Requires=confluent-zookeeper.service
After=confluent-zookeeper.service
`,
  },
  configure: `chown cp-kafka: /var/lib/zookeeper/myid
    systemctl enable confluent-zookeeper confluent-kafka`,
  ...systemd('confluent-zookeeper.service', 'confluent-kafka.service'),
}

export const LAYOUTS = { forking, manual, agent, debian, ansible, confluent } as const

export type LayoutName = keyof typeof LAYOUTS
