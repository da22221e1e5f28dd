import { printable, type Style } from '../render/common/style.ts'
import { fileError, ZkopsError } from '../support/errors.ts'
import type { Count } from '../support/json-types.ts'
import { namesIn } from './advice/user-text.ts'
import { ExitCode, exitCodeOf } from './exit-codes.ts'
import { type OclifError, parserError, stripOclifWrapper } from './parser-error.ts'
import { redactError } from './redact-error.ts'
import { type ErrorContext, usageHint } from './usage-hint.ts'

/**
 * @description Printed instead of the result when a command fails under --json.
 * @closed
 */
export interface ErrorDocument {
  readonly error: {
    readonly code: string
    readonly message: string
    readonly hint?: string | undefined
    readonly file?: string | undefined
    readonly offset?: Count | undefined
  }
}

export interface DescribedError {
  readonly exitCode: number
  readonly json: ErrorDocument
  readonly text: (style: Style) => string
}

/** Converts any thrown value to an exit code, a JSON document, and a message with a hint. */
export function describeError(thrown: unknown, context: ErrorContext): DescribedError {
  const error = asZkopsError(thrown, context)
  const exitCode = exitCodeOf(error)
  const { code, offset } = error
  const redactedError = redactError(error, { argv: [], environment: process.env, ...context })
  const { file, stack: trace } = redactedError
  const { advice = (text) => text, argv = [] } = context
  const fileNames = namesIn(file ?? '')
  // A message repeats an argument as it was typed. A hint quotes it.
  const message = advice(redactedError.message, [...fileNames, ...argv])
  const bareHint =
    code === 'usage' || code === 'input.missing' ? usageHint(error, redactedError, context) : redactedError.hint
  const hint = error.readings === undefined ? bareHint && advice(bareHint, fileNames) : context.repeat?.(error.readings)
  return {
    exitCode,
    json: { error: { code, message, hint, file, offset } },
    text(style) {
      const location = offset === undefined || file === undefined ? '' : ` (${printable(file)}, offset ${offset})`
      const stack = exitCode === ExitCode.Bug ? `${trace}\n` : ''
      const hintLine = hint === undefined ? '' : `${style.color.dim('→')} ${multiLine(hint)}\n`
      return `${style.color.red('error:')} ${multiLine(message)}${location}\n${stack}${hintLine}`
    },
  }
}

/** Keeps the line breaks in a message and escapes all other control characters. */
function multiLine(text: string): string {
  return text.split('\n').map(printable).join('\n')
}

function asZkopsError(thrown: unknown, { bin, command }: ErrorContext): ZkopsError {
  const commandLine = command === undefined ? bin : `${bin} ${command.replaceAll(':', ' ')}`
  const helpHint = `See ${commandLine} --help.`
  if (thrown instanceof ZkopsError) {
    const message = stripOclifWrapper(thrown.message)
    return message === thrown.message ? thrown : new ZkopsError(thrown.code, message, { hint: thrown.hint ?? helpHint })
  }
  const { path, syscall } = (thrown ?? {}) as NodeJS.ErrnoException
  if (syscall === 'uv_cwd') {
    const hint = 'Change to a directory that exists, and repeat the command.'
    return new ZkopsError('input.missing', 'the working directory no longer exists', { hint })
  }
  if (path !== undefined) {
    const pathError = fileError(thrown, path)
    if (pathError instanceof ZkopsError) return pathError
  }

  const error = thrown as OclifError
  if (error?.oclif?.exit === ExitCode.Usage) {
    return parserError(error, command ?? '', helpHint)
  }
  return new ZkopsError('bug', `internal error in zkops: ${error?.message ?? String(thrown)}`, {
    hint: 'Please report this bug with the command line, the output above and, if possible, the input file.',
    cause: thrown,
  })
}
