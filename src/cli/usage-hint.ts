/* Chooses the hint for a wrong command line: --connect, the order of the arguments, or an example. */

import type { Reading, ZkopsError } from '../support/errors.ts'
import { connectHint, type Usage } from './first-guess.ts'
import { exampleOf, memberHint } from './missing-input.ts'
import { type RedactedError, redactSecretArguments } from './redact-error.ts'
import { type Invocation, secretArguments } from './secret-arguments.ts'

export interface ErrorContext extends Partial<Invocation> {
  readonly bin: string
  readonly usage?: Usage
  /** The command has found its server, so an example with another one would mislead. */
  readonly hasTarget?: boolean
  /** Completes the advice in a text, which may repeat `userText`. */
  readonly advice?: (text: string, userText: readonly string[]) => string
  /** The command line for each reading of an ambiguous value. */
  readonly repeat?: (readings: readonly Reading[]) => string
}

/** Derives the hint from the redacted message, so that the hint cannot reveal a hidden argument. */
export function usageHint(
  error: ZkopsError,
  { message, hint }: RedactedError,
  context: ErrorContext,
): string | undefined {
  const { argv = [], usage } = context
  if (context.hasTarget) return hint
  if (message.includes('--format=html') && usage?.flags?.html) return 'For an HTML report, pass --html FILE.'
  const connectSuggestion = connectHint(message, argv, usage)
  if (connectSuggestion !== undefined) {
    return redactSecretArguments(connectSuggestion, secretArguments({ argv, environment: {} }))
  }

  if (error.code === 'input.missing') return hint ?? argumentOrderHint(usage)
  return withInputExample(hint, error, context)
}

/** Extends the hint with the ways to pass the input, if the command line lacks it. */
function withInputExample(
  hint: string | undefined,
  { missing, hasExample }: ZkopsError,
  { bin, command, argv = [], usage }: ErrorContext,
): string | undefined {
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
