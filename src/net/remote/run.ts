/*
 * Runs a command on or for a member:
 *
 * 1. It has no terminal, and only the given input. Secrets are passed as input, never as arguments.
 * 2. Only the end of its output is kept.
 * 3. It is finished when the process exits, even if a child keeps the output open. On timeout or interruption, the
 *    whole process group is terminated. A process that cannot be killed is not awaited.
 * 4. One of zkops's own scripts is finished when its output is complete, and is ended as supervise.ts describes.
 */

import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { onAbort } from '../../support/on-abort.ts'
import { ensureWatchdog } from '../../support/watchdog.ts'
import type { Invocation, MemberCommand } from './command.ts'
import { commandStarter, type Spawned, spawnGroup } from './process-group.ts'
import { RunningCommand } from './running-command.ts'
import { openSession, SESSION_WAIT } from './shared-ssh.ts'

export interface RunOptions {
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** If the stream fails, the command is aborted with that error. */
  readonly input?: string | Uint8Array | (() => Readable) | undefined
  /** How long to wait for standard output to close after the process has exited. */
  readonly outputWaitMs?: number
  /** Receives all of standard output as it arrives. If it throws, the command is aborted with that error. */
  readonly onOutput?: (piece: Buffer) => void
  /** Called after `onOutput`. If it returns a promise, no more output is read until that has resolved. */
  readonly backlog?: (() => Promise<void> | undefined) | undefined
  /** Given for zkops's own scripts. Returns whether the output so far shows that the script has ended. */
  readonly isComplete?: () => boolean
}

export interface CommandResult {
  /** Null if a signal terminated the process, or if it outlives its script. */
  readonly exitCode: number | null
  readonly stdout: Buffer
  readonly stderr: string
  /** Standard output and standard error, interleaved. */
  readonly output: string
}

const SUMMARY_LINES = 2
const MAX_SUMMARY_CHARS = 300

/** Throws `environment.command` if the command cannot be started, `server.timeout` and `interrupted`. */
export async function runCommand(command: MemberCommand, options: RunOptions): Promise<CommandResult> {
  const { timeoutMs, signal } = options
  // Only zkops's own scripts have `isComplete`.
  const spawn = options.isComplete === undefined ? await commandStarter() : spawnScript
  signal.throwIfAborted()
  const cancellation = new AbortController()
  let delayText = ''
  const timeoutError = (): ZkopsError =>
    new ZkopsError('server.timeout', `${command.text} did not finish within ${timeoutMs / 1000} s${delayText}`)
  const timer = setTimeout(() => cancellation.abort(timeoutError()), timeoutMs)
  const abort = () => cancellation.abort(signal.reason)
  onAbort(signal, abort)

  try {
    for (;;) {
      const result = await runInSession(command, { ...options, signal: cancellation.signal }, spawn, timer)
      if (result !== 'refused') return result
      delayText = `, ${SESSION_WAIT}`
    }
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', abort)
  }
}

async function runInSession(
  command: MemberCommand,
  options: RunOptions,
  spawn: typeof spawnScript,
  timer: NodeJS.Timeout,
): Promise<CommandResult | 'refused'> {
  const session = await openSession(command, options.signal)
  let child: ChildProcess | undefined
  try {
    const spawned = spawnCommand(command, session.invocation, options, spawn)
    child = spawned.child
    if (child.pid === undefined) throw cannotStartError(command.text, await spawned.startError())
    const result = await new RunningCommand(child, child.pid, options, timer).complete()
    if (session.wasRefused(result.output)) return 'refused'
    const connectionErrors = await session.connectionErrors(result.exitCode)
    return { ...result, stderr: result.stderr + connectionErrors, output: result.output + connectionErrors }
  } finally {
    const hasPrintedNothing = (child?.stdout as Socket | undefined)?.bytesRead === 0
    session.end(options.signal.aborted && hasPrintedNothing)
  }
}

function spawnScript(invocation: Invocation, stdin: 'ignore' | 'pipe'): Spawned {
  ensureWatchdog()
  const child = spawnGroup(invocation, stdin, true)
  return { child, startError: () => new Promise((resolve) => child.once('error', resolve)) }
}

function spawnCommand(
  { text, mergesOutput }: MemberCommand,
  invocation: Invocation,
  { input }: RunOptions,
  spawn: typeof spawnScript,
): Spawned {
  const withMergedOutput = {
    program: 'sh',
    args: ['-c', 'exec "$@" 2>&1', 'sh', invocation.program, ...invocation.args],
  }
  try {
    return spawn(mergesOutput ? withMergedOutput : invocation, input === undefined ? 'ignore' : 'pipe')
  } catch (error) {
    throw cannotStartError(text, error)
  }
}

/** The last lines of error output, joined into one short line. */
export function lastLines(text: string): string {
  return text.trim().split(/\r?\n/).slice(-SUMMARY_LINES).join('; ').slice(-MAX_SUMMARY_CHARS)
}

function cannotStartError(text: string, cause: unknown): ZkopsError {
  const why = systemErrorCode(cause) ?? 'unknown'
  return new ZkopsError('environment.command', `cannot start ${text} (${why})`, {
    cause,
    hint: 'Check that the program is installed on this host and that the command in the inventory is correct.',
  })
}
