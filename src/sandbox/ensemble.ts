/*
 * The lifecycle of a sandbox:
 *
 * up     1. Under the lock, the name and ports are chosen and recorded (state.ts). `down` can now find the sandbox.
 *        2. The files are written (files.ts), and all servers are started (process.ts).
 *        3. The servers are polled until all serve. If one exits or the timeout expires, the sandbox is removed, and
 *           the error includes the reason from the server's log.
 * down   Stops the servers, removes the files, and removes the state last, so an interrupted `down` can be repeated.
 *
 * Guarantees: a server runs only while its sandbox is recorded. Only processes with a known pid and start time are
 * signalled. Only files that the sandbox created are removed.
 */

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { cp, readdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { interrupted, ZkopsError } from '../support/errors.ts'
import type { Progress } from '../support/progress.ts'
import { textOrEmpty } from '../support/text-or-empty.ts'
import { sandboxesDirectory } from './directories.ts'
import { removeFiles, restoreMembership, serverFiles, writeFiles } from './files.ts'
import { ownJvmFlags, sharedJvmFlags } from './jvm-flags.ts'
import type { Installation } from './locate.ts'
import { newServers } from './new-servers.ts'
import { identityOf, isServing, isTlsPortPending, observe, type SandboxServer, type SandboxStatus } from './observe.ts'
import {
  forbidStart,
  isPaused,
  isRunning,
  type ProcessIdentity,
  signalProcess,
  spawnServer,
  waitForExit,
} from './process.ts'
import { findJava } from './programs.ts'
import { listSandboxes, removeState, type SandboxSpec, type ServerSpec, withLock, writeState } from './state.ts'

export interface UpOptions extends Pick<SandboxSpec, 'properties' | 'jvmFlags'> {
  readonly installation: Installation
  readonly name?: string | undefined
  /** The sandbox directory, which must be new or empty (default: in the state directory). */
  readonly dir?: string | undefined
  readonly members: number
  readonly observers: number
  readonly standalone: boolean
  /** Selects a static configuration with default settings. */
  readonly static?: boolean
  /** A data directory that is copied to every server before the first start. */
  readonly seed?: string | undefined
  readonly timeoutMs: number
  readonly progress: Progress
  readonly signal?: AbortSignal | undefined
}

export type WaitOptions = Pick<UpOptions, 'timeoutMs' | 'progress' | 'signal'>

const FIRST_SERVER_ID = 1
const POLL_MS = 100
const STOP_TIMEOUT_MS = 15_000
const PAUSE_POLLS = 100
const PAUSE_POLL_MS = 20
const ERROR_LINE = / (ERROR|FATAL) |Exception|Caused by|Error:|Unrecognized|Invalid/
const SHOWN_LOG_LINES = 4

/** Throws `refused.*` if the name or directory is in use, `server.start-failed`, and `environment.*`. */
export async function up(options: UpOptions): Promise<SandboxStatus> {
  const java = findJava()
  const spec = await reserve(options)
  try {
    await writeFiles(spec)
    const { seed } = options
    if (seed !== undefined) {
      for (const server of spec.servers) await cp(seed, serverFiles(spec, server).dataDir, { recursive: true })
    }
    for (const server of spec.servers) launch(java, spec, server)
    return await waitUntilServing(spec, options)
  } catch (error) {
    await down(spec, { keepData: false })
    throw error
  }
}

async function reserve(options: UpOptions): Promise<SandboxSpec> {
  const { installation } = options
  return withLock(async () => {
    const sandboxes = await listSandboxes()
    const name = options.name ?? freeName(sandboxes.map((other) => other.name))
    checkName(name, sandboxes)

    const dir = resolve(options.dir ?? join(sandboxesDirectory(), name))
    // The directory is created only after the state is written, so that `down` can find all files.
    const existingFiles = await readdir(dir).catch(() => [])
    if (existingFiles.length > 0) {
      throw new ZkopsError('refused.not-empty', `${dir} is not empty`, {
        file: dir,
        hint: 'Specify a new or empty directory.',
      })
    }

    const servers = await newServers(rolesOf(options), FIRST_SERVER_ID, installation.version, sandboxes)
    const spec: SandboxSpec = {
      name,
      dir,
      zookeeper: installation.version,
      location: installation.location,
      classPath: installation.classPath,
      jvmFlags: options.jvmFlags,
      properties: options.properties,
      createdAt: new Date().toISOString(),
      servers,
      ...(options.static ? { staticIds: servers.map(({ id }) => id) } : {}),
    }
    await writeState(spec)
    return spec
  })
}

const SANDBOX_NAME = /^\w[\w.-]{0,62}$/

function checkName(name: string, sandboxes: readonly SandboxSpec[]): void {
  // The state file of a sandbox is NAME.json, so a name must not end in .json.
  if (!SANDBOX_NAME.test(name) || name.endsWith('.json')) {
    throw new ZkopsError('usage', `invalid sandbox name "${name}": use letters, digits, "-" and "_"`)
  }
  if (sandboxes.some((sandbox) => sandbox.name === name)) {
    throw new ZkopsError('refused.name-taken', `sandbox ${name} already exists`, {
      hint: `Choose another name, or remove the sandbox: zkops sandbox down ${name}`,
    })
  }
}

function rolesOf({ standalone, members, observers }: UpOptions): readonly ServerSpec['role'][] {
  if (standalone) return ['standalone']
  return Array.from({ length: members + observers }, (_, i) => (i < members ? 'participant' : 'observer'))
}

function freeName(takenNames: readonly string[]): string {
  for (let n = 1; ; n++) {
    const name = n === 1 ? 'sandbox' : `sandbox-${n}`
    if (!takenNames.includes(name) && !existsSync(join(sandboxesDirectory(), name))) return name
  }
}

/** Polls until all servers serve. Throws `server.start-failed` with the reason from the failing server's log. */
export async function waitUntilServing(
  spec: SandboxSpec,
  { timeoutMs, progress, signal }: WaitOptions,
): Promise<SandboxStatus> {
  const deadline = performance.now() + timeoutMs
  progress.start(`waiting for ${spec.servers.length} servers`, spec.servers.length)
  for (;;) {
    if (signal?.aborted) throw interrupted()
    const status = await observe(spec, signal)
    if (isServing(status) && !(await isTlsPortPending(spec, status.servers[0]!))) {
      progress.finish()
      return status
    }

    const timedOut = performance.now() > deadline
    // A missing pid file does not mean that the server has exited, because it may not be written yet.
    const hasExited = (id: number): boolean => !processesOf(spec, [id]).every(isRunning)
    const exitedServer = status.servers.find(({ id, state }) => state === 'down' && hasExited(id))
    if (exitedServer !== undefined) throw await startFailure(spec, exitedServer, 'exited during startup')
    if (timedOut) {
      const server =
        status.servers.find(({ state }) => state === 'starting' || state === 'looking') ?? status.servers[0]!
      throw await startFailure(spec, server, `is not serving after ${timeoutMs / 1000} s (${server.state})`)
    }

    progress.update(status.servers.filter(({ state }) => state !== 'starting' && state !== 'down').length)
    await sleep(POLL_MS)
  }
}

async function startFailure(
  { name }: SandboxSpec,
  { id, logFile }: SandboxServer,
  problem: string,
): Promise<ZkopsError> {
  return new ZkopsError('server.start-failed', `server ${id} of ${name} ${problem}`, { hint: await logReason(logFile) })
}

/** Returns the last error lines of a server's log, or its last lines if there are no errors. */
async function logReason(logFile: string): Promise<string> {
  const lines = (await textOrEmpty(logFile)).trimEnd().split('\n')
  const errorLines = lines.filter((line) => ERROR_LINE.test(line))
  return (errorLines.length > 0 ? errorLines : lines).slice(-SHOWN_LOG_LINES).join('\n')
}

/** Starts a server without waiting for it. Does nothing if it is already running. */
export function startInBackground(spec: SandboxSpec, id: number): void {
  if (processOf(spec, id) !== undefined) return
  for (const server of serversWithIds(spec, [id])) launch(findJava(), spec, server)
}

/** Returns undefined if the server is not running. */
export function processOf(spec: SandboxSpec, id: number): ProcessIdentity | undefined {
  return processesOf(spec, [id]).find(isRunning)
}

/** Starts the stopped servers in `ids`, and waits until all running servers serve. */
export async function start(spec: SandboxSpec, ids: readonly number[], options: WaitOptions): Promise<SandboxStatus> {
  const java = findJava()
  const initialStatus = await observe(spec, options.signal)
  if (isServing(initialStatus)) return initialStatus
  for (const server of serversWithIds(spec, ids)) {
    if (initialStatus.servers.find(({ id }) => id === server.id)?.state === 'down') launch(java, spec, server)
  }
  const awaitedSpec = serversToAwait(spec, ids, initialStatus)
  // No server can serve without a quorum, so wait only if a majority is running.
  if (voterCount(awaitedSpec) > voterCount(spec) / 2) {
    await waitUntilServing(awaitedSpec, options)
  }
  return observe(spec, options.signal)
}

const voterCount = ({ servers }: SandboxSpec): number => servers.filter(({ role }) => role !== 'observer').length

/** Returns the servers to wait for: those in `ids`, and those that were neither down nor paused. */
export function serversToAwait(spec: SandboxSpec, ids: readonly number[], initialStatus: SandboxStatus): SandboxSpec {
  const isIdle = (id: number) =>
    initialStatus.servers.some((server) => server.id === id && (server.state === 'down' || server.state === 'paused'))
  return { ...spec, servers: spec.servers.filter(({ id }) => ids.includes(id) || !isIdle(id)) }
}

/** Sends SIGTERM and waits. A server that does not exit in time gets SIGKILL. */
export async function stop(spec: SandboxSpec, ids: readonly number[]): Promise<void> {
  await Promise.all(
    processesOf(spec, ids).map(async (identity) => {
      if (!signalProcess(identity, 'SIGTERM')) return
      // A paused process handles the signal only after it resumes.
      signalProcess(identity, 'SIGCONT')
      if (!(await waitForExit(identity, STOP_TIMEOUT_MS))) await killProcess(identity)
    }),
  )
}

/** Sends SIGKILL and waits until the processes have exited. */
export async function kill(spec: SandboxSpec, ids: readonly number[]): Promise<void> {
  await Promise.all(processesOf(spec, ids).map(killProcess))
}

async function killProcess(identity: ProcessIdentity): Promise<void> {
  if (signalProcess(identity, 'SIGKILL')) await waitForExit(identity, STOP_TIMEOUT_MS)
}

/** Sends SIGSTOP or SIGCONT and waits until it has taken effect. */
export async function pause(spec: SandboxSpec, ids: readonly number[], paused: boolean): Promise<void> {
  for (const identity of processesOf(spec, ids)) {
    if (!signalProcess(identity, paused ? 'SIGSTOP' : 'SIGCONT')) continue
    for (let polls = 0; polls < PAUSE_POLLS; polls++) {
      if (!isRunning(identity) || isPaused(identity) === paused) break
      await sleep(PAUSE_POLL_MS)
    }
  }
}

/** Kills all servers and removes the sandbox. With `keepData`, they are stopped gracefully and the files are kept. */
export async function down(spec: SandboxSpec, { keepData }: { readonly keepData: boolean }): Promise<void> {
  const ids = spec.servers.map(({ id }) => id)
  const pidFiles = spec.servers.map((server) => serverFiles(spec, server).pidFile)
  // A server that is being launched has no pid file yet. A ".stop" file beside it keeps that server from starting.
  await Promise.all(pidFiles.map(forbidStart))
  if (keepData) {
    await stop(spec, ids)
    await Promise.all(pidFiles.flatMap((file) => [file, `${file}.stop`]).map((file) => rm(file, { force: true })))
  } else {
    await kill(spec, ids)
    await removeFiles(spec)
  }
  await removeState(spec.name)
}

const processesOf = (spec: SandboxSpec, ids: readonly number[]): readonly ProcessIdentity[] =>
  serversWithIds(spec, ids).flatMap((server) => identityOf(spec, server) ?? [])

function serversWithIds(spec: SandboxSpec, ids: readonly number[]): readonly ServerSpec[] {
  return spec.servers.filter(({ id }) => ids.includes(id))
}

function launch(java: string, spec: SandboxSpec, server: ServerSpec): void {
  const { directory, config, pidFile, logFile, jvmFlags } = serverFiles(spec, server)
  // Remove the stale pid file of an earlier run.
  rmSync(pidFile, { force: true })
  restoreMembership(spec, server)
  spawnServer({
    cwd: directory,
    pidFile,
    logFile,
    command: [
      java,
      // Configure both loggers, because the one in use depends on the release and the distribution.
      `-Dlog4j.configuration=file:${join(directory, 'log4j.properties')}`,
      `-Dlogback.configurationFile=${join(directory, 'logback.xml')}`,
      ...sharedJvmFlags(spec),
      ...ownJvmFlags(existsSync(jvmFlags) ? readFileSync(jvmFlags, 'utf8') : ''),
      '-cp',
      (server.upgraded ?? spec).classPath.join(':'),
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      config,
    ],
  })
}
