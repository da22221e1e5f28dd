/* The operations of `zkops sandbox`. They resolve the names and ids that the user typed, and delegate to sandbox/. */
import { open } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Role } from '../../config/verdict/server-line.ts'
import { down, kill, pause, start, stop, type UpOptions, up, type WaitOptions } from '../../sandbox/ensemble.ts'
import { installRelease } from '../../sandbox/install.ts'
import { join } from '../../sandbox/join.ts'
import { type Installation, listInstallations, locate } from '../../sandbox/locate.ts'
import { observe, type SandboxStatus } from '../../sandbox/observe.ts'
import { DEFAULT_RELEASE, resolveRelease } from '../../sandbox/releases.ts'
import { findSandbox, listSandboxes, type SandboxSpec, stateFile, upgradeServer } from '../../sandbox/state.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { forgetEnsemble } from './forget.ts'

export type { SandboxStatus } from '../../sandbox/observe.ts'

export interface InstalledVersion extends Pick<Installation, 'version' | 'source' | 'location'> {
  readonly installed: true
}

export interface VersionsResult {
  readonly versions: readonly InstalledVersion[]
}

/** Installs the missing releases in `versions`, or the default release if the list is empty. */
export async function installVersions(versions: readonly string[], context: TaskContext): Promise<VersionsResult> {
  const wanted = (versions.length === 0 ? [DEFAULT_RELEASE] : versions).map(resolveRelease)
  const installed: InstalledVersion[] = []
  for (const version of wanted) {
    installed.push({ version, source: 'cache', location: await installRelease(version, context), installed: true })
  }
  return { versions: installed }
}

/** Lists the available releases and their locations. */
export async function listVersions(): Promise<VersionsResult> {
  const installations = await listInstallations()
  return {
    versions: installations.map(({ version, source, location }) => ({ version, source, location, installed: true })),
  }
}

export interface SandboxUpOptions extends TaskContext, Omit<UpOptions, 'installation' | keyof TaskContext> {
  readonly zookeeper: string | undefined
  readonly zookeeperHome: string | undefined
}

export async function sandboxUp(options: SandboxUpOptions): Promise<SandboxStatus> {
  const invalidProperty = options.properties.find((property) => !/^[^=\s]+=/.test(property))
  if (invalidProperty !== undefined) {
    throw new ZkopsError('usage', `invalid property "${invalidProperty}": expected key=value`)
  }
  const { zookeeper: version, zookeeperHome: home, progress, signal } = options
  const installation = await locate({ version, home, progress, signal })
  return up({ ...options, installation })
}

/** Starts a server that syncs with the ensemble but is not a member yet. */
export async function sandboxJoin(name: string | undefined, role: Role, options: WaitOptions): Promise<SandboxStatus> {
  return join(await findSandbox(name), role, options)
}

export interface SandboxList {
  readonly sandboxes: readonly SandboxStatus[]
}

export async function sandboxLs({ signal }: TaskContext): Promise<SandboxList> {
  const sandboxSpecs = await listSandboxes()
  return { sandboxes: await Promise.all(sandboxSpecs.map((sandbox) => observe(sandbox, signal))) }
}

export async function sandboxStatus(name: string | undefined, { signal }: TaskContext): Promise<SandboxStatus> {
  return observe(await findSandbox(name), signal)
}

export type ServerAction = 'stop' | 'start' | 'kill' | 'pause' | 'resume'

export interface SandboxActOptions extends TaskContext {
  /** The sandbox name, followed by server ids. The name is optional if there is only one sandbox. */
  readonly words: readonly string[]
  readonly timeoutMs: number
  /** A release or release line for `start`. Undefined keeps the current release. */
  readonly zookeeper: string | undefined
}

/** Applies the action to the given servers, or to all if none is given, and returns the resulting status. */
export async function sandboxAct(action: ServerAction, options: SandboxActOptions): Promise<SandboxStatus> {
  const { spec: sandbox, ids } = await resolveServers(options.words)
  if (action === 'start') return start(await switchRelease(sandbox, ids, options), ids, options)
  if (action === 'stop') await stop(sandbox, ids)
  else if (action === 'kill') await kill(sandbox, ids)
  // The remaining actions are `pause` and `resume`, and the last argument selects between them.
  else await pause(sandbox, ids, action === 'pause')
  return observe(sandbox, options.signal)
}

/** Records the requested release for these servers, if there is one, and returns the updated sandbox. */
async function switchRelease(
  sandbox: SandboxSpec,
  ids: readonly number[],
  { zookeeper, progress, signal }: SandboxActOptions,
): Promise<SandboxSpec> {
  if (zookeeper === undefined) return sandbox
  const { version, location, classPath } = await locate({ version: zookeeper, progress, signal })
  let upgraded = sandbox
  for (const id of ids) upgraded = await upgradeServer(sandbox.name, id, { zookeeper: version, location, classPath })
  return upgraded
}

export interface SandboxDownResult {
  readonly name: string
  readonly dir: string
  /** The files were kept. */
  readonly kept: boolean
}

export async function sandboxDown(name: string | undefined, keepData: boolean): Promise<SandboxDownResult> {
  const sandbox = await findSandbox(name)
  await down(sandbox, { keepData })
  const members = sandbox.servers.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
  await forgetEnsemble({ ensemble: sandbox.name, members, inventory: stateFile(sandbox.name) })
  return { name: sandbox.name, dir: sandbox.dir, kept: keepData }
}

const CHUNK_BYTES = 1 << 16
const FOLLOW_POLL_MS = 200

/** Streams a server's log from the start. With `follow`, also streams appended data until the signal fires. */
export async function* sandboxLogs(
  words: readonly string[],
  { follow, signal }: { readonly follow: boolean; readonly signal: AbortSignal },
): AsyncGenerator<Uint8Array> {
  const { spec: sandbox, ids } = await resolveServers(words)
  if (ids.length !== 1) throw new ZkopsError('usage', `specify one server of ${sandbox.name}: ${ids.join(', ')}`)
  const logFile = (await observe(sandbox, signal)).servers.find(({ id }) => id === ids[0])!.logFile
  await using handle = await open(logFile, 'r')
  for (;;) {
    const chunk = new Uint8Array(CHUNK_BYTES)
    const { bytesRead } = await handle.read(chunk, 0, CHUNK_BYTES, null)
    // An abort only cuts the sleep short. The loop then reads what is left, and returns.
    if (bytesRead > 0) yield chunk.subarray(0, bytesRead)
    else if (!follow || signal.aborted) return
    else await sleep(FOLLOW_POLL_MS, undefined, { signal }).catch(() => {})
  }
}

/** Parses `[NAME] [ID...]`. Without ids, all servers of the sandbox are selected. Throws `usage` for an unknown id. */
async function resolveServers(words: readonly string[]): Promise<{ spec: SandboxSpec; ids: readonly number[] }> {
  const serverPattern = /^(?:server\.)?(\d+)$/
  const names = (await listSandboxes()).map(({ name }) => name)
  const hasName = words[0] !== undefined && (names.includes(words[0]) || !serverPattern.test(words[0]))
  const sandbox = await findSandbox(hasName ? words[0] : undefined)
  const ids = words.slice(hasName ? 1 : 0).map((word) => {
    const id = Number(serverPattern.exec(word)?.[1] ?? Number.NaN)
    if (sandbox.servers.some((server) => server.id === id)) return id
    const knownIds = sandbox.servers.map((server) => server.id).join(', ')
    throw new ZkopsError('usage', `${sandbox.name} has no server ${word}`, {
      hint: `Use one of these ids: ${knownIds}.`,
    })
  })
  return { spec: sandbox, ids: ids.length > 0 ? ids : sandbox.servers.map(({ id }) => id) }
}
