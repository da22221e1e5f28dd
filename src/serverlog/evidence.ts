/* The text that an event quotes from its record. */

import { SUSPECT_NAME } from '../support/secrets.ts'
import type { LogLine } from './layout.ts'
import { messageOf } from './message.ts'
import { deepestCause, isFrame } from './record.ts'
import type { Rule } from './rules/rule.ts'
import type { TextWindow } from './window.ts'

export const IN_EARLIER_WINDOW = -1

/** A line in its window, and the first line of its record. */
interface LocatedLine {
  readonly window: TextWindow
  readonly header: LogLine
  /** The end of `header` in the window, or `IN_EARLIER_WINDOW`. */
  readonly headerEnd: number
  readonly line: LogLine
  /** The end of `line` in the window. */
  readonly lineEnd: number
}

/** A record, and the rule that applies to it. */
export interface Match extends LocatedLine {
  readonly rule: Rule
  /** The index of the rule in the table. */
  readonly precedence: number
  readonly groups: Readonly<Record<string, string | undefined>> | undefined
  readonly lineNumber: number
  readonly time: number
}

/** The lines of the whole record. A JSON line can contain several. */
export function recordLines({ window, header, headerEnd, line, lineEnd }: LocatedLine): readonly string[] {
  const lines = header.text.includes('\n') ? header.text.trimEnd().split('\n') : [header.text]
  const isHeaderCutOff = headerEnd === IN_EARLIER_WINDOW
  if (isHeaderCutOff) lines.push(line.text)
  const rest = isHeaderCutOff ? window.restOfRecord(line, lineEnd) : window.restOfRecord(header, headerEnd)
  for (const { text } of rest) lines.push(text)
  return lines
}

const MAX_PART_CHARACTERS = 240
const TRAILING_PUNCTUATION = /[.:\s]+$/
const EXCEPTION_PACKAGE = /^(?:[a-z]\w*\.)+(?:\w+\$)?(?=\w+(?:Exception|Error))/
/** Netty prints the bytes of a plaintext request, which can contain a password. */
const PACKET_DUMP = /(not an SSL\/TLS record): [0-9a-f]+|(?:0x|#)[0-9a-f]{24,}/g
const SECRET = new RegExp(String.raw`(${SUSPECT_NAME}\s*[=:]\s*)("[^"]*"|\S+)`, 'gi')
/** The transaction in a digest mismatch contains znode data. */
const TRANSACTION = /(First digest mismatch on txn: [\d,-]*)[\s\S]*/
const HEADER_ONLY_KINDS: ReadonlySet<string> = new Set([
  'digest-mismatch',
  'start',
  'looking',
  'leading',
  'following',
  'observing',
  'serving',
  'synced',
  'session',
])

/** The message of the record and the exception that explains it. */
export function evidenceText(match: Match): string {
  const parts = quotedLines(match).map(redactedMessage)
  const leadingParts = parts.slice(0, -1).map((part) => part.replace(TRAILING_PUNCTUATION, ''))
  return detachedCopy([...leadingParts, parts.at(-1)].join(': '))
}

function quotedLines(match: Match): readonly string[] {
  const { rule, header, line } = match
  if (HEADER_ONLY_KINDS.has(rule.kind)) return [header.text]

  const lines = recordLines(match)
  const first = lines[0]!
  const wantsDeepest = line === header || rule.code === 'data.config' || rule.code === undefined
  const cause = wantsDeepest ? causeLine(lines) : line.text
  if (cause === undefined || cause === first) return [first]
  // The JVM begins the report of a fatal error with an empty comment.
  return first === '#' ? [cause] : [first, cause]
}

/** The deepest cause or, in a record without an exception, the last line of text. */
function causeLine(lines: readonly string[]): string | undefined {
  const causeIndex = deepestCause(lines)
  if (causeIndex !== -1) return lines[causeIndex]
  return lines.findLast((text) => !isFrame(text) && text.trim().length > 1)
}

function redactedMessage(text: string): string {
  const message = messageOf(text)
    .replace(/^(?:Caused by:|#) /, '')
    .replace(EXCEPTION_PACKAGE, '')
  const redactedText = message.replace(PACKET_DUMP, '$1').replace(SECRET, '$1[redacted]').replace(TRANSACTION, '$1')
  return redactedText.length > MAX_PART_CHARACTERS ? `${redactedText.slice(0, MAX_PART_CHARACTERS)}...` : redactedText
}

/** Decodes UTF-8. The result is a new string, whereas a slice would keep the whole window in memory. */
export function detachedCopy(text: string): string {
  return Buffer.from(text, /[^\0-\xff]/.test(text) ? 'utf8' : 'latin1').toString()
}
