/*
 * Runs a POSIX shell script on a member, through its `exec`, or on this machine.
 *
 * The script is the single argument of `sh -c`, so an executor that loses the quoting runs no part of it. kubectl puts
 * that argument into a URL, which proxies limit to 8 KiB. A long script therefore goes to standard input. If the
 * executor forwards none, or the script needs it for data, the script is sent as an argument, compressed if the member can decompress it.
 *
 * A script prints `section KIND DETAIL`, and `try COMMAND` attaches a failure to the current section. A section counts
 * only once the next one has begun. Process 1 of a container may be the JVM, which reaps no orphans, so every process
 * of a script needs a parent that waits for it.
 */

import { randomBytes } from 'node:crypto'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { scriptTemplate } from '../../support/script-template.ts'
import { quoted } from '../../support/shell-words.ts'
import { exactSizeText } from '../../support/size.ts'
import { containerOf } from '../platform/container.ts'
import { type Executor, type Invocation, throughExec } from './command.ts'
import { type Frame, FrameReader, withPrelude, wrapInFrame } from './frame.ts'
import { type RunOptions, runCommand } from './run.ts'
import { executorName, explainIncompleteFrame, type FailureContext } from './script-failure.ts'
import { loader, type Transport } from './script-loader.ts'
import { scriptTimeoutMs } from './time-limit.ts'

export interface ScriptOptions extends FailureContext {
  readonly timeoutMs?: number | undefined
  /** The positional parameters of the script. */
  readonly args?: readonly string[]
  readonly input?: RunOptions['input']
  /** The script is terminated if its output exceeds this size. */
  readonly maxBytes?: number
  /** Receives the script's output as it arrives, without a size limit. The result then holds only its tail. */
  readonly onOutput?: (bytes: Buffer) => void
  readonly backlog?: RunOptions['backlog']
  /** Receives all output so far, whenever more has arrived. */
  readonly onText?: (text: string) => void
}

export interface ScriptResult extends Frame {
  /**
   * Why the script did not finish: `server.timeout`, `input.too-long`, `stopped.command` if the host was not reached,
   * or `refused.executor` if `exec` is unusable. The partial output is kept.
   */
  readonly failure: ZkopsError | undefined
  readonly startedMs: number
}

const OUTPUT_WAIT_MS = 2000
const STREAM_WAIT_MS = 30_000
const MAX_BYTES = 32 << 20
const MAX_ENCODED_BYTES = 4096

/** How to send long scripts to each executor that does not forward standard input. */
const fallbacks = new Map<string, Transport>()

/** Returns a script of templates/exec without its comments and indentation. */
export function packagedScript(name: string): string {
  return scriptTemplate(`${name}.sh`)
}

/** Throws `usage` for an invalid `exec`, `interrupted`, and whatever `onOutput` throws. */
export async function runScript(executor: Executor, script: string, options: ScriptOptions): Promise<ScriptResult> {
  if (executor.reachesStopped && containerOf(executor) !== undefined) {
    const { temporaryFor } = await import('../platform/stopped.ts')
    const temporary = await temporaryFor(executor, options.signal)
    return runScript({ ...executor, reachesStopped: false }, script, { ...options, temporary })
  }

  const { args = [], input } = options
  const program = withPrelude(args.length === 0 ? script : `set -- ${args.map(quoted).join(' ')}\n${script}`)
  const urlQuery = new URLSearchParams({ command: quoted(wrapInFrame(program, '')) }).toString()
  const fitsInUrl = urlQuery.length <= MAX_ENCODED_BYTES
  const isStdinTaken = input !== undefined
  const needsStdinAndNoUrl = isStdinTaken && containerOf(executor) === undefined
  if (executor.exec === null || needsStdinAndNoUrl || fitsInUrl) {
    return send(executor, program, 'argument', options)
  }

  const key = throughExec('', executor.exec, executor).text
  const result = await send(executor, program, fallbacks.get(key) ?? (isStdinTaken ? 'compressed' : 'stdin'), options)
  const resend = result.sections.find(({ kind }) => kind === 'resend')
  if (resend === undefined) return result
  const transport = resend.detail === 'compressed' ? 'compressed' : 'argument'
  fallbacks.set(key, transport)
  return send(executor, program, transport, options)
}

async function send(
  executor: Executor,
  program: string,
  transport: Transport,
  options: ScriptOptions,
): Promise<ScriptResult> {
  const { signal, maxBytes = MAX_BYTES } = options
  const timeoutMs = scriptTimeoutMs(options.timeoutMs)
  const name = executorName(executor, options)
  const mark = `zkops${randomBytes(8).toString('hex')}`
  const { code, input = options.input } = loader(program, transport, mark)
  const shell = `sh -c ${quoted(wrapInFrame(code, mark))}`
  const command = { ...invocationOf(executor, shell, { temporary: options.temporary, input }), text: name }

  const reader = new FrameReader(mark, options.onOutput)
  const tooLongError = new ZkopsError('input.too-long', `the output exceeds ${exactSizeText(maxBytes)}`)
  const onOutput = (piece: Buffer): void => {
    reader.add(piece)
    options.onText?.(reader.text())
    if (reader.size > maxBytes && options.onOutput === undefined) throw tooLongError
  }
  const outputWaitMs = options.onOutput === undefined ? OUTPUT_WAIT_MS : STREAM_WAIT_MS
  const startedMs = Date.now()
  const runOptions = {
    timeoutMs,
    signal,
    input,
    outputWaitMs,
    onOutput,
    backlog: options.backlog,
    hasStarted: () => reader.isOpen,
    isComplete: () => reader.isComplete,
  }
  const outcome = await runCommand(command, runOptions).catch((error) => {
    if (isCode(error, 'environment.command')) return new ZkopsError('stopped.command', error.message, { cause: error })
    if (error === tooLongError || isCode(error, 'server.timeout')) return error as ZkopsError
    throw error
  })

  const frame = reader.finish()
  const result = (failure?: ZkopsError): ScriptResult => ({ ...frame, failure, startedMs })
  if (outcome instanceof ZkopsError) return result(outcome)
  if (frame.exitCode !== null) return result()
  return result(await explainIncompleteFrame(executor, { outcome, reader, mark }, options))
}

/** A container tool needs other arguments than those of `exec` to forward input, or to start a temporary container. */
function invocationOf(
  executor: Executor,
  shell: string,
  { temporary, input }: Pick<ScriptOptions, 'temporary' | 'input'>,
): Invocation {
  const needsOtherArgs = temporary !== undefined || input !== undefined
  const container = needsOtherArgs ? containerOf(executor) : undefined
  return container?.enter(shell, temporary) ?? throughExec(shell, executor.exec, executor)
}
