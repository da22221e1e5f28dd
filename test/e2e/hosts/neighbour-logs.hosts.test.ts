/* Two servers with the same id, binaries and user on one host, both started with zkServer.sh and without a unit. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const OUTPUT = 'zookeeper-zookeeper-server-zk1.out'
const A = { conf: '/opt/zookeeper/conf', data: '/srv/a', logs: '/opt/zookeeper/logs', port: 2181 }
const B = { conf: '/etc/zookeeper-b', data: '/srv/b', logs: '/var/log/zookeeper-b', port: 2182 }
type Server = typeof A

const LOGBACK = `<configuration><appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
  <encoder><pattern>%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n</pattern></encoder></appender>
  <root level="INFO"><appender-ref ref="CONSOLE"/></root></configuration>`

describeInFull('the logs of a server beside another ensemble', () => {
  let network: Network
  let operator: Host
  let host: Host

  const outputOf = ({ logs }: Server): string => `${logs}/${OUTPUT}`
  const launcher = ({ conf }: Server, action: string): string =>
    `sudo -u zookeeper /opt/zookeeper/bin/zkServer.sh --config ${conf} ${action} >/dev/null 2>&1`
  const hasLogged = (file: string, text: string) =>
    until(`${file} has "${text}"`, async () => (await host.run(`grep -q '${text}' ${file}`)).exitCode === 0)

  async function start(server: Server): Promise<void> {
    const { conf, data, logs, port } = server
    await host.write(
      `${conf}/zoo.cfg`,
      `tickTime=2000\ndataDir=${data}\nclientPort=${port}\nadmin.enableServer=false\n`,
    )
    await host.write(`${conf}/logback.xml`, LOGBACK)
    if (server === B) await host.write(`${conf}/zookeeper-env.sh`, `ZOO_LOG_DIR=${logs}\n`)
    await host.must(`mkdir -p ${data} ${logs}; chown zookeeper: ${data} ${logs}; ${launcher(server, 'start')}`)
    await hasLogged(outputOf(server), 'Snapshot taken')
  }

  const zkops = (args: string, { conf }: Server, flags: string) =>
    operator.run(`zkops ${args} -c ssh://zk1${conf}/zoo.cfg ${flags}`, { user: 'admin' })

  /** Both readers must use the same logs. */
  async function diagnose(server: Server, flags = '--sudo') {
    const logs = await zkops('logs -n 5000 --format jsonl', server, flags)
    const lines = logs.stdout.split('\n').filter(Boolean)
    const result: DiagnoseResult = JSON.parse((await zkops('diagnose --collect --json', server, flags)).stdout)
    const { logs: collected, problems } = result.collections![0]!.members[0]!
    const sources = collected.map(({ source }) => source)
    expect([...new Set(lines.map((line) => JSON.parse(line).source))], logs.stderr).toEqual(sources)
    return { sources, problems, codes: result.findings.map(({ code }) => code), notices: logs.stderr }
  }

  beforeAll(async () => {
    network = await startNetwork()
    ;[operator, host] = [await network.start('operator'), await network.start('zk1')]
    await installZooKeeper(host, '3.9')
    await Promise.all([A, B].map(start))
  }, 240_000)
  afterAll(() => network?.[Symbol.asyncDispose]())

  test('each running server has its own log, also if its open files are hidden', async () => {
    for (const server of [A, B]) expect((await diagnose(server, '')).sources).toEqual([outputOf(server)])
  })

  test('a failed start belongs to the server that failed', async () => {
    await host.must(`${launcher(B, 'stop')}; echo clientPort=${A.port} >>${B.conf}/zoo.cfg; ${launcher(B, 'start')}; :`)
    await hasLogged(outputOf(B), 'BindException')
    await host.must(`sed -i '$d' ${B.conf}/zoo.cfg`)
    const [serving, failed] = [await diagnose(A, ''), await diagnose(B)]
    expect([serving.sources, failed.sources]).toEqual([[outputOf(A)], [outputOf(B)]])
    expect(serving.codes).not.toContain('diagnose.port-in-use')
    expect(failed.codes).toContain('diagnose.port-in-use')
  })

  test('a log that either may have written is reported and not used', async () => {
    const stray = '/var/log/zookeeper.out'
    await host.write(stray, 'Error occurred during initialization of VM\n')
    const { sources, problems, notices } = await diagnose(B)
    const message = `${stray} was not used: it may have records of another server on the host`
    expect([sources, problems, notices]).toEqual([[outputOf(B)], [message], expect.stringContaining(message)])
  })
})
