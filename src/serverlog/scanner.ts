/*
 * Applies the rules to one log, a window at a time.
 *
 * Lines that contain neither a rule's literal nor a warning, error or exception keyword are only counted. For all
 * others, the scanner finds the enclosing record and passes its first matching rule to the tracker of its origin.
 */

import { HOUR_MS } from '../support/duration.ts'
import { instantsAt, type TimeZone } from '../support/time-zone.ts'
import type { EventStore } from './event-store.ts'
import type { Stream } from './events.ts'
import { detachedCopy, IN_EARLIER_WINDOW, type Match, recordLines } from './evidence.ts'
import type { LogLine } from './layout.ts'
import { isContinuation } from './record-boundary.ts'
import { LITERALS, RULES, RULES_OF_LITERAL } from './rules/index.ts'
import { QUIET_SERVER } from './rules/routine.ts'
import { LiteralSearch } from './search.ts'
import { Tracker } from './tracker.ts'
import { Triggers } from './triggers.ts'
import type { Header, TextWindow } from './window.ts'

export interface ScanOptions {
  readonly store: EventStore
  /** The time zone for timestamps that do not specify one. Undefined means UTC. */
  readonly zone: TimeZone | undefined
  /** The year for timestamps that omit it, unless it can be inferred from the server's own timestamps. */
  readonly year: number
  /** How far the host's clock is ahead. This is subtracted from all timestamps. */
  readonly clockOffsetMs?: number
}

/** The record in progress for one pod, host or process, whose lines can alternate with those of others. */
class Origin {
  readonly tracker: Tracker
  /** The last line with a literal, its record, and the best rule for that record so far. */
  linePosition = -1
  header: Header | undefined
  time = Number.NaN
  bestMatch: Match | undefined
  precedence = NO_RULE
  /** Whether the record contains a warning, error or exception keyword. */
  isMarked = false

  constructor(tracker: Tracker) {
    this.tracker = tracker
  }
}

const MAX_ORIGINS = 500
const MAX_ORIGINS_WITHOUT_PID = 2 * MAX_ORIGINS
/** A precedence is an index into the rules, and the lowest wins. The last rule applies to unmatched records. */
const UNMATCHED = RULES.length - 1
const NO_RULE = RULES.length
const SERVER_LAYOUT = /\[myid:\d+\] - |\(org\.apache\.zookeeper\.server\.|^zookeeper \d\d:\d\d:\d\d\.\d\d /m
const STOCK_LAYOUT = /\[myid:\] - /
/** Text after these words, and transaction lines, can contain client-supplied znode paths and must not match rules. */
const CLIENT_TEXT = /(?:Error P|reqp)ath:|Invalid path /

export class Scanner {
  /** The UTC offsets found in timestamps. NaN represents timestamps without an offset. */
  readonly offsets = new Set<number>()
  lineNumber = 1
  private readonly file: string
  private readonly options: ScanOptions
  private readonly origins = new Map<string, Origin>()
  /** For each literal, the number of the last line that contained it. */
  private readonly lastLineOfLiteral = new Float64Array(LITERALS.length)
  private search: LiteralSearch | undefined
  private window!: TextWindow
  private triggers!: Triggers
  private hasTags = false
  private lineStart = 0
  private lineEnd = 0
  private line: LogLine | undefined
  private origin!: Origin
  /** The offset last added to `offsets`. It starts as a value that no line has, which NaN is not. */
  private lastOffset = Number.POSITIVE_INFINITY
  /** Looking up a zone is slow, so `zoneOffset` is reused for all timestamps of this hour. */
  private zoneHour = Number.NaN
  private zoneOffset = 0

  constructor(file: string, options: ScanOptions) {
    this.file = file
    this.options = options
  }

  /** Searches [from, to) of a window and uses the rest as context. `words` is a view of `bytes`. */
  scan(window: TextWindow, bytes: Uint8Array, words: Int32Array, from: number, to: number): void {
    if (this.search === undefined) {
      this.search = new LiteralSearch(LITERALS, words.subarray(0, Math.floor(to / words.BYTES_PER_ELEMENT)))
      this.hasTags = window.sample()
      this.recognizeLayout(window)
    }
    this.window = window
    this.lineStart = from === 0 ? 0 : window.text.lastIndexOf('\n', from - 1) + 1
    this.lineEnd = window.endOf(from)
    this.line = undefined
    this.triggers = new Triggers(window.text, from)
    this.search.scan(words, bytes, from, to, (literal, at) => this.applyRules(literal, at))
    this.markUpTo(to)
    this.advance(to)
    // A match keeps its window in memory, so matches are retained only for records that may continue.
    for (const origin of this.origins.values()) {
      if (origin.linePosition >= window.base + from) continue
      this.flush(origin)
      origin.header = undefined
    }
  }

  finish(): readonly Stream[] {
    for (const [tag, origin] of this.origins) {
      this.flush(origin)
      const last = this.window.timedBefore(this.window.text.length + 1, tag)
      origin.tracker.finish(last === undefined ? Number.NaN : this.timeOf(last))
    }
    return [...this.origins.values()].map(({ tracker }) => tracker.stream)
  }

  /** Recognizes a server by its layout, because the log of a quiet server may not contain any literal. */
  private recognizeLayout(window: TextWindow): void {
    const head = window.text
    // The position of either sign of a server, or -1. The stock layout without an id may also be that of a client.
    const server = Math.max(head.search(SERVER_LAYOUT), head.search(QUIET_SERVER))
    const at = server === -1 ? head.search(STOCK_LAYOUT) : server
    if (at === -1) return
    const start = head.lastIndexOf('\n', at) + 1
    const { tag, isStamped } = window.lineAt(start, window.endOf(start))
    Object.assign(this.originOf(tag).tracker.stream, { isServer: server !== -1, hasStockLayout: true, isStamped })
  }

  private advance(at: number): void {
    while (this.lineEnd < at) {
      this.lineStart = this.lineEnd + 1
      this.lineEnd = this.window.endOf(this.lineStart)
      this.lineNumber++
      this.line = undefined
    }
  }

  /** Marks each record that has a warning, error or exception keyword before `end`. */
  private markUpTo(end: number): void {
    for (const { triggers } = this; triggers.next < end; triggers.skipTo(this.lineEnd)) {
      this.advance(triggers.next)
      this.line ??= this.enterLine()
      this.origin.isMarked = true
      if (this.origin.precedence > UNMATCHED) this.choose(UNMATCHED, this.line, undefined)
    }
  }

  private applyRules(literal: number, at: number): void {
    this.markUpTo(at)
    this.advance(at)
    if (this.lastLineOfLiteral[literal] === this.lineNumber) return
    this.lastLineOfLiteral[literal] = this.lineNumber
    this.line ??= this.enterLine()
    const { line, origin } = this
    const header = origin.header!.line
    for (const precedence of RULES_OF_LITERAL[literal]!) {
      if (precedence >= origin.precedence) return
      const rule = RULES[precedence]!
      const result = rule.pattern?.exec(header === line ? line.text : `${header.text}\n${line.text}`)
      // The result is undefined, not null, for a rule without a pattern.
      if (result === null || !this.meetsConditions(precedence, line, result?.groups)) continue
      if (!isClientSupplied(line, rule.literal)) this.choose(precedence, line, result?.groups)
      return
    }
  }

  private meetsConditions(precedence: number, line: LogLine, groups: Match['groups']): boolean {
    const { accepts, trace } = RULES[precedence]!
    if (accepts !== undefined && !accepts(Number(groups?.value))) return false
    return trace === undefined || trace.test(recordLines(this.matchOf(precedence, line, undefined)).join('\n'))
  }

  private choose(precedence: number, line: LogLine, groups: Match['groups']): void {
    this.origin.precedence = precedence
    this.origin.bestMatch = this.matchOf(precedence, line, groups)
  }

  private matchOf(precedence: number, line: LogLine, groups: Match['groups']): Match {
    const { origin, window, lineEnd, lineNumber } = this
    const { line: header, position } = origin.header!
    const headerEnd = header === line ? lineEnd : this.endInWindow(position)
    const rule = RULES[precedence]!
    return { rule, precedence, groups, header, headerEnd, line, lineEnd, lineNumber, time: origin.time, window }
  }

  /** The end of the line at a position in the file, or `IN_EARLIER_WINDOW`. */
  private endInWindow(position: number): number {
    const { window } = this
    return position < window.base ? IN_EARLIER_WINDOW : window.endOf(position - window.base)
  }

  /** Parses the current line and selects its origin. If the line is in a new record, the previous one is flushed. */
  private enterLine(): LogLine {
    const { window, lineStart } = this
    let line = window.lineAt(lineStart, this.lineEnd)
    if (this.hasTags && line.tag === '' && isContinuation(line)) line = { ...line, tag: window.tagAbove(lineStart) }
    const origin = this.originOf(line.tag)
    this.origin = origin
    const header = window.headerOf(line, lineStart, origin.linePosition, origin.header)
    if (header.position !== origin.header?.position) {
      this.flush(origin)
      const timestampedLine = Number.isNaN(header.line.clock)
        ? window.timedBefore(lineStart, line.tag, origin.linePosition - window.base)
        : header.line
      const time = timestampedLine === undefined ? origin.time : this.timeOf(timestampedLine)
      // A wrapper's timestamp may be truncated to seconds, and then appears to precede the previous record.
      const isTruncated = !timestampedLine?.isStamped && time < origin.time && time > origin.time - 1000
      if (!isTruncated) origin.time = time
    }
    origin.header = header
    origin.linePosition = window.base + lineStart
    return line
  }

  private originOf(tag: string): Origin {
    const existing = this.origins.get(tag)
    if (existing !== undefined) return existing
    const key = this.boundedKey(tag)
    let origin = this.origins.get(key)
    if (origin === undefined) {
      // The key is copied, because a slice would keep its window in memory.
      const detachedKey = Buffer.from(key, 'latin1').toString('latin1')
      origin = new Origin(new Tracker(this.file, detachedCopy(key), this.options.store))
      this.origins.set(detachedKey, origin)
    }
    return origin
  }

  /** Limits the number of origins by merging new ones. */
  private boundedKey(tag: string): string {
    if (this.origins.size < MAX_ORIGINS) return tag
    // A crash loop under systemd has a new process id for every start.
    return this.origins.size < MAX_ORIGINS_WITHOUT_PID ? withoutPid(tag) : ''
  }

  private flush(origin: Origin): void {
    if (origin.bestMatch !== undefined) origin.tracker.accept(origin.bestMatch, origin.isMarked)
    origin.isMarked = false
    origin.bestMatch = undefined
    origin.precedence = NO_RULE
  }

  private timeOf(line: LogLine): number {
    return this.hostTimeOf(line) - (this.options.clockOffsetMs ?? 0)
  }

  private hostTimeOf({ clock, offset }: LogLine): number {
    if (!Object.is(offset, this.lastOffset)) {
      this.lastOffset = offset
      this.offsets.add(offset)
    }
    if (!Number.isNaN(offset)) return clock - offset

    const { zone } = this.options
    if (zone === undefined) return clock
    const hour = Math.floor(clock / HOUR_MS)
    if (hour !== this.zoneHour) {
      this.zoneHour = hour
      // If a daylight saving change repeats the time, the first instant is used. If it skips it, a nearby offset is.
      this.zoneOffset = clock - (instantsAt(clock, zone)[0] ?? clock - zone(clock))
    }
    return clock - this.zoneOffset
  }
}

export function withoutPid(tag: string): string {
  return tag.replace(/\[\d+\]$/, '')
}

/** Whether the literal is in text that a client chose, such as a znode path, rather than in the server's message. */
function isClientSupplied({ text }: LogLine, literal: string): boolean {
  // This is the body of a logged transaction, which begins with its path.
  if (text.startsWith(", '/")) return true
  // These fragments of CLIENT_TEXT are much cheaper to search for than the pattern.
  if (!text.includes('h:') && !text.includes('Invalid p')) return false
  const at = text.search(CLIENT_TEXT)
  return at !== -1 && at < text.indexOf(literal)
}
