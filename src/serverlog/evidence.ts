/* The text that an event quotes from its record. */
import { SUSPECT_NAME } from '../support/secrets.ts'
import { type LogLine, messageOf } from './layout.ts'
import { deepestCause, isFrame } from './record.ts'
import type { Rule } from './rules/rule.ts'
import type { TextWindow } from './window.ts'

/** A line in its window, and the first line of its record. */
interface LocatedLine {
  readonly window: TextWindow
  readonly header: LogLine
  /** The end of `header` in the window, or -1 if it is in an earlier window. */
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
  if (headerEnd === -1) lines.push(line.text)
  const rest = headerEnd === -1 ? window.restOfRecord(line, lineEnd) : window.restOfRecord(header, headerEnd)
  for (const { text } of rest) lines.push(text)
  return lines
}

const MAX_PART_CHARACTERS = 240
/** Netty prints the bytes of a plaintext request, which can contain a password. */
const PACKET_DUMP = /(not an SSL\/TLS record): [0-9a-f]+|(?:0x|#)[0-9a-f]{24,}/g
const SECRET = new RegExp(String.raw`(${SUSPECT_NAME}\s*[=:]\s*)("[^"]*"|\S+)`, 'gi')
/** The transaction in a digest mismatch contains znode data. */
const TRANSACTION = /(First digest mismatch on txn: [\d,-]*)[\s\S]*/
const QUIET_KINDS: ReadonlySet<string> = new Set([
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
  return detachedCopy(parts.map((part, i) => (i < parts.length - 1 ? part.replace(/[.:\s]+$/, '') : part)).join(': '))
}

function quotedLines(match: Match): readonly string[] {
  const { rule, header, line } = match
  if (QUIET_KINDS.has(rule.kind)) return [header.text]

  const lines = recordLines(match)
  const first = lines[0]!
  const wantsDeepest = line === header || rule.code === 'data.config' || rule.code === undefined
  const deepest = lines[deepestCause(lines)] ?? lines.findLast((text) => !isFrame(text) && text.trim().length > 1)
  const cause = wantsDeepest ? deepest : line.text
  if (cause === undefined || cause === first) return [first]
  // The JVM begins the report of a fatal error with an empty comment.
  return first === '#' ? [cause] : [first, cause]
}

function redactedMessage(text: string): string {
  const message = messageOf(text)
    .replace(/^(?:Caused by:|#) /, '')
    .replace(/^(?:[a-z]\w*\.)+(?:\w+\$)?(?=\w+(?:Exception|Error))/, '')
  const safe = message.replace(PACKET_DUMP, '$1').replace(SECRET, '$1[redacted]').replace(TRANSACTION, '$1')
  return safe.length > MAX_PART_CHARACTERS ? `${safe.slice(0, MAX_PART_CHARACTERS)}...` : safe
}

/** Decodes UTF-8. The result is a new string, whereas a slice would keep the whole window in memory. */
export function detachedCopy(text: string): string {
  return Buffer.from(text, /[^\0-\xff]/.test(text) ? 'utf8' : 'latin1').toString()
}
