/* Ordinary changes under a running server that break or alter its next start. A real restart confirms each fault. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import type { LayoutName } from '../../helpers/hosts/deployments/layouts.ts'
import type { Settings } from '../../helpers/hosts/deployments/model.ts'
import { restartServer, serverPid, startServer, stopServer } from '../../helpers/hosts/next-start/real-start.ts'
import {
  deploySite,
  dryRunOf,
  healthOf,
  jsonOf,
  LAUNCHER_FILES,
  REFUSED,
  type Shape,
  type Site,
  saidAbout,
  targetOf,
} from '../../helpers/hosts/next-start/site.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

interface Fault {
  /** Default: forking. */
  readonly layout?: LayoutName
  /** Default: one member. */
  readonly shape?: Shape
  readonly properties?: Settings
  /** Runs on each host before the first start. */
  readonly setUp?: string
  /** Is applied to server 1. */
  readonly change: string | ((site: Site) => Promise<unknown>)
  /** What health and the refusal must name. */
  readonly cause: RegExp
}

const JAVA_ENV = LAUNCHER_FILES.forking
const JAVA_17 = '/usr/lib/jvm/java-17-openjdk-*'
const addFlag = (flag: string): string => `echo 'JVMFLAGS="$JVMFLAGS ${flag}"' >>${JAVA_ENV}`
const ON_JAVA_17 = `ln -s ${JAVA_17} /opt/jdk; echo JAVA_HOME=/opt/jdk >>${JAVA_ENV}`
const UPGRADE_JAVA = 'ln -sfn /opt/java /opt/jdk'
const JAAS = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

const FAULTS: Readonly<Record<string, Fault>> = {
  'a link to a newer Java that rejects a flag': {
    setUp: `ln -sf ${JAVA_17}/bin/java /usr/bin/java; ${addFlag('-XX:-UseBiasedLocking')}`,
    change: 'ln -sf /opt/java/bin/java /usr/bin/java',
    cause: /UseBiasedLocking/,
  },
  'a JAVA_HOME of a newer Java that rejects a flag': {
    setUp: `${ON_JAVA_17}; ${addFlag('-XX:+UseBiasedLocking')}`,
    change: `echo JAVA_HOME=/opt/java >>${JAVA_ENV}`,
    cause: /UseBiasedLocking/,
  },
  'a newer Java without a Security Manager': {
    setUp: `${ON_JAVA_17}; ${addFlag('-Djava.security.manager=allow')}`,
    change: UPGRADE_JAVA,
    cause: /security.manager/i,
  },
  'a removed Java': { change: 'rm /usr/bin/java /opt/java/bin/java', cause: /java/i },
  'a removed Snappy jar': { change: 'rm /opt/zookeeper/lib/snappy-java-*.jar', cause: /snappy/i },
  'a removed metrics jar': { change: 'rm /opt/zookeeper/lib/metrics-core-*.jar', cause: /codahale|metrics-core/ },
  'a removed directory of the GC log': {
    setUp: `install -d -o zk /var/log/zk; ${addFlag('-Xlog:gc:file=/var/log/zk/gc.log')}`,
    change: 'rm -r /var/log/zk',
    cause: /\/var\/log\/zk/,
  },
  'a missing agent': { change: addFlag('-javaagent:/opt/agent.jar'), cause: /agent\.jar/ },
  'a misspelt class': {
    shape: 'standalone',
    change: 'echo serverCnxnFactory=org.apache.zookeeper.server.NetyServerCnxnFactory >>/opt/zookeeper/conf/zoo.cfg',
    cause: /NetyServerCnxnFactory/,
  },
  'a unit that protects the directory of the output': {
    change: `mkdir /etc/systemd/system/zk.service.d
      printf '%s\\n' [Service] ProtectSystem=strict ReadWritePaths=/data/zookeeper >/etc/systemd/system/zk.service.d/strict.conf
      systemctl daemon-reload`,
    cause: /\.out|read-only/i,
  },
  'another uid of the account': {
    change: "sed -i -E 's/^zk:x:[0-9]+/zk:x:4711/' /etc/passwd",
    cause: /pid|denied|cannot (write|read)/i,
  },
  'a deleted environment file': {
    layout: 'ansible',
    change: `rm ${LAUNCHER_FILES.ansible}`,
    cause: /sysconfig\/zookeeper/,
  },
  'an environment file with a value in Latin-1': {
    layout: 'ansible',
    change: String.raw`printf 'SITE=Z\374rich\n' >>${LAUNCHER_FILES.ansible}`,
    cause: /cannot load the environment file \/etc\/sysconfig\/zookeeper/,
  },
  'an own name that resolves to loopback': {
    shape: 'three members',
    change: "sed -i 's/^.* zk1$/127.0.1.1 zk1/' /etc/hosts",
    cause: /127\.0\.1\.1|loopback/,
  },
  'a blocked election port': {
    shape: 'three members',
    change: (site) => site.host(1).block({ ports: [3888] }),
    cause: /3888|election/,
  },
  'overwritten bytes in the current log': {
    change: (site) =>
      damageLog(site.host(1), '/data/zookeeper', (line) =>
        site.operator.must(`${line} -c zk1:2181`, { user: 'admin' }),
      ),
    cause: /log\./,
  },
  'a JMX port that is taken': {
    change: `systemd-run -q nc.openbsd -dlk 9100; echo JMXPORT=9100 >>${JAVA_ENV}`,
    cause: /9100/,
  },
  'a deleted flag that names the JAAS file': {
    properties: {
      'quorum.auth.enableSasl': true,
      'quorum.auth.learnerRequireSasl': true,
      'quorum.auth.serverRequireSasl': true,
    },
    setUp: `echo 'QuorumServer { ${JAAS} user_zk="secret"; }; QuorumLearner { ${JAAS} username="zk" password="secret"; };' >/etc/jaas.conf
      ${addFlag('-Dzookeeper.fips-mode=false')}
      ${addFlag('-Djava.security.auth.login.config=/etc/jaas.conf')}`,
    change: `sed -i /jaas.conf/d ${JAVA_ENV}`,
    cause: /JAAS|QuorumServer|login/i,
  },
}

const deploy = ({ layout = 'forking', shape = 'one member', properties = {}, setUp = ':' }: Partial<Fault>) =>
  deploySite(layout, shape, { properties, prepare: async (host) => void (await host.must(`set -e; ${setUp}`)) })

async function expectNo(site: Site, cause: RegExp): Promise<void> {
  const { answer, messages } = saidAbout(await healthOf(site), site, 1)
  expect.soft({ answer, text: messages.join('\n') }).toEqual({ answer: 'no', text: expect.stringMatching(cause) })
  const { exitCode, stdout } = await dryRunOf(site, 1)
  expect.soft({ exitCode, stdout }).toEqual({ exitCode: REFUSED, stdout: expect.stringMatching(cause) })
}

const pidOf = (site: Site): Promise<string> => site.host(1).must(serverPid(site.layout))

describeInFull('health says no, and a restart is refused', () => {
  test.each(Object.entries(FAULTS))('after %s', async (_, { change, cause, ...deployment }) => {
    await using site = await deploy(deployment)
    const pid = await pidOf(site)
    await (typeof change === 'string' ? site.host(1).must(`set -e; ${change}`) : change(site))
    await expectNo(site, cause)
    // The account may have another uid by now.
    await site.host(1).must(`kill ${pid}`)
    expect(await restartServer(site.host(1), site.layout), 'the restarted server serves').toBe(false)
  })

  test('as the README shows', async () => {
    await using site = await deploy({ shape: 'three members' })
    await site.host(1).must('rm /opt/zookeeper/lib/snappy-java-*.jar')
    const command = `health ${targetOf(site)}`
    new RecordedPage('README.md').expectOutput(`zkops ${command}`, (await site.zkops(command)).stdout)
    await expectNo(site, /snappy/i)
  })

  test('after a quorum certificate has expired in an unchanged store', async () => {
    using authority = createOpensslCa()
    const expires = Date.now() + 90_000
    const stores = { 'ssl.quorum.keyStore.location': '/etc/key.pem', 'ssl.quorum.trustStore.location': '/etc/ca.pem' }
    await using site = await deploySite('forking', 'three members', {
      properties: { sslQuorum: true, ...stores },
      async prepare(host) {
        const validity = host.name === 'zk1' ? { expires } : {}
        await host.write('/etc/key.pem', authority.issue(host.name, { address: host.address, ...validity }))
        await host.write('/etc/ca.pem', authority.trustStore)
      },
    })
    await sleep(Math.max(0, expires + 1000 - Date.now()))
    await expectNo(site, /expired/)
    expect(await restartServer(site.host(1), site.layout), 'the restarted server serves').toBe(false)
  })

  test('after a zeroed block in the log of the only server, whose restart loses writes', async () => {
    await using site = await deploy({ shape: 'standalone' })
    const witness = await startWitness(site.network, [1])
    await witness.burst(1, 500)
    expect(await witness.writes(30_000)).toBe(true)
    // The zeros begin with a record, so that the server takes them for the end of the log.
    const log = '/data/zookeeper/version-2/log.1'
    const dump = await site.host(1).must(`od -An -v -tu1 -w1 -N 4096 ${log}`)
    const bytes = Buffer.from(dump.trim().split(/\s+/).map(Number))
    let offset = 16
    for (let record = 0; record < 5; record++) offset += 13 + bytes.readInt32BE(offset + 8)
    await site.host(1).must(`dd if=/dev/zero of=${log} bs=1 seek=${offset} count=4096 conv=notrunc`)
    await expectNo(site, /files reach only 0x5\b/)
    await witness.host.isolate(site.operator)
    expect(await restartServer(site.host(1), site.layout)).toBe(true)
    const { stdout } = await site.host(1).run('echo srvr | nc.openbsd 127.0.0.1 2181')
    expect(Number(/Zxid: (\w+)/.exec(stdout)![1])).toBeLessThan(500)
  })
})

describeInFull('a start that would differ', () => {
  const pendingOf = async (site: Site) =>
    jsonOf<{ members: { pending: unknown }[] }>(await site.zkops(`status --json ${targetOf(site)}`)).members[0]!.pending
  const pending = (subject: RegExp, running: RegExp, next: RegExp) => ({
    subject: expect.stringMatching(subject),
    running: expect.stringMatching(running),
    next: expect.stringMatching(next),
  })

  test('by its heap is pending in status and health', async () => {
    await using site = await deploy({})
    expect(await pendingOf(site)).toEqual([])
    await site.host(1).must(`sed -i s/-Xmx192m/-Xmx120m/ ${JAVA_ENV}`)
    expect(await pendingOf(site)).toEqual([pending(/heap|Xmx/i, /192/, /120/)])
    const { exitCode, stdout } = await site.zkops(`health --only restart-pending ${targetOf(site)}`)
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: expect.stringMatching(/192.*120/s) })
  })

  test('by its Java is pending in status and the plan, and a roll keeps a server that this Java would reject', async () => {
    await using site = await deploy({ setUp: ON_JAVA_17 })
    const roll = `roll restart --accept downtime ${targetOf(site)}`
    await site.host(1).must(UPGRADE_JAVA)
    expect.soft(await pendingOf(site)).toEqual([pending(/java/i, /^(Java )?17/, /^(Java )?2\d/)])
    const plan = await site.zkops(`${roll} --dry-run`)
    expect.soft(plan).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/Java 17\S* → 2\d/) })

    const pid = await pidOf(site)
    await site.host(1).must(addFlag('-XX:MaxRAMFraction=2'))
    const refusal = await site.zkops(`${roll} --execute`)
    expect(refusal).toMatchObject({ exitCode: REFUSED, stdout: expect.stringContaining('MaxRAMFraction') })
    expect(await pidOf(site)).toBe(pid)
  })

  test('by a flag that has no effect is not rolled out', async () => {
    await using site = await deploy({ layout: 'ansible' })
    const pid = await pidOf(site)
    const change = '--jvm-flag -XX:MaxRAMPercentage=5 --accept downtime --execute'
    const { exitCode, stdout, stderr } = await site.zkops(`roll config ${change} ${targetOf(site)}`)
    expect(exitCode, stdout + stderr).toBe(REFUSED)
    expect(stdout).toMatch(/MaxRAMPercentage.*(-Xmx|heap)/s)
    expect(await pidOf(site)).toBe(pid)
  })

  test('after a reboot, which loses a directory below /run, is a warning', async () => {
    const setUp = `install -d -o zk /run/zookeeper; echo ZOOPIDFILE=/run/zookeeper/zk.pid >>${JAVA_ENV}`
    await using site = await deploy({ setUp })
    const { findings } = await healthOf(site)
    const alarms = findings.filter(({ severity }) => severity !== 'info').map(({ message }) => message)
    expect.soft(alarms).toContainEqual(expect.stringMatching(/boot.*(\/run\/zookeeper|PID)|\/run\/zookeeper.*boot/is))
    await stopServer(site.host(1), site.layout)
    await site.host(1).must('rm -r /run/zookeeper')
    expect(await startServer(site.host(1), site.layout), 'the server serves after the reboot').toBe(false)
  })
})
