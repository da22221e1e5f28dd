import { suggestionFor } from '../support/did-you-mean.ts'
import { ZkopsError } from '../support/errors.ts'

/** oclif's error classes differ between bundles, so its errors are recognized by these fields. */
export interface OclifError extends Error {
  readonly oclif?: { readonly exit?: number }
  /** The flags that the parser did not recognize. */
  readonly flags?: readonly string[]
  readonly parse?: { readonly input?: { readonly flags?: Readonly<Record<string, unknown>> } }
}

/** In these topics, every command that only reads has --member, so one that rejects the flag writes files. */
const FILE_TOPIC = /^(log|snapshot|data|epoch):/

/** The names of the file arguments that --member can replace. If one is absent, the error has `missing: 'files'`. */
const FILE_ARGUMENTS = ['A', 'B', 'CONFIGS']

export function parserError(error: OclifError, command: string, helpHint: string): ZkopsError {
  const isMemberFlagRejected = error.flags?.some((flag) => /^--member(=|$)/.test(flag))
  if (isMemberFlagRejected && FILE_TOPIC.test(command)) {
    return new ZkopsError('usage', `${command.replaceAll(':', ' ')} writes files, so it cannot use --member`, {
      hint: 'To repair a member, use "zkops data repair --member ID". To work on a copy, make one with "zkops backup create --member ID" and "zkops backup restore".',
    })
  }

  const { message, missing } = summarizeMissingInput(stripOclifWrapper(error.message))
  return new ZkopsError('usage', message, { hint: flagSuggestion(error) ?? helpHint, missing })
}

/** Strips the text that oclif wraps around an error from a flag's parser. */
export function stripOclifWrapper(message: string): string {
  return message
    .replace(/\nSee more help with --help$/, '')
    .replace(/^The following errors? occurred:\s+/, '')
    .replace(/^Parsing (--\S+) *\n\t/, '$1: ')
}

/** Condenses oclif's lines about missing arguments and flags into one sentence. Other messages are unchanged. */
function summarizeMissingInput(message: string): Pick<ZkopsError, 'message' | 'missing'> {
  const missingArgLines = /^Missing \d+ required args?:\n(.*?)(?:\n\n|$)/s.exec(message)?.[1]
  if (missingArgLines !== undefined) {
    const names = missingArgLines.toUpperCase().match(/^\S+/gm)!
    const missing = FILE_ARGUMENTS.includes(names[0]) ? 'files' : 'argument'
    return { message: `missing argument ${names.join(' and ')}`, missing }
  }

  const missingFlagByLine = message.split('\n').map(missingFlagIn)
  // If any line reports something other than a missing flag, oclif's wording is kept.
  if (missingFlagByLine.includes(undefined)) {
    return { message, missing: message.startsWith('Missing ') ? 'argument' : undefined }
  }
  return { message: `missing ${missingFlagByLine.sort().join(', ')}`, missing: 'argument' }
}

/**
 * The flag, or the choice of flags, that a line of oclif's message reports as missing. Undefined for any other line.
 */
function missingFlagIn(line: string): string | undefined {
  const name = /^ *Missing required flag (\S+)$/.exec(line)?.[1]
  if (name !== undefined) return `--${name}`
  const choices = /^ *(?:Exactly|At least) one of .* provided: (.*)$/.exec(line)?.[1]
  if (!choices) return choices
  return `one of ${choices.replaceAll(', ', ' or ')}`
}

function flagSuggestion(error: OclifError): string | undefined {
  const unknownFlag = error.flags?.[0]
  const knownFlags = Object.keys(error.parse?.input?.flags ?? {}).map((name) => `--${name}`)
  if (unknownFlag === '--force' && knownFlags.includes('--execute')) {
    return 'To apply the change without a prompt, pass --execute. If a refusal can be overridden, it names the flag.'
  }
  return unknownFlag === undefined ? undefined : suggestionFor(unknownFlag.split('=', 1)[0]!, knownFlags)
}
