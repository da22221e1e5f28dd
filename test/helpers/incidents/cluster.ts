import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { locate } from '../../../src/sandbox/locate.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { reservePorts } from '../servers/ports.ts'
import { modeOf } from '../servers/server.ts'
import { openSession } from './client.ts'

/** The pattern of conf/log4j.properties and conf/logback.xml in every release. */
const PATTERN = '%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n'
const LOG4J = `log4j.rootLogger=INFO, C
log4j.appender.C=org.apache.log4j.ConsoleAppender
log4j.appender.C.layout=org.apache.log4j.PatternLayout
log4j.appender.C.layout.ConversionPattern=${PATTERN}
`
const LOGBACK = `<configuration>
<appender name="C" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>${PATTERN}</pattern></encoder></appender>
<root level="INFO"><appender-ref ref="C"/></root>
</configuration>`
const SMALL_JVM = ['-Xmx64m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:-UsePerfData', '-Duser.timezone=UTC']
const WAIT_TIMEOUT_MS = 90_000
/** The key of zkCli.sh among the processes. */
const CLIENT = 0

export interface Launch {
  /** Settings of zoo.cfg. */
  readonly settings?: Readonly<Record<string, string | number>>
  readonly flags?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** A shell command that runs first, in a mount namespace that belongs to the server. */
  readonly mount?: string
}

/** Real servers on loopback that log in the stock layout. One member is a standalone server. */
export class Cluster implements AsyncDisposable {
  readonly root = mkdtempSync(join(tmpdir(), 'zkops-incident-'))
  readonly ids: readonly number[]
  /** Applies to every start. The options of a start override it. */
  defaults: Launch = {}
  private readonly processes = new Map<number, ChildProcess>()
  private readonly version: string
  private readonly classPath: readonly string[]
  private readonly ports: readonly number[]

  private constructor(version: string, classPath: readonly string[], ports: readonly number[]) {
    this.version = version
    this.classPath = classPath
    this.ports = ports
    this.ids = Array.from({ length: ports.length / 4 }, (_, index) => index + 1)
    writeFileSync(join(this.root, 'log4j.properties'), LOG4J)
    writeFileSync(join(this.root, 'logback.xml'), LOGBACK)
    // The JVM resolves names only from this file, so no query leaves the machine.
    writeFileSync(join(this.root, 'hosts'), '127.0.0.1 localhost\n')
    for (const id of this.ids) {
      mkdirSync(this.path(id, 'data'), { recursive: true })
      if (this.ids.length > 1) writeFileSync(this.path(id, 'data/myid'), `${id}\n`)
    }
  }

  static async create(version: string, members: number): Promise<Cluster> {
    const { classPath } = await locate({ version, progress: noProgress })
    return new Cluster(version, classPath, await reservePorts(members * 4))
  }

  get minor(): number {
    return Number(this.version.split('.')[1])
  }

  path(id: number, name: string): string {
    return join(this.root, `zk${id}`, name)
  }

  port(id: number, kind: 'client' | 'quorum' | 'election' | 'spare' = 'client'): number {
    return this.ports[(id - 1) * 4 + ['client', 'quorum', 'election', 'spare'].indexOf(kind)]!
  }

  log(id: number): string {
    const file = this.path(id, 'zookeeper.log')
    return existsSync(file) ? readFileSync(file, 'utf8') : ''
  }

  launch(id: number, launch: Launch = {}): void {
    const members = this.ids.map((n) => [
      `server.${n}`,
      `127.0.0.1:${this.port(n, 'quorum')}:${this.port(n, 'election')}`,
    ])
    const settings = {
      tickTime: 500,
      initLimit: 20,
      syncLimit: 10,
      maxSessionTimeout: 60_000,
      preAllocSize: 64,
      dataDir: this.path(id, 'data'),
      dataLogDir: this.path(id, 'datalog'),
      clientPort: this.port(id),
      clientPortAddress: '127.0.0.1',
      'admin.enableServer': 'false',
      ...(members.length > 1 ? Object.fromEntries(members) : {}),
      ...this.defaults.settings,
      ...launch.settings,
    }
    const config = this.path(id, 'zoo.cfg')
    const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`)
    writeFileSync(config, lines.join(''))
    const java = [
      ...[findJava(), ...SMALL_JVM, `-Djdk.net.hosts.file=${join(this.root, 'hosts')}`],
      ...['-Dzookeeper.jmx.log4j.disable=true', ...(this.defaults.flags ?? []), ...(launch.flags ?? [])],
      ...['-cp', [this.root, ...this.classPath].join(':'), 'org.apache.zookeeper.server.quorum.QuorumPeerMain', config],
    ]
    const mounted = ['unshare', '-rm', 'sh', '-c', `${launch.mount} && exec "$@"`, 'sh', ...java]
    const [program, ...args] = launch.mount === undefined ? java : mounted
    const output = openSync(this.path(id, 'zookeeper.log'), 'a')
    const env = { PATH: process.env.PATH, ...launch.env }
    this.processes.set(id, spawn(program!, args, { stdio: ['ignore', output, output], env }))
    closeSync(output)
  }

  /** The output of zkCli.sh. */
  clientLog(): string {
    const file = join(this.root, 'client.log')
    return existsSync(file) ? readFileSync(file, 'utf8') : ''
  }

  /** Starts zkCli.sh of the same release. Returns a function that types commands into it. */
  async cli(connect: string, flags: readonly string[] = []): Promise<(commands: readonly string[]) => void> {
    // The client of 3.4 cannot connect on Java 14 and later (ZOOKEEPER-3779).
    const { classPath } = await locate({ version: this.minor === 4 ? '3.5.10' : this.version, progress: noProgress })
    // The installations of most releases lack the commons-cli that their zkCli.sh needs.
    const newest = join((await locate({ version: '3.9.7', progress: noProgress })).location, 'lib')
    const parser = readdirSync(newest)
      .filter((name) => name.startsWith('commons-cli'))
      .map((name) => join(newest, name))
    const java = [...SMALL_JVM, `-Djdk.net.hosts.file=${join(this.root, 'hosts')}`, ...flags]
    const main = ['-cp', [this.root, ...parser, ...classPath].join(':'), 'org.apache.zookeeper.ZooKeeperMain']
    const output = openSync(join(this.root, 'client.log'), 'a')
    const child = spawn(findJava(), [...java, ...main, '-server', connect], { stdio: ['pipe', output, output] })
    closeSync(output)
    this.processes.set(CLIENT, child)
    return (commands) => void child.stdin!.write(`${commands.join('\n')}\n`)
  }

  async clientLogged(pattern: RegExp): Promise<void> {
    await this.until(`the client logs ${pattern}`, () => pattern.test(this.clientLog()))
  }

  /** Starts the members, by default all, and waits until they serve. */
  async start(ids: readonly number[] = this.ids, launch: Launch = {}): Promise<void> {
    for (const id of ids) this.launch(id, launch)
    await this.serving(ids)
  }

  async serving(ids: readonly number[] = this.ids): Promise<void> {
    for (const id of ids) await this.until(`server ${id} serves`, async () => (await modeOf(this.port(id))) !== '')
  }

  /** Starts a member that is expected to fail, and waits for its exit. */
  async fail(id: number, launch: Launch = {}): Promise<void> {
    this.launch(id, launch)
    await this.until(`server ${id} exits`, () => !this.isRunning(id))
  }

  isRunning(id: number): boolean {
    const child = this.processes.get(id)
    return child !== undefined && child.exitCode === null && child.signalCode === null
  }

  signal(id: number, signal: NodeJS.Signals): void {
    this.processes.get(id)?.kill(signal)
  }

  async stop(id: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (!this.isRunning(id)) return
    const exited = once(this.processes.get(id)!, 'exit')
    this.signal(id, signal)
    await exited
  }

  /** The leader, then the other members. */
  async byRole(): Promise<[number, number, number]> {
    const modes = await Promise.all(this.ids.map((id) => modeOf(this.port(id))))
    const leader = modes.indexOf('leader') + 1
    if (leader === 0) throw new Error('the ensemble has no leader')
    return [leader, ...this.ids.filter((id) => id !== leader)] as [number, number, number]
  }

  /** Creates znodes until `count` exist or the server stops replying. */
  async write(id: number, prefix: string, count = 10, size = 8): Promise<void> {
    const client = await openSession(this.port(id))
    for (let n = 0; n < count && (await client.create(`/${prefix}-${n}`, size)); n++);
    await client.close()
  }

  /** Waits until the log of one of the members has `times` matches. */
  async logged(ids: number | readonly number[], pattern: RegExp, times = 1): Promise<void> {
    const has = (id: number): boolean => (this.log(id).match(new RegExp(pattern, 'g')) ?? []).length >= times
    await this.until(`${pattern} is logged`, () => [ids].flat().some(has))
  }

  private async until(description: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + Number(process.env.ZKOPS_TEST_WAIT_MS ?? WAIT_TIMEOUT_MS)
    while (!(await condition())) {
      if (performance.now() > deadline) {
        const logs = [...this.ids.map((id) => this.log(id)), this.clientLog()]
        throw new Error(
          `timed out waiting until ${description}:\n${logs.map((log) => log.slice(-1500)).join('\n---\n')}`,
        )
      }
      await sleep(200)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([CLIENT, ...this.ids].map((id) => this.stop(id, 'SIGKILL')))
    rmSync(this.root, { recursive: true, force: true })
  }
}
