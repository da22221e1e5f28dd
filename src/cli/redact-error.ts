/* Hides the secrets of a command line in the text of an error, which may end up in a log or a bug report. */

import { resolve } from 'node:path'
import type { ZkopsError } from '../support/errors.ts'
import { type Invocation, KEY_PATTERNS, matchesOf, type SecretArgument, secretArguments } from './secret-arguments.ts'

const HIDDEN = '(hidden)'
/** A shorter secret is redacted only as a whole word, because it may occur inside a word of the message. */
const MIN_DISTINCT_LENGTH = 8
const FLAG = /^(--[a-z-]+(=|$)|-[a-zA-Z]$)/
/** In these commands, an unexpected argument is probably part of a value or an ACL. */
const TAKES_VALUES = /^znode:(create|set|setacl)$/

export type RedactedError = Pick<ZkopsError, 'message' | 'hint' | 'file'> & { readonly stack: string | undefined }

/** The message, hint, file and stack of an error, with potentially secret arguments redacted. */
export function redactError(error: ZkopsError, invocation: Invocation): RedactedError {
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

/** Redacts secrets in a message, including their quoted forms and their forms resolved as paths. */
export function redactSecretArguments(message: string, secrets: readonly SecretArgument[]): string {
  let text = message
  // A secret may contain a shorter one, and would no longer match once that is hidden.
  const longestFirst = secrets.toSorted((a, b) => b.text.length - a.text.length)
  for (const secret of longestFirst) {
    const jsonForm = JSON.stringify(secret.text).slice(1, -1)
    const shellForm = secret.text.replaceAll("'", "'\\''")
    const forms = [secret.text, jsonForm, shellForm]
    if (secret.expectsFile !== undefined) forms.unshift(resolve(secret.text))
    const anyForm = `(?:${forms.map(RegExp.escape).join('|')})`
    const pattern = secret.text.length < MIN_DISTINCT_LENGTH ? `(?<![\\w-])${anyForm}(?![\\w-])` : anyForm
    text = text.replace(new RegExp(pattern, 'g'), HIDDEN)
  }
  return redactKeys(text)
}

function redactKeys(message: string): string {
  let text = message
  for (const key of matchesOf(message, KEY_PATTERNS)) {
    // An ellipsis is the placeholder in an example, not a key.
    if (key !== '…') text = text.replaceAll(key, HIDDEN)
  }
  return text
}

/** Redacts the arguments quoted in a parser error if they may contain a password or parts of a value. */
function redactParserError(message: string, { command = '', argv }: Invocation): string {
  // A stray argument may be a password, as in `--auth-user alice SECRET`.
  const hasLogin = argv.some((word) => /^--(admin-)?auth-user\b/.test(word))
  if (!TAKES_VALUES.test(command) && !hasLogin) return message
  const hideUnlessFlag = (word: string): string => (argv.includes(word) && FLAG.test(word) ? word : HIDDEN)
  return message
    .replace(/^(Unexpected arguments?: ).*/s, `$1${HIDDEN}`)
    .replace(/(?<=^Nonexistent flags?: ).*/s, (list) => [...new Set(list.split(', ').map(hideUnlessFlag))].join(', '))
}
