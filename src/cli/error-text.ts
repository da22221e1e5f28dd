import { printable, type Style } from '../render/common/style.ts'
import { fileError, ZkopsError } from '../support/errors.ts'
import type { Count } from '../support/json-types.ts'
import { ExitCode, exitCodeOf } from './exit-codes.ts'
import { connectHint, exampleOf, memberHint, type Usage } from './first-guess.ts'
import { type OclifError, parserError, stripOclifWrapper } from './parser-error.ts'
import { type Invocation, redactParserError, redactSecretArguments, secretArguments } from './secret-arguments.ts'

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

interface ErrorContext extends Partial<Invocation> {
  readonly bin: string
  readonly usage?: Usage
  /** The command has found its server, so an example with another one would mislead. */
  readonly hasTarget?: boolean
}

/** Converts any thrown value to an exit code, a JSON document, and a message with a hint. */
export function describeError(thrown: unknown, context: ErrorContext): DescribedError {
  const error = asZkopsError(thrown, context)
  const exitCode = exitCodeOf(error)
  const { code, offset } = error
  const redactedError = redactError(error, { argv: [], environment: process.env, ...context })
  const { message, file, stack: trace } = redactedError
  const hint =
    code === 'usage' || code === 'input.missing' ? usageHint(error, redactedError, context) : redactedError.hint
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

type RedactedError = Pick<ZkopsError, 'message' | 'hint' | 'file'> & { readonly stack: string | undefined }

/** Derives the hint from the redacted message, so that the hint cannot reveal a hidden argument. */
function usageHint(error: ZkopsError, { message, hint }: RedactedError, context: ErrorContext): string | undefined {
  const { code, missing, hasExample } = error
  const { bin, command, argv = [], usage } = context
  if (context.hasTarget) return hint
  const connectSuggestion = connectHint(message, argv, usage)
  if (connectSuggestion !== undefined) {
    return redactSecretArguments(connectSuggestion, secretArguments({ argv, environment: {} }))
  }

  if (code === 'input.missing') return hint ?? argumentOrderHint(usage)

  const lacksInput = argv.length === 0 || missing !== undefined
  if (!lacksInput || command === undefined || usage === undefined) return hint
  const lines = [hint, memberHint(missing, usage)].filter((line) => line !== undefined)
  const example = hasExample ? undefined : exampleOf(`${bin} ${command.replaceAll(':', ' ')}`, usage)
  if (example !== undefined) lines.push(`Example: ${example}`)
  return lines.length === 0 ? undefined : lines.join('\n  ')
}

/** Some commands take the znode first, and others the files, so a missing file may be a misplaced znode path. */
function argumentOrderHint(usage: Usage | undefined): string | undefined {
  const argumentNames = Object.keys(usage?.args ?? {})
  const order = argumentNames.join(' ').toUpperCase()
  const takesZnodeAndFile = order === 'ZNODE FILES' || order === 'PLACE PATH'
  if (!takesZnodeAndFile) return undefined
  return `That path was read as a file. The order of the arguments is: ${order}`
}

/** The message, hint, file and stack of an error, with potentially secret arguments redacted. */
function redactError(error: ZkopsError, invocation: Invocation): RedactedError {
  const secrets = secretArguments(invocation)
  const hide = (text: string | undefined): string | undefined => (text ? redactSecretArguments(text, secrets) : text)
  const stack = hide((error.cause as Error | undefined)?.stack ?? error.stack)
  const fileHasSecret = hide(error.file) !== error.file
  const file = fileHasSecret ? undefined : error.file

  // The flag or variable in which a secret was passed instead of the name of the file that failed.
  const misusedFlag = secrets.find((secret) => secret.expectsFile && error.file?.endsWith(secret.text))?.expectsFile
  if (misusedFlag === undefined) {
    return { message: hide(redactParserError(error.message, invocation))!, hint: hide(error.hint), file, stack }
  }
  const hint = `${misusedFlag} takes the name of a file, not its content. The value is not shown, because it may be a secret.`
  return { message: hide(error.message.replaceAll(error.file!, `the file in ${misusedFlag}`))!, hint, file, stack }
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
  const path = (thrown as NodeJS.ErrnoException | null)?.path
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
