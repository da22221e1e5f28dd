/*
 * The lifecycle of a sandbox:
 *
 * up     1. Under the lock, the name and ports are chosen and recorded (reserve.ts). `down` can now find the sandbox.
 *        2. The files are written (files.ts), and all servers are started (servers.ts).
 *        3. The servers are polled until all serve. If one exits or the timeout expires, the sandbox is removed, and
 *           the error includes the reason from the server's log.
 * down   Stops the servers, removes the files, and removes the state last, so an interrupted `down` can be repeated.
 *
 * Guarantees: a server runs only while its sandbox is recorded. Only processes with a known pid and start time are
 * signalled. Only files that the sandbox created are removed.
 */

import { cp, rm } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Progress } from '../support/progress.ts'
import { removeFiles, serverFiles, writeFiles } from './files.ts'
import type { Installation } from './locate.ts'
import { isServing, observe, type SandboxStatus } from './observe.ts'
import { forbidStart, isPaused, isRunning, type ProcessIdentity, signalProcess, waitForExit } from './process.ts'
import { findJava } from './programs.ts'
import { reserve } from './reserve.ts'
import { launch, processesOf, serversWithIds } from './servers.ts'
import { removeState, type SandboxSpec } from './state.ts'
import { waitUntilServing } from './wait.ts'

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
  /** The servers get the data of a backup. */
  readonly isRestored?: boolean
  readonly timeoutMs: number
  readonly progress: Progress
  readonly signal?: AbortSignal | undefined
}

export type WaitOptions = Pick<UpOptions, 'timeoutMs' | 'progress' | 'signal'>

const STOP_TIMEOUT_MS = 15_000
const PAUSE_POLLS = 100
const PAUSE_POLL_MS = 20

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
