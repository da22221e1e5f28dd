/*
 * Runs a command on or for a member:
 *
 * 1. It has no terminal, and only the given input. Secrets are passed as input, never as arguments.
 * 2. Only the end of its output is kept.
 * 3. It is finished when the process exits, even if a child keeps the output open. On timeout or interruption, the
 *    whole process group is terminated. A process that cannot be killed is not awaited.
 * 4. One of zkops's own scripts is finished when its output is complete, and is ended as supervise.ts describes.
 * 5. If its sudo asks for a password, it gets that as sudo/logins.ts describes.
 */

import type { Readable } from 'node:stream'
import type { MemberCommand } from './command.ts'
import { runAsWritten } from './run-as-written.ts'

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
  readonly onErrorOutput?: (piece: Buffer) => void
  /** Given for zkops's own scripts. Returns whether the output so far shows that the script has begun. */
  readonly hasStarted?: () => boolean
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
/** The API server of Kubernetes quotes the URL of an exec, whose query has the script. Its start may be cut off. */
const EXEC_QUERY = /(?:\?|^)[^\s"?]*&output=1[^\s"]*/gm

/** Throws `environment.command` if the command cannot be started, `server.timeout` and `interrupted`. */
export async function runCommand(command: MemberCommand, options: RunOptions): Promise<CommandResult> {
  const mentionsSudo = [command.program, ...command.args].some((word) => word.includes('sudo'))
  if (!mentionsSudo) return runAsWritten(command, options)
  const { runThroughSudo } = await import('./sudo/run.ts')
  return runThroughSudo(command, options)
}

/** The last lines of error output, joined into one short line. */
export function lastLines(text: string): string {
  return text.replace(EXEC_QUERY, '').trim().split(/\r?\n/).slice(-SUMMARY_LINES).join('; ').slice(-MAX_SUMMARY_CHARS)
}
