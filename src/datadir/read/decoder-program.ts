/*
 * Runs a user's decoder program as `sh -c COMMAND`. It gets the payload on standard input and the context in the
 * environment, and prints the result to standard output.
 *
 * The program runs in its own process group. The group is killed on a timeout, on excessive output, when zkops is
 * interrupted, and after the program exits, in case it left processes running.
 */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { parseJson } from '../../formats/payload/json.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { attempt, interrupted, systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { onAbort } from '../../support/on-abort.ts'

export type ProgramDecoded =
  { readonly kind: 'program'; readonly value: unknown } | { readonly kind: 'program'; readonly error: string }

export interface DecoderProgram {
  readonly command: string
  /** The timeout per payload. */
  readonly timeoutMs?: number | undefined
  readonly signal: AbortSignal
}

interface Exit {
  /** Null if a signal killed the program. */
  readonly code: number | null
  readonly killedBy: string | null
}

const TIMEOUT_MS = 10_000
const MAX_OUTPUT_BYTES = 1 << 20
const MAX_STDERR_BYTES = 4096
const MAX_ERROR_LENGTH = 200
/** The exit codes of a shell that cannot execute or cannot find a program. */
const SHELL_FAILURE_CODES: readonly (number | null)[] = [126, 127]

/** A failure of the program is a result. Throws `environment.program` if it cannot be run, and `interrupted`. */
export async function runDecoder(
  payload: Uint8Array,
  { command, timeoutMs = TIMEOUT_MS, signal }: DecoderProgram,
  contextVariables: Readonly<Record<string, string>>,
): Promise<ProgramDecoded> {
  if (signal.aborted) throw interrupted()
  const child = start(command, contextVariables)
  if (child === null) return { kind: 'program', error: 'the path is too long for an environment variable' }

  let stopReason: string | undefined
  const stop = (why: string) => {
    stopReason ??= why
    killProcessGroup(child)
    // A process that has left the group may keep the pipes open.
    for (const stream of child.stdio) stream?.destroy()
  }
  using _timer = setTimeout(() => stop(`timed out after ${timeoutMs / 1000} s`), timeoutMs)
  using _listener = onAbort(signal, () => stop('interrupted'))

  const stdout = collect(child.stdout, MAX_OUTPUT_BYTES, () => stop(`more than ${MAX_OUTPUT_BYTES} bytes of output`))
  const stderr = collect(child.stderr, MAX_STDERR_BYTES, () => {})
  sendPayload(child, payload)

  try {
    const exit = await waitForExit(child)
    if (signal.aborted) throw interrupted()
    if (stopReason !== undefined) return { kind: 'program', error: stopReason }
    if (exit.code === 0) return { kind: 'program', value: parseOutput(stdout()) }
    return failedResult(exit, firstLine(stderr()))
  } finally {
    killProcessGroup(child)
  }
}

/** Null when the environment is too large. */
function start(
  command: string,
  contextVariables: Readonly<Record<string, string>>,
): ChildProcessWithoutNullStreams | null {
  // An environment variable cannot contain NUL.
  const variables = Object.entries(contextVariables).map(([name, value]) => [name, value.replaceAll('\0', '\ufffd')])
  try {
    return spawn('sh', ['-c', command], { detached: true, env: { ...process.env, ...Object.fromEntries(variables) } })
  } catch (error) {
    if (systemErrorCode(error) === 'E2BIG') return null
    throw cannotRunError((error as Error).message, error)
  }
}

function sendPayload({ stdin }: ChildProcessWithoutNullStreams, payload: Uint8Array): void {
  // The program may exit without reading its input.
  stdin.on('error', () => {})
  // Copy the payload, because the next batch is read into the same buffer.
  stdin.end(Buffer.from(payload))
}

/** Throws `environment.program` if the shell could not run the program at all. */
function failedResult({ code, killedBy }: Exit, reason: string): ProgramDecoded {
  if (SHELL_FAILURE_CODES.includes(code)) throw cannotRunError(reason)
  const exitReason = code === null ? `killed by ${killedBy}` : `exit ${code}`
  return { kind: 'program', error: reason === '' ? exitReason : `${exitReason}: ${reason}` }
}

function waitForExit(child: ChildProcessWithoutNullStreams): Promise<Exit> {
  return new Promise((resolve, reject) => {
    child.on('error', (error) => reject(cannotRunError(error.message, error)))
    child.on('close', (code, killedBy) => resolve({ code, killedBy }))
  })
}

function killProcessGroup({ pid }: ChildProcessWithoutNullStreams): void {
  // The group may have no processes left.
  if (pid !== undefined) attempt(() => process.kill(-pid, 'SIGKILL'))
}

/** Keeps the first `limit` bytes, and calls `onOverflow` if there are more. */
function collect(stream: NodeJS.ReadableStream, limit: number, onOverflow: () => void): () => Uint8Array {
  const pieces: Buffer[] = []
  let left = limit
  stream.on('data', (piece: Buffer) => {
    if (piece.length > left) onOverflow()
    if (left > 0) pieces.push(piece.subarray(0, left))
    left -= Math.min(left, piece.length)
  })
  return () => Buffer.concat(pieces)
}

function parseOutput(output: Uint8Array): unknown {
  const text = textOf(output)
  const json = parseJson(text)
  return json === null ? text.replace(/\r?\n$/, '') : json.value
}

function firstLine(output: Uint8Array): string {
  return (textOf(output).trim().split('\n', 1)[0] ?? '').slice(0, MAX_ERROR_LENGTH)
}

function cannotRunError(reason: string, cause?: unknown): ZkopsError {
  return new ZkopsError('environment.program', `cannot run the decoder program: ${reason}`, {
    hint: 'Pass a valid sh command line to --decode-with.',
    cause,
  })
}
