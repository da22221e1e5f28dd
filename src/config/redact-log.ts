/* Removes secrets and znode data from the logs and the output of servers. Line numbers are preserved. */

import { PatternSearch } from '../support/pattern-search.ts'
import { SECRET_PARAMETER, SECRET_STEM, SECRET_WORD, SUSPECT_NAME } from '../support/secrets.ts'
import { REDACTED, redactJvmFlag } from './disclosure.ts'

/** A shorter value would also match ordinary words and numbers in the log. */
export const MIN_KNOWN_LENGTH = 6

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
/** Most lines match none of the patterns above, and a search for this one is much faster. It matches no line feed. */
export const SUSPECT = String.raw`${SECRET_STEM}|-[DX]|agent|curl |sig(?:nature)?=|user_|://|auth|\w=(?![\w=])|[+/]=|expected \[|#[0-9a-f]|request buffer|0x[0-9a-f]{17}|data ?[=:] ?\[|TLS record|\|[0-9a-f]{8}\|`
/** Created on first use, because its table takes 2 MiB. */
let suspects: PatternSearch | undefined

/** `secrets` holds the strings returned by `knownSecrets`. */
export function redactLog(text: string, secrets: readonly string[]): string {
  return logRedactor(secrets)(text)
}

/** Like `redactLog`, for many texts. */
export function logRedactor(secrets: readonly string[]): (text: string) => string {
  const secretPatterns = secrets
    .filter((value) => value.length >= MIN_KNOWN_LENGTH)
    .sort((a, b) => b.length - a.length)
    .map((value) => value.replace(/\W/g, '\\$&'))
  if (secretPatterns.length === 0) return redactSuspectLines
  // A password such as "zookeeper" is not redacted inside class names and paths.
  const literals = new RegExp(String.raw`(?<![\w./-])(?:${secretPatterns.join('|')})(?![\w/-]|\.\w)`, 'g')
  return (text) => redactSuspectLines(text).replace(literals, REDACTED)
}

function redactSuspectLines(text: string): string {
  let result = ''
  let end = 0
  suspects ??= new PatternSearch(SUSPECT)
  suspects.scan(text, (at) => {
    const lineStart = text.lastIndexOf('\n', at) + 1
    const lineFeed = text.indexOf('\n', at)
    result += text.slice(end, lineStart)
    end = lineFeed === -1 ? text.length : lineFeed
    result += redactLine(text.slice(lineStart, end))
    return end
  })
  return result + text.slice(end)
}

export function redactLine(line: string): string {
  // A value in double quotes keeps them, so that a JSON record stays valid.
  const withoutAssignments = line.replace(line.startsWith('{') ? IN_JSON : IN_TEXT, (match, key: string) =>
    match[key.length] === '"' ? `${key}"${REDACTED}"` : `${key}${REDACTED}`,
  )
  return redactPatterns(withoutAssignments.replace(FLAG, redactJvmFlag))
}

/** Redacts the secrets that can be recognized by pattern. */
export function redactPatterns(line: string): string {
  // A replacement with "$1" is slow even without a match, so the pattern is searched first.
  return REPLACEMENTS.reduce(
    (text, [pattern, replacement]) => (text.search(pattern) === -1 ? text : text.replace(pattern, replacement)),
    line,
  )
}

export function redactFlag(flag: string): string {
  return redactPatterns(redactJvmFlag(flag))
}
