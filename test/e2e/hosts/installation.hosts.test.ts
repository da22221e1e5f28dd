/*
 * The record of an installation, on a host with the real systemd and the real zkServer.sh. The JVM is a mock: a shell that
 * keeps its command line. Kafka's launcher is reduced to its java command.
 */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { parseHostInstallations } from '../../../src/datadir/installation/record.ts'
import { installationLibrary } from '../../../src/datadir/installation/script.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, startNetwork } from '../../helpers/hosts/network.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { surveyOn } from '../../helpers/hosts/survey.ts'
import { until } from '../../helpers/hosts/until.ts'

const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
const UNITS = '/etc/systemd/system'
const LAUNCHER = '/srv/zk/bin/zkServer.sh'
const CONFIG = '/srv/zk/conf/zoo.cfg'
const JAVA = '/srv/java/bin/java'
const SERVICE = 'User=zookeeper\nEnvironment=JAVA_HOME=/srv/java'
const FOREGROUND = `${SERVICE}\nExecStart=${LAUNCHER} start-foreground`

let network: Network
let host: Host

const configure = (file: string, id: number): Promise<string> =>
  host.must(`mkdir -p "$(dirname ${file})" && install -d -o zookeeper /srv/data${id} && echo ${id} >/srv/data${id}/myid
    printf 'dataDir=/srv/data${id}\\nclientPort=218${id}\\nserver.${id}=zk1:2888:3888\\n' >${file}`)

async function script(file: string, body: string): Promise<void> {
  await host.write(file, `#!/bin/bash\n${body}\n`)
  await host.must(`chmod 755 ${file}`)
}

async function install(name: string, settings: string): Promise<void> {
  await host.write(`${UNITS}/${name}`, `[Service]\n${settings}\n`)
  await host.must(`echo ${UNITS}/${name} >>/srv/installed; systemctl daemon-reload`)
}

const survey = (id = 1, user = 'root') => surveyOn(host, { id, user })

async function start(command: string, id = 1): Promise<void> {
  await host.must(command)
  await until('the server runs', async () => (await survey(id)).state === 'running')
}

async function unitsOf(id = 1, user = 'root') {
  const { units, undecidedUnits } = (await survey(id, user)).installation
  return { own: units.map(({ name }) => name), undecided: undecidedUnits.map(({ name }) => name) }
}

const library = (commands: string, user = 'root') =>
  host.run(`sh -c ${quoted(`${installationLibrary()}\nfind_services thorough\n${commands}`)}`, { user })

describeOnHosts('the record of an installation', () => {
  beforeAll(async () => {
    network = await startNetwork()
    host = await network.start('zk1')
    await script(JAVA, `exec -a ${JAVA} bash --norc -c 'sleep infinity & wait' "$@"`)
    await script('/srv/kafka/bin/zookeeper-server-start.sh', `exec ${JAVA} -cp /srv/kafka/bin/../libs ${MAIN} "$1"`)
    await script('/srv/kafka/bin/kafka-server-start.sh', 'exec -a java /srv/broker infinity')
    await host.must(
      'cp /bin/sleep /srv/broker; groupadd -g 62000 certs; mkdir /srv/zk; cp -rL /opt/zookeeper/bin /srv/zk',
    )
    await host.must('install -d -o zookeeper /srv/zk/logs; touch /srv/installed')
    await configure(CONFIG, 1)
  })
  afterAll(() => network?.[Symbol.asyncDispose]())
  afterEach(async () => {
    await host.must(`for file in $(cat /srv/installed); do systemctl stop "$(basename $file | sed s/@[.]/@*./)"; rm -rf $file*; done
      : >/srv/installed; rm -rf /srv/zk/conf/*env* /srv/data*/*.pid /srv/seen; systemctl daemon-reload; systemctl reset-failed`)
  })

  test.each<[string, string, string?]>([
    ['runs the launcher in the foreground', FOREGROUND],
    ['forks', `${SERVICE}\nType=forking\nExecStart=${LAUNCHER} start ${CONFIG}`],
    ['remains after its command', `${SERVICE}\nType=oneshot\nRemainAfterExit=yes\nExecStart=${LAUNCHER} start`],
    ['pipes the output in a shell', `${SERVICE}\nExecStart=/bin/sh -c '${LAUNCHER} start-foreground 2>&1 | cat'`],
    ['runs Java', `User=zookeeper\nEnvironment=FILE=${CONFIG}\nExecStart=${JAVA} -Xmx1g ${MAIN} $FILE`],
    [
      "runs Kafka's launcher",
      'User=zookeeper\nWorkingDirectory=/srv/zk\nExecStart=/srv/kafka/bin/zookeeper-server-start.sh conf/zoo.cfg',
    ],
    [
      'runs a wrapper with a neutral name',
      'User=daemon\nExecStart=/srv/run start-foreground',
      `BASE=\${BASE:-/srv}\nexport JAVA_HOME=$BASE/java\nSCRIPT="$BASE/zk/bin/zkServer.sh"\nexec "$SCRIPT" \\\n  "$@"`,
    ],
  ])('finds a disabled unit that %s, stopped and running', async (_, settings, wrapper = '') => {
    await script('/srv/run', wrapper)
    await install('coordination.service', settings)
    const uid = Number(await host.must(`id -u ${/User=(.*)/.exec(settings)![1]}`))
    const name = 'coordination.service'
    for (const caller of ['root', 'admin']) {
      expect(await survey(1, caller)).toMatchObject({
        state: 'absent',
        files: { config: { path: CONFIG } },
        user: { uid, origin: 'service' },
        installation: { hasSystemd: true, units: [{ name, isEnabled: false, hasServer: false }], undecidedUnits: [] },
      })
    }
    await start('systemctl start coordination')
    for (const caller of settings.includes('WorkingDirectory') ? ['root'] : ['root', 'admin']) {
      const { installation } = await survey(1, caller)
      expect(installation).toMatchObject({
        units: [{ name, activeState: 'active', hasServer: true }],
        undecidedUnits: [],
      })
    }
  })

  test("the unit of an agent or of the boot is not the server's, and the unit that exists for it is", async () => {
    await script('/srv/agent', 'sh </srv/job; exec sleep infinity')
    await host.write('/srv/job', `${LAUNCHER} start\n`)
    await install('agent.service', `${SERVICE}\nExecStart=/srv/agent`)
    await install('watchdog.service', `${SERVICE}\nType=oneshot\nExecStart=${LAUNCHER} start`)
    await start('systemctl start agent')
    const { installation, process } = await survey()
    expect(installation).toMatchObject({
      units: [],
      undecidedUnits: [],
      launcher: { kind: 'zookeeper', path: LAUNCHER, origin: 'process' },
      pidFile: { path: '/srv/data1/zookeeper_server.pid', pid: process!.pid, names: 'server' },
      journalUnit: undefined,
      jvm: { origin: 'process', java: JAVA },
    })
    await install('zk.service', FOREGROUND)
    expect((await survey()).installation.units).toMatchObject([{ name: 'zk.service', hasServer: false }])
    await host.must('systemctl stop agent; echo 1 >/srv/data1/zookeeper_server.pid')
    expect((await survey()).installation.pidFile).toMatchObject({ pid: 1, names: 'other' })
  })

  test.each([
    ['a broker', '/srv/kafka/bin/kafka-server-start.sh', true],
    ['an unknown program', '/srv/broker infinity', false],
  ])('a unit that also runs %s is undecided', async (_, other, isKnownWhenStopped) => {
    await script('/srv/run', `${other} &\nexec ${LAUNCHER} start-foreground`)
    await install('stack.service', `${SERVICE}\nExecStart=/srv/run`)
    if (isKnownWhenStopped) expect(await unitsOf()).toEqual({ own: [], undecided: ['stack.service'] })
    await start('systemctl start stack')
    expect((await survey()).installation.journalUnit).toBe('stack.service')
    expect(await unitsOf()).toEqual({ own: [], undecided: ['stack.service'] })
  })

  test('each instance of a template belongs to its own server, even if it is stopped and disabled', async () => {
    await configure('/srv/instances/left/zoo.cfg', 2)
    await configure('/srv/instances/right/zoo.cfg', 3)
    await install('zookeeper@.service', `${FOREGROUND}\nEnvironment=ZOOCFGDIR=/srv/instances/%i`)
    const expected = ['left', 'right'].map((name) => ({ own: [`zookeeper@${name}.service`], undecided: [] }))
    expect([await unitsOf(2), await unitsOf(3)]).toEqual(expected)
    await start('systemctl start zookeeper@left', 2)
    expect([await unitsOf(2), await unitsOf(3)]).toEqual(expected)
    const { servers, services, configs } = parseHostInstallations((await library('list_installations')).stdout)
    expect(servers).toMatchObject([{ config: '/srv/instances/left/zoo.cfg' }])
    expect(services.map(({ config }) => config).sort()).toEqual(configs.filter((path) => path.startsWith('/srv/')))
  })

  test("a stopped server's launcher answers, as the unit's user and without creating anything", async () => {
    await configure('/srv/zk/conf/real.cfg', 4)
    await host.write('/srv/secret.env', 'SERVER_JVMFLAGS="-Dtoken=hunter2 -Dother=1"\nZOO_LOG_DIR=/srv/data4/new\n')
    await host.must('chmod 600 /srv/secret.env; install -m 666 /dev/null /srv/seen')
    const spy = '{ id -u; id -G; cat /proc/[0-9]*/cmdline | grep -ac "hunter[2]"; } >/srv/seen'
    await host.write('/srv/zk/conf/zookeeper-env.sh', `ZOOCFG=real.cfg\nZK_SERVER_HEAP=$((3 * 256))\n${spy}\n`)
    await install('zk.service', `ExecStart=${LAUNCHER} start-foreground\nEnvironment=JAVA_HOME=/srv/java`)
    const dropIn = '[Service]\nUser=zookeeper\nSupplementaryGroups=certs\nEnvironmentFile=/srv/secret.env\n'
    await host.write(`${UNITS}/zk.service.d/site.conf`, dropIn)
    await host.must('systemctl daemon-reload')
    const stopped = await survey(4)
    const evaluated = await host.read('/srv/seen')
    expect(stopped).toMatchObject({ files: { config: { path: '/srv/zk/conf/real.cfg' } } })
    expect(stopped.installation).toMatchObject({
      units: [
        { files: [`${UNITS}/zk.service`, `${UNITS}/zk.service.d/site.conf`], environmentFiles: ['/srv/secret.env'] },
      ],
      jvm: { origin: 'launcher', java: JAVA, isExact: true, logDirectory: '/srv/data4/new' },
    })
    expect(stopped.user!.groups).toContain(62_000)
    expect(host.has('/srv/data4/new')).toBe(false)
    await host.must('systemctl start zk; until pgrep -u zookeeper -x sleep; do sleep 0.1; done')
    // The start itself has the same user and groups, and no command line has shown the secret before it.
    expect(evaluated).toBe((await host.read('/srv/seen')).replace(/\d+\n$/, '0\n'))
    expect(stopped.flags).toEqual(expect.arrayContaining(['-Xmx768m', '-Dtoken=hunter2']))
    expect((await survey(4)).flags).toEqual(['--norc', '-c', ...stopped.flags])
  })

  test("a server's shell files are never run as root or as the caller", async () => {
    await host.must('install -m 666 /dev/null /srv/seen; install -o zookeeper -m 644 /dev/null /srv/zk/conf/java.env')
    await host.write('/srv/zk/conf/java.env', 'id -un >>/srv/seen\n')
    await install('zk.service', `ExecStart=/sbin/runuser -u zookeeper ${LAUNCHER} start-foreground`)
    for (const caller of ['root', 'admin'])
      expect(await unitsOf(1, caller)).toEqual({ own: ['zk.service'], undecided: [] })
    expect(await host.read('/srv/seen')).toMatch(/^(zookeeper\n)+$/)
  })

  test("finds the unit that systemd generates for Debian's init script", async () => {
    await host.must(`dpkg -x /opt/packages/zookeeperd.deb /; dpkg -x /opt/packages/zookeeper.deb /tmp/package
      mkdir -p /etc/zookeeper; cp -r /tmp/package/etc/zookeeper/conf_example /etc/zookeeper/conf
      echo /etc/init.d/zookeeper >>/srv/installed; systemctl daemon-reload`)
    await configure('/etc/zookeeper/conf/zoo.cfg', 5)
    expect(await unitsOf(5)).toEqual({ own: ['zookeeper.service'], undecided: [] })
    const withoutSystemd = await library('has_systemd() { false; }; find_services; list_installations')
    expect(parseHostInstallations(withoutSystemd.stdout).services).toMatchObject([
      { name: '/etc/init.d/zookeeper', isDedicated: true, config: '/etc/zookeeper/conf/zoo.cfg', user: undefined },
    ])
  })

  test('without a bus, the units are unknown', async () => {
    await install('zk.service', FOREGROUND)
    await host.must('systemctl stop dbus.socket dbus.service; rm -f /run/dbus/system_bus_socket')
    expect((await survey(1, 'admin')).installation).toMatchObject({
      unitsProblem: expect.stringContaining('bus'),
      units: [],
      undecidedUnits: [{ name: 'zk.service', activeState: 'unknown' }],
    })
    await host.must('systemctl start dbus.socket')
  })
})
