import { readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { isRunning, readIdentity, signalProcess, spawnServer, waitForExit } from '../../../src/sandbox/process.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { run } from '../cli/run.ts'
import { quickStartFlags } from './class-archive.ts'

export interface ServerOptions {
  readonly version: string
  /** The path of zoo.cfg. A java.env in the same directory supplies JVM flags. */
  readonly config: string
  readonly clientPort: number
}

/** A real server that runs from a zoo.cfg; `await using` stops it. */
export interface RealServer extends AsyncDisposable {
  log(): string
  isRunning(): boolean
  /** Waits until `srvr` reports one of these modes. A leading number is the timeout in milliseconds. */
  reach(...modes: readonly (string | number)[]): Promise<void>
}

const START_TIMEOUT_MS = 60_000

export async function startServer({ version, config, clientPort }: ServerOptions): Promise<RealServer> {
  const installation = await locate({ version, progress: noProgress })
  const conf = dirname(config)
  const env = join(conf, 'java.env')
  const sourced = await run('sh', [
    '-euc',
    `SERVER_JVMFLAGS=; [ ! -e '${env}' ] || . '${env}'; printf %s "$SERVER_JVMFLAGS"`,
  ])
  const [pidFile, logFile] = [join(conf, 'server.pid'), join(conf, 'server.log')]
  const flags = [...sourced.stdout.split(' ').filter((flag) => flag !== ''), '-Xmx192m']
  rmSync(pidFile, { force: true })
  const started = performance.now()
  spawnServer({
    cwd: conf,
    pidFile,
    logFile,
    command: [
      ...[
        findJava(),
        ...(await quickStartFlags(installation)),
        ...flags,
        '-cp',
        [...installation.classPath, conf].join(':'),
      ],
      ...['org.apache.zookeeper.server.quorum.QuorumPeerMain', config],
    ],
  })
  // The process writes its own pid file.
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
      const timeoutMs = typeof modes[0] === 'number' ? modes[0] : START_TIMEOUT_MS
      const deadline = performance.now() + timeoutMs
      for (;;) {
        const mode = await modeOf(clientPort)
        if (modes.includes(mode)) return
        if (performance.now() > deadline || !isRunning(running)) {
          throw new Error(`${config} is ${mode || 'not serving'}, not ${modes.join(' or ')}:\n${log().slice(-4000)}`)
        }
        await sleep(100)
      }
    },
    async [Symbol.asyncDispose]() {
      signalProcess(running, 'SIGTERM')
      if (!(await waitForExit(running, 15_000))) signalProcess(running, 'SIGKILL')
    },
  }
}

/** Returns the mode that `srvr` reports, or an empty string if the server does not serve. */
export async function modeOf(port: number): Promise<string> {
  const response = await fourLetterCommand('127.0.0.1', port, 'srvr', { timeoutMs: 2000, routes: null }).catch(() => '')
  return /^Mode: (\w+)$/m.exec(response)?.[1] ?? ''
}

/** Runs commands in one session of ZooKeeper's own command-line client, and returns its output. */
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
    ['-XX:+UseSerialGC', ...(await quickStartFlags(installation)), ...main],
    {
      input: `${[...commands, 'quit'].join('\n')}\n`,
    },
  )
  return `${stdout}${stderr}`
}
