import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { down, kill, pause, start, stop, up } from '../../../src/sandbox/ensemble.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { observe, type SandboxStatus } from '../../../src/sandbox/observe.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { findSandbox, type SandboxSpec } from '../../../src/sandbox/state.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { classArchiveFlags } from './class-archive.ts'
import { warmUpAdminServer } from './warm-up.ts'

export interface EnsembleOptions {
  readonly zookeeper?: string
  /** The number of participants (default: 3), or 0 for a standalone server. */
  readonly members?: number
  readonly observers?: number
  /** Selects a static server list and default settings. */
  readonly static?: boolean
  /** Starts the AdminServers, which slow every start down. Without them, `adminPort` is null. */
  readonly adminServer?: boolean
  readonly properties?: Readonly<Record<string, string | number>>
  readonly jvmFlags?: readonly string[]
  /** Further entries of the class path. */
  readonly libraries?: readonly string[]
}

/** Real servers in a temporary directory. `await using` kills them and deletes their files. */
export interface TestEnsemble extends AsyncDisposable {
  readonly status: SandboxStatus
  readonly connect: string
  password(): Promise<string>
  observe(): Promise<SandboxStatus>
  stop(...ids: number[]): Promise<void>
  kill(...ids: number[]): Promise<void>
  start(...ids: number[]): Promise<SandboxStatus>
  pause(...ids: number[]): Promise<void>
  resume(...ids: number[]): Promise<void>
  down(): Promise<void>
}

const TIMEOUT_MS = 120_000
const STOCK_ADMIN_COMMANDS = { 'admin.snapshot.enabled': 'true', 'admin.restore.enabled': 'true' }

/** Starts real servers of any release and waits until they serve. */
export async function startEnsemble(options: EnsembleOptions = {}): Promise<TestEnsemble> {
  const members = options.members ?? 3
  const installation = await locate({ version: options.zookeeper ?? '3.9', progress: noProgress })
  const directory = await mkdtemp(join(tmpdir(), 'zkops-ensemble-'))
  const name = `test-${process.pid}-${directory.slice(-6)}`
  const disablesAdmin = !options.adminServer && isAtLeast(installation.version, '3.5')
  // A sandbox disables these commands, which a server with default settings has.
  const treeCommands = isAtLeast(installation.version, '3.9') ? STOCK_ADMIN_COMMANDS : {}
  const properties = { ...(disablesAdmin ? { 'admin.enableServer': 'false' } : treeCommands), ...options.properties }
  const status = await up({
    installation: { ...installation, classPath: [...installation.classPath, ...(options.libraries ?? [])] },
    name,
    dir: directory,
    members,
    observers: options.observers ?? 0,
    standalone: members === 0,
    static: options.static ?? false,
    properties: Object.entries(properties).map(([key, value]) => `${key}=${value}`),
    jvmFlags: [...(await classArchiveFlags(installation)), ...(options.jvmFlags ?? [])],
    timeoutMs: TIMEOUT_MS,
    progress: noProgress,
  })
  const spec: SandboxSpec = await findSandbox(name)
  const all = spec.servers.map(({ id }) => id)
  const orAll = (ids: number[]) => (ids.length === 0 ? all : ids)
  const takeDown = async () => {
    // The current state includes servers that have joined since the start.
    await down(await findSandbox(name).catch(() => spec), { keepData: false })
    await rm(directory, { recursive: true, force: true })
  }
  const servers = status.servers.map((server) => (disablesAdmin ? { ...server, adminPort: null } : server))
  await Promise.all(servers.map(warmUpAdminServer))
  return {
    status: { ...status, servers },
    connect: status.connect,
    password: () => readFile(status.passwordFile, 'utf8'),
    observe: () => observe(spec),
    stop: (...ids) => stop(spec, orAll(ids)),
    kill: (...ids) => kill(spec, orAll(ids)),
    start: (...ids) => start(spec, orAll(ids), { timeoutMs: TIMEOUT_MS, progress: noProgress }),
    pause: (...ids) => pause(spec, orAll(ids), true),
    resume: (...ids) => pause(spec, orAll(ids), false),
    down: takeDown,
    [Symbol.asyncDispose]: takeDown,
  }
}
