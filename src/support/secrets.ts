/*
 * The words that mark a secret. This is the only such list: messages, plans, journals, log excerpts and znode values
 * are all checked against it. The constants are parts of case-insensitive regular expressions.
 *
 * A list of words cannot be complete, so settings that are exported in a bundle must also pass config/disclosure.ts.
 */

const PASSWORD = 'pass(?:word|wd|phrase)s?|secret|api[._-]?key'
/** In application data, these can mean something else: a token may be a position or a lock. */
const AMBIGUOUS_WORDS = 'token|_pwd|(?:(?<![a-z])|ssh)pass(?![a-z])'
const KEYS = [
  'pwd|credentials?|jaas[._-]?config',
  '(?:secret|secret[._-]?access|private|account|shared|encryption|keystore)[._-]?key',
].join('|')
/** In a command, these may be followed by a file name instead of a secret. */
const KEY_MATERIAL = `${KEYS}|(?:auth|access|session|security|bearer|refresh|api|sas)[._-]?token`
const SETTINGS = 'superDigest|(?:access|license)[._-]?key|(?:store|key)pass|bind[._-]?pw'

/** The words that indicate a password reliably enough to refuse a command. */
export const PASSWORD_WORD = `(?:${PASSWORD}|${AMBIGUOUS_WORDS})`

export const SECRET_WORD = `(?:${PASSWORD}|${AMBIGUOUS_WORDS}|${KEY_MATERIAL}|${SETTINGS})`

/** Occurs in exactly the texts that have a secret word. It omits the kinds of token, whose names are frequent in logs. */
export const SECRET_STEM = `(?:${PASSWORD}|${AMBIGUOUS_WORDS}|${KEYS}|${SETTINGS})`

/** A name with a secret word anywhere in it, unless it names a file, a switch or a Java class. */
export const SUSPECT_NAME = String.raw`${SECRET_WORD}(?![\w.-]{0,40}(?:path|file|enabled|\.java|Exception)\b)[\w.-]{0,40}`

/** The parameters of URLs and connection strings that carry a credential. */
export const SECRET_PARAMETER = String.raw`(?:password|passwd|\bpwd|secret|accountkey|signature|\bsig|[?&;]token)`

const SECRET_NAME = new RegExp(`${SECRET_WORD}$`, 'i')
const CREDENTIAL_NAME = new RegExp(`(?:${PASSWORD}|${KEY_MATERIAL}|^token)$|^scram`)

/** For a setting, flag or variable. Only the end of the name counts, so `passwordPath` is not a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name)
}

/** For a field in application data. Only the end of the name counts, so `credentialId` is not a credential. */
export function isCredentialName(name: string): boolean {
  return CREDENTIAL_NAME.test(name.toLowerCase().replace(/[^a-z]/g, ''))
}
