/* Real servers that start from the output of `config generate`. */
import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { readIdentity, signalProcess, spawnServer, waitForExit } from '../../../src/sandbox/process.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { run } from '../cli/run.ts'
import { quickStartFlags } from './class-archive.ts'

/** Limits the memory so that eight servers can run at once. The collector remains the generated one. */
const OVERRIDES = ['-Xms64m', '-Xmx192m', '-XX:MaxDirectMemorySize=64m', '-XX:-AlwaysPreTouch']

const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'

export interface StartedServer {
  readonly id: number
  readonly pidFile: string
  readonly logFile: string
}

/**
 * Does what install.sh does, but below `directory` instead of the system's paths. Returns the configuration directory.
 */
export function install(directory: string, id: number): string {
  const conf = join(directory, 'etc', String(id))
  const [data, log] = [join(directory, 'data', String(id)), join(directory, 'log', String(id))]
  for (const path of [data, log]) mkdirSync(join(path, 'version-2'), { recursive: true })
  cpSync(join(directory, 'out', String(id)), conf, { recursive: true })
  cpSync(join(conf, 'myid'), join(data, 'myid'))
  const text = readFileSync(join(conf, 'zoo.cfg'), 'utf8')
  const logDir = /^dataLogDir=(.*)$/m.exec(text)?.[1] ?? /^dataDir=(.*)$/m.exec(text)![1]!
  try {
    cpSync(join(conf, 'initialize'), join(logDir, 'initialize'))
  } catch (error) {
    // Releases without db.autocreate have no such file.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
  return conf
}

/** Returns a shell command that execs the server configured in `conf`, with the flags of its java.env. */
export async function serverCommand(version: string, conf: string, more: readonly string[] = []): Promise<string> {
  const installation = await locate({ version, progress: noProgress })
  const classPath = [...installation.classPath, conf].join(':')
  const words = [...OVERRIDES, ...(await quickStartFlags(installation)), ...more, '-cp', classPath]
  const flags = words.map((word) => quoted(word)).join(' ')
  return `. '${conf}/java.env'; exec '${findJava()}' $SERVER_JVMFLAGS ${flags} ${MAIN} '${conf}/zoo.cfg'`
}

/** The command must exec the server, so that the recorded pid is the server's. */
export function start(directory: string, id: number, command: readonly string[]): StartedServer {
  const [pidFile, logFile] = [join(directory, `${id}.pid`), join(directory, `${id}.log`)]
  spawnServer({ cwd: directory, pidFile, logFile, command: [...command] })
  return { id, pidFile, logFile }
}

export async function stop({ pidFile }: StartedServer, signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
  const identity = readIdentity(pidFile)
  if (identity === undefined) return
  signalProcess(identity, signal)
  if (!(await waitForExit(identity, 15_000))) signalProcess(identity, 'SIGKILL')
}

/** Returns the mode that `srvr` reports, or an empty string if the server does not serve. */
export async function mode(port: number): Promise<string> {
  const response = await fourLetterCommand('127.0.0.1', port, 'srvr', { timeoutMs: 2000 }).catch(() => '')
  return /^Mode: ([\w-]+)$/m.exec(response)?.[1] ?? ''
}

/**
 * Waits until all servers serve, and returns their modes. The error at the timeout includes the tails of their logs.
 */
export async function serving(servers: readonly StartedServer[], ports: readonly number[]): Promise<readonly string[]> {
  const deadline = performance.now() + 120_000
  for (;;) {
    const modes = await Promise.all(ports.map(mode))
    if (!modes.includes('')) return modes
    const log = () => servers.map(({ logFile }) => readFileSync(logFile, 'utf8').slice(-2000)).join('\n--\n')
    if (performance.now() > deadline) throw new Error(`not serving: ${modes.join(' ')}\n${log()}`)
    await sleep(100)
  }
}

/** Runs a command of ZooKeeper's own command-line client. */
export async function stockClient(port: number, ...command: readonly string[]): Promise<string> {
  // The clients of 3.4 and 3.6 do not work with newer Java releases.
  const installation = await locate({ version: '3.9.7', progress: noProgress })
  const flags = ['-XX:+UseSerialGC', ...(await quickStartFlags(installation))]
  const main = [...flags, '-cp', installation.classPath.join(':'), 'org.apache.zookeeper.ZooKeeperMain']
  return (await run(findJava(), [...main, '-waitforconnection', '-server', `127.0.0.1:${port}`, ...command])).stdout
}
