/* Removes secrets and znode data from the collected diagnostics. Line numbers are preserved. */

import { isPublicProperty, isPublicSetting, REDACTED, redactJvmFlag } from '../../../config/disclosure.ts'
import { lastEntries, parseProperties, splitEntry } from '../../../config/java/properties.ts'
import { systemProperties } from '../../../ensemble/survey/flags.ts'
import { SECRET_PARAMETER, SECRET_WORD, SUSPECT_NAME } from '../../../support/secrets.ts'

const SUSPECT_KEY = new RegExp(`${SUSPECT_NAME}$`, 'i')
/** A value in escaped quotes (as inside a JSON string), in double quotes or in single quotes. */
const QUOTED = String.raw`\\"[^"]*"|"(?:[^"\\]|\\.)*"|'[^']*'`
/** Kafka's layout ends each message with the logger's name in parentheses. */
const LOGGER_SUFFIX = String.raw` \(org\.apache\.[\w.$]+\)\r?$`
/** Captures a secret's name, or the `user_NAME` of a JAAS file, together with the separator before its value. */
const ASSIGNED = String.raw`((?:${SUSPECT_NAME}|\buser_[\w.@-]{1,64}(?= ?= ?\\?"))(?:\\?["'])?(?: *= *|: *| set to | is set to ))`
/** An unquoted password can contain spaces, so it ends only at the next JVM flag or with the message. */
const IN_TEXT = new RegExp(String.raw`${ASSIGNED}(?:${QUOTED}|.+?(?=,? -[DX]|${LOGGER_SUFFIX}|\r?$))`, 'gi')
/** In a JSON record, an unquoted password ends with the string or at an escaped line feed. */
const IN_JSON = new RegExp(String.raw`${ASSIGNED}(?:${QUOTED}|(?:[^"\\]|\\[^n])+)`, 'gi')

/** A JVM argument in a message, such as "Picked up JAVA_TOOL_OPTIONS". */
const FLAG = /(?<![^\s"'=,[])-(?:D|X|javaagent:|agent(?:lib|path):)(?:[^\s"'\\]|(?<==)(?:"[^"]*"|'[^']*'|\\"[^"]*"))+/g

const REPLACEMENTS: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  // scheme://user:password@host
  [/(:\/\/[^\s/:@]{0,256}:)[^\s/]{1,256}@/g, `$1${REDACTED}@`],
  // "addauth digest user:password" and "Authorization: Basic token"
  [/((?:\baddauth\b|\bAuthorization:) +\w+ +)[^\s"\\]+/gi, `$1${REDACTED}`],
  // --password value
  [new RegExp(String.raw`((?:^|\s)--?[\w-]{0,40}${SECRET_WORD} +)[^\s"\\-][^\s"\\]*`, 'gi'), `$1${REDACTED}`],
  // "sshpass -p password" and "curl -u user:password"
  [
    /(\bsshpass +(?:-\S+ +){0,4}-p *|\bcurl\b.{0,512} (?:-u|--user)[ =]*["']?[^\s:]{1,256}:)[^\s"'\\]+/g,
    `$1${REDACTED}`,
  ],
  // A secret in the query of a URL.
  [new RegExp(String.raw`(${SECRET_PARAMETER}=)(?!\[redacted\])[^\s"'\\&;]+`, 'gi'), `$1${REDACTED}`],
  // The id of a digest ACL is an unsalted hash of the password.
  [/:[\w+/]{27,86}=(?![\w=])/g, `:${REDACTED}`],
  // The JAAS parser quotes the token at which it fails.
  [/(expected \[[^\]]{0,40}\], (?:found|read) \[).*\]/g, `$1${REDACTED}]`],
  // Jute prints buffers, such as znode data, as "#" and hexadecimal digits.
  [/(?<=,|s\{)#[0-9a-f]+/g, `#${REDACTED}`],
  // Other dumps of buffers: a request, a number that is too long for a zxid, and a Java byte array.
  [/(request buffer[^:]{0,60}: *0x)\w+/gi, `$1${REDACTED}`],
  [/\b0x[0-9a-f]{17,}/g, `0x${REDACTED}`],
  [/(\bdata ?[=:] ?)\[-?\d[-\d, ]*\]?/g, `$1${REDACTED}`],
  // The first four bytes show the protocol.
  [/(not an SSL\/TLS record: [0-9a-f]{8})[0-9a-f]+/g, '$1'],
  // A row of a Netty hex dump.
  [/(\|[0-9a-f]{8}\|)(?: [0-9a-f]{2})+ *\|.{0,16}\|/g, `$1 ${REDACTED}`],
]
/** Most lines match none of the patterns above, and this test is much faster. */
const SUSPECT = new RegExp(
  String.raw`${SECRET_WORD}|-[DX]|agent|curl |sig(?:nature)?=|user_|://|auth|\w=(?![\w=])|[+/]=|expected \[|#[0-9a-f]|request buffer|0x[0-9a-f]{17}|data ?[=:] ?\[|TLS record|\|[0-9a-f]{8}\|`,
  'i',
)
/** A shorter value would also match ordinary words and numbers in the log. */
const MIN_KNOWN_LENGTH = 6

export function isSecretKey(key: string): boolean {
  return SUSPECT_KEY.test(key)
}

/** `secrets` holds the strings returned by `knownSecrets`. */
export function redactLog(text: string, secrets: readonly string[]): string {
  const secretPatterns = secrets
    .filter((value) => value.length >= MIN_KNOWN_LENGTH)
    .sort((a, b) => b.length - a.length)
    .map((value) => value.replace(/\W/g, '\\$&'))
  const redactedText = text
    .split('\n')
    .map((line) => (SUSPECT.test(line) ? redactLine(line) : line))
    .join('\n')
  // A password such as "zookeeper" is not redacted inside class names and paths.
  const literals = new RegExp(String.raw`(?<![\w./-])(?:${secretPatterns.join('|')})(?![\w/-]|\.\w)`, 'g')
  return secretPatterns.length === 0 ? redactedText : redactedText.replace(literals, REDACTED)
}

function redactLine(line: string): string {
  // A value in double quotes keeps them, so that a JSON record stays valid.
  const withoutAssignments = line.replace(line.startsWith('{') ? IN_JSON : IN_TEXT, (match, key: string) =>
    match[key.length] === '"' ? `${key}"${REDACTED}"` : `${key}${REDACTED}`,
  )
  return redactPatterns(withoutAssignments.replace(FLAG, redactJvmFlag))
}

/** Redacts the secrets that can be recognized by pattern. */
function redactPatterns(line: string): string {
  return REPLACEMENTS.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), line)
}

/** Comments are blanked, because no rule could recognize a password in their prose. */
export function redactProperties(text: string): string {
  // The kind of the entry that the previous line has left unfinished, if any.
  let continuedKind: 'secret' | 'plain' | undefined
  const redact = (line: string): string => {
    const start = line.search(/[^ \t\f]|$/)
    if (continuedKind === undefined && /[#!]/.test(line[start] ?? '')) return '#'
    const { keyEnd, valueStart } = splitEntry(line.slice(start))
    const key = line.slice(start, start + keyEnd)
    const kindOfKey = isPublicSetting(key) ? 'plain' : 'secret'
    const kind = continuedKind ?? kindOfKey
    const redactedLine = continuedKind === undefined ? withoutValue(line, start + valueStart) : ''
    continuedKind = continuesOnNextLine(line) ? kind : undefined
    return kind === 'secret' ? redactedLine : redactPatterns(line)
  }
  return text.replace(/([^\r\n]*)(\r\n|\r|\n|$)/g, (_, line: string, end: string) => `${redact(line)}${end}`)
}

/**
 * Replaces the value of an entry. A line with only a key loses its continuation mark, because the next line is
 * blanked.
 */
function withoutValue(line: string, valueStart: number): string {
  const name = line.slice(0, valueStart)
  return name === line ? name.replace(/\\$/, '') : `${name}${REDACTED}`
}

function continuesOnNextLine(line: string): boolean {
  const trailingBackslashes = line.length - line.replace(/\\+$/, '').length
  return trailingBackslashes % 2 === 1
}

export function redactFlag(flag: string): string {
  return redactPatterns(redactJvmFlag(flag))
}

/**
 * Returns the strings to redact from logs, with one character per byte: each password, and `name=value` for every other
 * non-public value. On its own, such a value may be a host name or a path that the diagnosis needs.
 */
export function knownSecrets(
  config: string,
  flags: readonly string[],
  variables: ReadonlyMap<string, string>,
): string[] {
  const settings = [...lastEntries(parseProperties(Buffer.from(config, 'latin1')))].map(
    ([key, { value }]) => [key, value.trim()] as const,
  )
  const values = [...settings, ...systemProperties(flags), ...variables].flatMap(([key, value]) => {
    if (isPublicProperty(key) || value.length < MIN_KNOWN_LENGTH) return []
    return isSecretKey(key) ? [value] : [`${key}=${value}`, `zookeeper.${key}=${value}`]
  })
  return [...new Set(values.flatMap((value) => [value, Buffer.from(value).toString('latin1')]))]
}

/** Extracts passwords from an inventory command, because the program may echo them in error messages. */
export function commandSecrets(command: string): readonly string[] {
  const words = command.split(/[\s"']+/)
  return words.flatMap((word, i) => {
    const [, name = '', value] = /^([^=]*)=(.*)/s.exec(word) ?? []
    if (value !== undefined && isSecretKey(name)) return value
    return isPasswordFlag(words[i - 1] ?? '', words[i - 2] ?? '') ? word : []
  })
}

/** Whether the word after `flag` is a password, as in "--password x" and "sshpass -p x", but not in "ssh -p 22". */
function isPasswordFlag(flag: string, wordBeforeFlag: string): boolean {
  if (flag === '-p') return wordBeforeFlag.endsWith('sshpass')
  const isFlagWithoutValue = flag.startsWith('-') && !flag.includes('=')
  return isFlagWithoutValue && isSecretKey(flag)
}
