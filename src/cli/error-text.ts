import { printable, type Style } from '../render/common/style.ts'
import { suggestionFor } from '../support/did-you-mean.ts'
import { fileError, ZkopsError } from '../support/errors.ts'
import type { Count } from '../support/json-types.ts'
import { ExitCode, exitCodeOf } from './exit-codes.ts'
import { connectHint, exampleOf, memberHint, type Usage } from './first-guess.ts'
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

/** oclif's error classes differ between bundles, so its errors are recognized by these fields. */
interface OclifError extends Error {
  readonly oclif?: { readonly exit?: number }
  /** The flags that the parser did not recognize. */
  readonly flags?: readonly string[]
  readonly parse?: { readonly input?: { readonly flags?: Readonly<Record<string, unknown>> } }
}

/** In these topics, every command that only reads has --member. */
const CHANGES_FILES = /^(log|snapshot|data|epoch):/

/** The arguments that --member can replace. */
const FILE_ARGUMENTS = ['A', 'B', 'CONFIGS']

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
  const parts = redactError(error, { argv: [], environment: process.env, ...context })
  const { message, file, stack: trace } = parts
  const hint = code === 'usage' || code === 'input.missing' ? usageHint(error, parts, context) : parts.hint
  return {
    exitCode,
    json: { error: { code, message, hint, file, offset } },
    text(style) {
      const location = offset === undefined || file === undefined ? '' : ` (${printable(file)}, offset ${offset})`
      const stack = exitCode === ExitCode.Bug ? `${trace}\n` : ''
      const next = hint === undefined ? '' : `${style.color.dim('→')} ${multiLine(hint)}\n`
      return `${style.color.red('error:')} ${multiLine(message)}${location}\n${stack}${next}`
    },
  }
}

type RedactedError = Pick<ZkopsError, 'message' | 'hint' | 'file'> & { readonly stack: string | undefined }

/** Derives the hint from the redacted message, so that the hint cannot reveal a hidden argument. */
function usageHint(error: ZkopsError, { message, hint }: RedactedError, context: ErrorContext): string | undefined {
  const { code, missing, hasExample } = error
  const { bin, command, argv = [], usage } = context
  if (context.hasTarget) return hint
  const connect = connectHint(message, argv, usage)
  if (connect !== undefined) return redactSecretArguments(connect, secretArguments({ argv, environment: {} }))

  // Some commands take the znode first, and others the files.
  const order = Object.keys(usage?.args ?? {})
    .join(' ')
    .toUpperCase()
  if (code === 'input.missing' && hint === undefined && /^(?:ZNODE FILES|PLACE PATH)$/.test(order)) {
    return `That path was read as a file. The order of the arguments is: ${order}`
  }

  const lacksInput = argv.length === 0 || missing !== undefined
  if (code !== 'usage' || !lacksInput) return hint
  if (command === undefined || usage === undefined) return hint
  const example = hasExample ? undefined : exampleOf(`${bin} ${command.replaceAll(':', ' ')}`, usage)
  const lines = [hint, memberHint(missing, usage), example && `Example: ${example}`].filter(
    (line) => line !== undefined,
  )
  return lines.length === 0 ? undefined : lines.join('\n  ')
}

/** The message, hint, file and stack of an error, with potentially secret arguments redacted. */
function redactError(error: ZkopsError, invocation: Invocation): RedactedError {
  const secrets = secretArguments(invocation)
  const hide = (text: string | undefined): string | undefined => text && redactSecretArguments(text, secrets)
  const stack = hide((error.cause as Error | undefined)?.stack ?? error.stack)
  const file = hide(error.file) === error.file ? error.file : undefined
  const source = secrets.find((secret) => secret.expectsFile && error.file?.endsWith(secret.text))?.expectsFile
  if (source === undefined) {
    return { message: hide(redactParserError(error.message, invocation))!, hint: hide(error.hint), file, stack }
  }
  const hint = `${source} takes the name of a file, not its content. The value is not shown, because it may be a secret.`
  return { message: hide(error.message.replaceAll(error.file!, `the file in ${source}`))!, hint, file, stack }
}

/** Keeps the line breaks in a message and escapes all other control characters. */
function multiLine(text: string): string {
  return text.split('\n').map(printable).join('\n')
}

function asZkopsError(thrown: unknown, { bin, command }: ErrorContext): ZkopsError {
  const help = `See ${bin} ${command === undefined ? '' : `${command.replaceAll(':', ' ')} `}--help.`
  if (thrown instanceof ZkopsError) {
    const message = stripOclifWrapper(thrown.message)
    return message === thrown.message ? thrown : new ZkopsError(thrown.code, message, { hint: thrown.hint ?? help })
  }
  const path = (thrown as NodeJS.ErrnoException | null)?.path
  if (path !== undefined) {
    const known = fileError(thrown, path)
    if (known instanceof ZkopsError) return known
  }

  const error = thrown as OclifError
  if (error?.oclif?.exit === ExitCode.Usage) {
    if (error.flags?.some((flag) => /^--member(=|$)/.test(flag)) && CHANGES_FILES.test(command ?? '')) {
      return new ZkopsError('usage', `${command!.replaceAll(':', ' ')} writes files, so it cannot use --member`, {
        hint: 'To repair a member, use "zkops data repair --member ID". To work on a copy, make one with "zkops backup create --member ID" and "zkops backup restore".',
      })
    }
    const { message, missing } = parserProblem(stripOclifWrapper(error.message))
    return new ZkopsError('usage', message, { hint: flagSuggestion(error) ?? help, missing })
  }
  return new ZkopsError('bug', `internal error in zkops: ${error?.message ?? String(thrown)}`, {
    hint: 'Please report this bug with the command line, the output above and, if possible, the input file.',
    cause: thrown,
  })
}

/** Strips the text that oclif wraps around an error from a flag's parser. */
function stripOclifWrapper(message: string): string {
  return message
    .replace(/\nSee more help with --help$/, '')
    .replace(/^The following errors? occurred:\s+/, '')
    .replace(/^Parsing (--\S+) *\n\t/, '$1: ')
}

/** Condenses oclif's lines about missing arguments and flags into one sentence. Other messages are unchanged. */
function parserProblem(message: string): Pick<ZkopsError, 'message' | 'missing'> {
  const args = /^Missing \d+ required args?:\n(.*?)(?:\n\n|$)/s.exec(message)?.[1]
  if (args !== undefined) {
    const names = args.toUpperCase().match(/^\S+/gm)!
    const missing = FILE_ARGUMENTS.includes(names[0]) ? 'files' : 'argument'
    return { message: `missing argument ${names.join(' and ')}`, missing }
  }

  const flags = message.split('\n').map(missingFlagIn)
  if (flags.includes(undefined)) return { message, missing: message.startsWith('Missing ') ? 'argument' : undefined }
  return { message: `missing ${flags.sort().join(', ')}`, missing: 'argument' }
}

/** The flag, or the choice of flags, that a line of oclif's message reports as missing. */
function missingFlagIn(line: string): string | undefined {
  const name = /^ *Missing required flag (\S+)$/.exec(line)?.[1]
  if (name !== undefined) return `--${name}`
  const choices = /^ *(?:Exactly|At least) one of .* provided: (.*)$/.exec(line)?.[1]
  return choices && `one of ${choices.replaceAll(', ', ' or ')}`
}

function flagSuggestion(error: OclifError): string | undefined {
  const unknown = error.flags?.[0]
  const known = Object.keys(error.parse?.input?.flags ?? {}).map((name) => `--${name}`)
  return unknown === undefined ? undefined : suggestionFor(unknown.split('=', 1)[0]!, known)
}
