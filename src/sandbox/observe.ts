/* Determines the state of a sandbox's servers from their processes and their responses to `srvr`. */

import { existsSync } from 'node:fs'
import { openResources } from '../datadir/server-process.ts'
import { fourLetterCommand } from '../net/admin/four-letter.ts'
import { stateFrom } from '../net/observe/keys.ts'
import { namesIn } from '../support/file-status.ts'
import type { Int } from '../support/json-types.ts'
import { processIdentity } from '../support/process-identity.ts'
import { textOrEmptySync } from '../support/text-or-empty.ts'
import { currentSetting, passwordFile, type ServerFiles, serverFiles } from './files.ts'
import { isPaused, isRunning, type ProcessIdentity, readIdentity } from './process.ts'
import { isAtLeast } from './releases.ts'
import type { SandboxSpec, ServerSpec } from './state.ts'

export type ServerState =
  'leading' | 'following' | 'observing' | 'standalone' | 'looking' | 'starting' | 'paused' | 'down'

export interface SandboxServer extends ServerSpec, Pick<ServerFiles, 'dataDir' | 'logDir' | 'config' | 'logFile'> {
  readonly pid: Int | null
  readonly state: ServerState
}

/** The result of `sandbox up`, `status` and `ls`. */
export interface SandboxStatus {
  readonly name: string
  readonly dir: string
  /** @pattern ^\d+\.\d+\.\d+ */
  readonly zookeeper: string
  /** The connect string: `host:port,…`. */
  readonly connect: string
  readonly passwordFile: string
  /** @description Present if the sandbox was created with --static: without reconfig and without a superuser. */
  readonly static?: true
  readonly servers: readonly SandboxServer[]
}

const QUERY_TIMEOUT_MS = 2000
const SERVING_STATES = ['leading', 'following', 'observing', 'standalone'] as const

/** Queries all servers concurrently. */
export async function observe(sandbox: SandboxSpec, signal?: AbortSignal): Promise<SandboxStatus> {
  const servers = await Promise.all(sandbox.servers.map((server) => observeServer(sandbox, server, signal)))
  const connect = sandbox.servers.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join(',')
  const { name, dir, zookeeper } = sandbox
  const status = { name, dir, zookeeper, connect, passwordFile: passwordFile(sandbox), servers }
  return sandbox.staticIds === undefined ? status : { ...status, static: true }
}

async function observeServer(sandbox: SandboxSpec, server: ServerSpec, signal?: AbortSignal): Promise<SandboxServer> {
  const { dataDir, logDir, config, logFile } = serverFiles(sandbox, server)
  const identity = identityOf(sandbox, server)
  const paths = { dataDir, logDir, config, logFile }
  if (identity === undefined || !isRunning(identity)) return { ...server, pid: null, state: 'down', ...paths }
  const state = isPaused(identity) ? 'paused' : await queryState(server, signal)
  return { ...server, pid: identity.pid, state, ...paths }
}

/** Queries a server whose process is running, so a server that does not respond is taken to be starting. */
async function queryState({ clientPort }: ServerSpec, signal?: AbortSignal): Promise<ServerState> {
  const options = { timeoutMs: QUERY_TIMEOUT_MS, routes: null, signal }
  const response = await fourLetterCommand('127.0.0.1', clientPort, 'srvr', options).catch(() => undefined)
  if (response === undefined) return 'starting'
  // A server that is not serving requests reports no mode.
  const state = stateFrom(/^Mode: (\w+)/m.exec(response)?.[1])
  return SERVING_STATES.find((serving) => serving === state) ?? 'looking'
}

/** True for a standalone server, or for one leader that all other servers follow or observe. */
export function isServing({ servers }: SandboxStatus): boolean {
  // Ignore the configured role, because 3.4 runs a one-member ensemble in standalone mode.
  if (servers.length === 1 && servers[0]!.state === 'standalone') return true
  const leaderCount = servers.filter(({ state }) => state === 'leading').length
  const learnerCount = servers.filter(({ state }) => state === 'following' || state === 'observing').length
  return leaderCount === 1 && leaderCount + learnerCount === servers.length
}

/**
 * Whether a standalone server has yet to open its TLS port, which it does after it begins to serve plaintext clients
 * (ZooKeeperServerMain). The socket table is read, because the server would log a test connection as a failed
 * handshake. Returns false if no socket is visible.
 */
export async function isTlsPortPending(sandbox: SandboxSpec, { pid, state }: SandboxServer): Promise<boolean> {
  if (state !== 'standalone' || pid === null || !isAtLeast(sandbox.zookeeper, '3.5')) return false
  const port = Number(currentSetting(sandbox, 'secureClientPort'))
  // A missing setting gives NaN, which fails this comparison.
  const hasTlsPort = port > 0
  if (!hasTlsPort) return false
  const { ports: openPorts } = await openResources(pid)
  return openPorts.length > 0 && !openPorts.includes(port)
}

/**
 * Returns the most recently started process of a server from its pid file. If the server's directory was deleted, the
 * process is found by the path of its zoo.cfg, which no other process has on its command line.
 */
export function identityOf(sandbox: SandboxSpec, server: ServerSpec): ProcessIdentity | undefined {
  const { directory, config, pidFile } = serverFiles(sandbox, server)
  if (existsSync(directory)) return readIdentity(pidFile)
  const pids = namesIn('/proc').map(Number).filter(Number.isInteger)
  const serverPid = pids.find((pid) => textOrEmptySync(`/proc/${pid}/cmdline`).split('\0').includes(config))
  return serverPid === undefined ? undefined : processIdentity(serverPid)
}
