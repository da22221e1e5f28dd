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
  const found = await listInstallations()
  return { versions: found.map(({ version, source, location }) => ({ version, source, location, installed: true })) }
}

export interface SandboxUpOptions extends TaskContext, Omit<UpOptions, 'installation' | keyof TaskContext> {
  readonly zookeeper: string | undefined
  readonly zookeeperHome: string | undefined
}

export async function sandboxUp(options: SandboxUpOptions): Promise<SandboxStatus> {
  const invalid = options.properties.find((property) => !/^[^=\s]+=/.test(property))
  if (invalid !== undefined) throw new ZkopsError('usage', `invalid property "${invalid}": expected key=value`)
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
  const specs = await listSandboxes()
  return { sandboxes: await Promise.all(specs.map((spec) => observe(spec, signal))) }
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
  const { spec, ids } = await resolveServers(options.words)
  if (action === 'start') return start(await withRelease(spec, ids, options), ids, options)
  if (action === 'stop') await stop(spec, ids)
  else if (action === 'kill') await kill(spec, ids)
  else await pause(spec, ids, action === 'pause')
  return observe(spec, options.signal)
}

async function withRelease(
  spec: SandboxSpec,
  ids: readonly number[],
  { zookeeper, progress, signal }: SandboxActOptions,
): Promise<SandboxSpec> {
  if (zookeeper === undefined) return spec
  const { version, location, classPath } = await locate({ version: zookeeper, progress, signal })
  let upgraded = spec
  for (const id of ids) upgraded = await upgradeServer(spec.name, id, { zookeeper: version, location, classPath })
  return upgraded
}

export interface SandboxDownResult {
  readonly name: string
  readonly dir: string
  /** The files were kept. */
  readonly kept: boolean
}

export async function sandboxDown(name: string | undefined, keepData: boolean): Promise<SandboxDownResult> {
  const spec = await findSandbox(name)
  await down(spec, { keepData })
  const members = spec.servers.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
  await forgetEnsemble({ ensemble: spec.name, members, inventory: stateFile(spec.name) })
  return { name: spec.name, dir: spec.dir, kept: keepData }
}

const CHUNK_BYTES = 1 << 16
const FOLLOW_MS = 200

/** Streams a server's log from the start. With `follow`, also streams appended data until the signal fires. */
export async function* sandboxLogs(
  words: readonly string[],
  { follow, signal }: { readonly follow: boolean; readonly signal: AbortSignal },
): AsyncGenerator<Uint8Array> {
  const { spec, ids } = await resolveServers(words)
  if (ids.length !== 1) throw new ZkopsError('usage', `specify one server of ${spec.name}: ${ids.join(', ')}`)
  const logFile = (await observe(spec, signal)).servers.find(({ id }) => id === ids[0])!.logFile
  const handle = await open(logFile, 'r')
  try {
    for (;;) {
      const chunk = new Uint8Array(CHUNK_BYTES)
      const { bytesRead } = await handle.read(chunk, 0, CHUNK_BYTES, null)
      if (bytesRead > 0) yield chunk.subarray(0, bytesRead)
      else if (!follow || signal.aborted) return
      else await sleep(FOLLOW_MS, undefined, { signal }).catch(() => {})
    }
  } finally {
    await handle.close()
  }
}

async function resolveServers(words: readonly string[]): Promise<{ spec: SandboxSpec; ids: readonly number[] }> {
  const serverPattern = /^(?:server\.)?(\d+)$/
  const names = (await listSandboxes()).map(({ name }) => name)
  const hasName = words[0] !== undefined && (names.includes(words[0]) || !serverPattern.test(words[0]))
  const spec = await findSandbox(hasName ? words[0] : undefined)
  const ids = words.slice(hasName ? 1 : 0).map((word) => {
    const id = Number(serverPattern.exec(word)?.[1] ?? Number.NaN)
    if (spec.servers.some((server) => server.id === id)) return id
    const known = spec.servers.map((server) => server.id).join(', ')
    throw new ZkopsError('usage', `${spec.name} has no server ${word}`, { hint: `Use one of these ids: ${known}.` })
  })
  return { spec, ids: ids.length > 0 ? ids : spec.servers.map(({ id }) => id) }
}
