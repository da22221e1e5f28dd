import { readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { isRunning, readIdentity, signalProcess, spawnServer, waitForExit } from '../../../src/sandbox/process.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { run } from '../cli/run.ts'
import { classArchiveFlags } from './class-archive.ts'

export interface ServerOptions {
  readonly version: string
  /** java.env beside it counts. */
  readonly config: string
  readonly clientPort: number
}

/** A real server that runs from a zoo.cfg; `await using` stops it. */
export interface RealServer extends AsyncDisposable {
  log(): string
  isRunning(): boolean
  /** Waits until srvr says one of these; at most a minute unless it begins with milliseconds. */
  reach(...modes: readonly (string | number)[]): Promise<void>
}

const START_TIMEOUT_MS = 60_000
/** The optimizing compiler costs more CPU time than it saves in a short-lived JVM. */
const QUICK_COMPILER = '-XX:TieredStopAtLevel=1'

export async function startServer({ version, config, clientPort }: ServerOptions): Promise<RealServer> {
  const installation = await locate({ version, progress: noProgress })
  const archive = await classArchiveFlags(installation)
  const conf = dirname(config)
  const env = join(conf, 'java.env')
  const sourced = await run('sh', [
    '-euc',
    `SERVER_JVMFLAGS=; [ ! -e '${env}' ] || . '${env}'; printf %s "$SERVER_JVMFLAGS"`,
  ])
  const [pidFile, logFile] = [join(conf, 'server.pid'), join(conf, 'server.log')]
  const flags = [...sourced.stdout.split(' ').filter((flag) => flag !== ''), '-Xmx192m', QUICK_COMPILER]
  rmSync(pidFile, { force: true })
  const started = performance.now()
  spawnServer({
    cwd: conf,
    pidFile,
    logFile,
    command: [
      ...[findJava(), ...archive, ...flags, '-cp', [...installation.classPath, conf].join(':')],
      ...['org.apache.zookeeper.server.quorum.QuorumPeerMain', config],
    ],
  })
  // written by the process itself
  let identity = readIdentity(pidFile)
  while (identity === undefined || !isRunning(identity)) {
    if (performance.now() > started + START_TIMEOUT_MS) throw new Error(`${config} does not start`)
    await sleep(20)
    identity = readIdentity(pidFile)
  }
  const running = identity
  const log = () => readFileSync(logFile, 'utf8')
  return {
    log,
    isRunning: () => isRunning(running),
    async reach(...modes) {
      const patience = typeof modes[0] === 'number' ? modes[0] : START_TIMEOUT_MS
      const deadline = performance.now() + patience
      for (;;) {
        const now = await modeOf(clientPort)
        if (modes.includes(now)) return
        if (performance.now() > deadline || !isRunning(running)) {
          throw new Error(`${config} is ${now || 'not serving'}, not ${modes.join(' or ')}:\n${log().slice(-4000)}`)
        }
        await sleep(300)
      }
    },
    async [Symbol.asyncDispose]() {
      signalProcess(running, 'SIGTERM')
      if (!(await waitForExit(running, 15_000))) signalProcess(running, 'SIGKILL')
    },
  }
}

/** What srvr says; empty when it does not answer. */
export async function modeOf(port: number): Promise<string> {
  const answer = await fourLetterCommand('127.0.0.1', port, 'srvr', { timeoutMs: 2000, routes: null }).catch(() => '')
  return /^Mode: (\w+)$/m.exec(answer)?.[1] ?? ''
}

/** Commands of zkCli.sh, one after the other in one session, of the newest release; what it prints. */
export async function zkCli(port: number, ...commands: readonly string[]): Promise<string> {
  const installation = await locate({ version: '3.9.7', progress: noProgress })
  const main = [
    '-cp',
    installation.classPath.join(':'),
    'org.apache.zookeeper.ZooKeeperMain',
    '-server',
    `127.0.0.1:${port}`,
  ]
  const { stdout, stderr } = await run(
    findJava(),
    [QUICK_COMPILER, ...(await classArchiveFlags(installation)), ...main],
    {
      input: `${[...commands, 'quit'].join('\n')}\n`,
    },
  )
  return `${stdout}${stderr}`
}
