/*
 * Runs a POSIX shell script on a member, through its `exec`, or on this machine.
 *
 * The script is the single argument of `sh -c`, so an executor that loses the quoting runs no part of it. kubectl puts
 * that argument into a URL, which proxies limit to 8 KiB. A long script therefore goes to standard input. If the
 * executor forwards none, the script is sent again as an argument, compressed if the member can decompress it.
 */

import { randomBytes } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { scriptTemplate } from '../../support/script-template.ts'
import { quoted } from '../../support/shell-words.ts'
import { exactSizeText } from '../../support/size.ts'
import { containerOf } from '../platform/container.ts'
import { type Executor, SUDO_EXEC, throughExec } from './command.ts'
import { type Frame, FrameReader, wrapInFrame } from './frame.ts'
import { type CommandResult, lastLines, type RunOptions, runCommand } from './run.ts'
import { execTimeoutMs, scriptTimeoutMs } from './time-limit.ts'

export interface ScriptOptions {
  readonly signal: AbortSignal
  readonly timeoutMs?: number | undefined
  /** The positional parameters of the script. */
  readonly args?: readonly string[]
  readonly input?: RunOptions['input']
  /** The arguments of the container engine that start a temporary container for the script. */
  readonly temporary?: readonly string[] | undefined
  /** The script is terminated if its output exceeds this size. */
  readonly maxBytes?: number
  /** Receives the script's output as it arrives, without a size limit. The result then holds only its tail. */
  readonly onOutput?: (bytes: Buffer) => void
  readonly backlog?: RunOptions['backlog']
  /** Receives all output so far, whenever more has arrived. */
  readonly onText?: (text: string) => void
  /** The name of the executor in messages. */
  readonly name?: string
}

export const QUOTING_HINT = `For ssh, which splits its arguments again, use "exec: ssh {host}" or "${SUDO_EXEC}".`

/** The pod or container that `exec` enters does not exist. */
export class MissingContainerError extends ZkopsError {}

export interface ScriptResult extends Frame {
  /**
   * Why the script did not finish: `server.timeout`, `input.too-long`, `stopped.command` if the host was not reached,
   * or `refused.executor` if `exec` is unusable. The partial output is kept.
   */
  readonly failure: ZkopsError | undefined
  readonly startedMs: number
}

type Transport = 'argument' | 'stdin' | 'compressed'

const OUTPUT_WAIT_MS = 2000
const STREAM_WAIT_MS = 30_000
const MAX_BYTES = 32 << 20
const MAX_ENCODED_BYTES = 4096
const NOT_FOUND = 127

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
  const program = args.length === 0 ? script : `set -- ${args.map(quoted).join(' ')}\n${script}`
  const urlQuery = new URLSearchParams({ command: quoted(wrapInFrame(program, '')) }).toString()
  const fitsInUrl = urlQuery.length <= MAX_ENCODED_BYTES
  const isStdinTaken = input !== undefined
  if (executor.exec === null || isStdinTaken || fitsInUrl) {
    return send(executor, program, 'argument', options)
  }

  const key = throughExec('', executor.exec, executor).text
  const result = await send(executor, program, fallbacks.get(key) ?? 'stdin', options)
  const resend = result.sections.find(({ kind }) => kind === 'resend')
  if (resend === undefined) return result
  const transport = resend.detail === 'compressed' ? 'compressed' : 'argument'
  fallbacks.set(key, transport)
  return send(executor, program, transport, options)
}

/**
 * Returns the shell code that obtains and runs the program, and its standard input. The code reads the text into `$_p`,
 * and evaluates it only if both its first and its last line arrived. Otherwise it prints a `resend` section, which
 * tells `runScript` the transport to try next. `mark` is the random token of this run, which the frame stores in
 * `$mark`.
 */
function loader(program: string, transport: Transport, mark: string): { code: string; input?: string } {
  if (transport === 'argument') return { code: program }
  // The guard stops any other shell that reads the text, and the last line shows that all of it arrived.
  const text = `[ "$mark" = ${mark} ] || exit 0\n${program}\n#${mark}`
  const run = (otherwise: string): string =>
    `case $_p in "[ "*"#$mark") eval "$_p" </dev/null ;; *) ${otherwise} ;; esac`
  if (transport === 'compressed') {
    // A URL needs three bytes for each slash and plus sign.
    const encoded = gzipSync(text, { level: 9 }).toString('base64').replaceAll('/', '_').replaceAll('+', '.')
    const decompress = `_p=$(echo ${encoded} | tr _. /+ | base64 -d | gzip -dc)`
    return { code: `${decompress}; ${run('section resend argument')}` }
  }
  // Some executors never signal the end of the input, so only the known length is read.
  const read = `_p=; [ -t 0 ] || _p=$(head -c ${Buffer.byteLength(text)})`
  const resend = 'section resend "$({ command -v base64 && command -v gzip; } >/dev/null && echo compressed)"'
  return { code: `${read}; ${run(resend)}`, input: text }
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
  const needsOtherExecArgs = options.temporary !== undefined || input !== undefined
  const container = needsOtherExecArgs ? containerOf(executor) : undefined
  const invocation = container?.enter(shell, options.temporary) ?? throughExec(shell, executor.exec, executor)
  const command = { ...invocation, text: name }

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

const executorName = ({ id }: Executor, { name }: ScriptOptions): string => name ?? `the exec command of server ${id}`

/** An `exec` that has ended before the end of its script's frame. */
interface IncompleteRun {
  readonly outcome: CommandResult
  readonly reader: FrameReader
  readonly mark: string
}

async function explainIncompleteFrame(
  executor: Executor,
  { outcome, reader, mark }: IncompleteRun,
  options: ScriptOptions,
): Promise<ZkopsError> {
  const unusable = (problem: string, hint: string): ZkopsError =>
    new ZkopsError('refused.executor', `${executorName(executor, options)} does not ${problem}`, { hint })

  // A shell that receives the quoted script treats it as the name of a program.
  if (outcome.exitCode === NOT_FOUND && executor.exec?.includes('{command}') && outcome.stderr.includes(mark)) {
    const hint = 'Remove {command} from exec: it is needed only where a second shell splits the arguments, as with ssh.'
    return unusable('remove the quotes around {command}', hint)
  }
  if (outcome.exitCode !== 0) {
    // The output of the script itself is never shown, because it may contain secrets.
    const lastOutput = lastLines(outcome.stderr) || (reader.isOpen ? '' : lastLines(reader.text()))
    return execFailure(executor, lastOutput || `exit code ${outcome.exitCode}`, options)
  }
  if (reader.isOpen) {
    const hint = 'Retry. If this happens again, remove whatever filters the output of exec.'
    return unusable('preserve the output of a command: it was cut off', hint)
  }
  return unusable('preserve the quoting or the output of a command', QUOTING_HINT)
}

/** The platform of a pod or container may know a better reason than `why`. */
async function execFailure(executor: Executor, why: string, options: ScriptOptions): Promise<ZkopsError> {
  if (options.temporary !== undefined) {
    return new ZkopsError('stopped.command', `the temporary container of server ${executor.id} failed: ${why}`)
  }
  const { askPlatform } = await import('../platform/ask.ts')
  const platform = await askPlatform(executor, why, { timeoutMs: execTimeoutMs(0), signal: options.signal })
  const message = `${executorName(executor, options)} failed: ${platform?.reason ?? why}`
  const ExecError = platform?.state === 'missing' ? MissingContainerError : ZkopsError
  return new ExecError('stopped.command', message, { hint: platform?.remedy })
}
