/*
 * A part of a log in memory, with access to the lines around a position. A record is a line with its continuation
 * lines, such as a stack trace. A line's `tag` names its origin, such as a pod, and is empty if there is none.
 */

import { CARRIAGE_RETURN, OPENING_BRACE } from './ascii.ts'
import { type LogLine, parseLine } from './layout.ts'
import type { Prefixes } from './prefixes.ts'
import { isContinuation, startsRecord } from './record-boundary.ts'
import { syslogYears, type YearOf } from './syslog-date.ts'

/** Longer lines are cut. No rule needs more, and patterns then take bounded time. */
const MAX_LINE_BYTES = 4096
const MAX_JSON_LINE_BYTES = 32 * 1024
const MAX_RECORD_LINES = 300
const SAMPLED_LINES = 200

/** The first line of a record, and the offset at which it starts in the file. */
export interface Header {
  readonly line: LogLine
  readonly position: number
}

export class TextWindow {
  /** The content, with one character per byte. */
  readonly text: string
  /** The offset of the first byte in the file. */
  readonly base: number
  private readonly yearOf: YearOf
  private readonly prefixes: Prefixes
  /** The last result of `restOfRecord`, which several steps need for the same record. */
  private cachedRest: readonly LogLine[] = []
  /** The `end` argument for which `cachedRest` was computed, or -1 before the first call. */
  private cachedRestAfter = -1
  /** Caches the line that was parsed last, because the line that ends a record is often examined next. */
  private line: LogLine | undefined
  private lineStart = -1

  constructor(text: string, base: number, year: number, prefixes: Prefixes) {
    this.prefixes = prefixes
    this.text = text
    this.base = base
    this.yearOf = syslogYears(text, year)
  }

  /** The position of the line feed that ends a line, or the end of the window. */
  endOf(start: number): number {
    const end = this.text.indexOf('\n', start)
    return end === -1 ? this.text.length : end
  }

  /** Parses the line in [start, end), without a trailing carriage return and cut to the maximum length. */
  lineAt(start: number, end: number): LogLine {
    if (start === this.lineStart) return this.line!
    const { text } = this
    let from = start
    // A log that was rotated by truncation can start with a run of zero bytes.
    while (from < end && text.charCodeAt(from) === 0) from++
    const limit = text.charCodeAt(from) === OPENING_BRACE ? MAX_JSON_LINE_BYTES : MAX_LINE_BYTES
    const to = Math.min(text.charCodeAt(end - 1) === CARRIAGE_RETURN ? end - 1 : end, from + limit)
    this.lineStart = start
    this.line = parseLine(text.slice(from, to), this.yearOf, this.prefixes)
    return this.line
  }

  /** Detects the prefixes of the first lines. Returns whether any of those lines names an origin. */
  sample(): boolean {
    let hasTags = false
    this.prefixes.isSampling = true
    for (let start = 0, count = 0; start < this.text.length && count < SAMPLED_LINES; count++) {
      const end = this.endOf(start)
      if (this.lineAt(start, end).tag !== '') hasTags = true
      start = end + 1
    }
    this.prefixes.isSampling = false
    return hasTags
  }

  /** The origin of the record above `start`. Some collectors put their prefix only on the first line of a record. */
  tagAbove(start: number): string {
    for (let end = start - 1, count = 0; end > 0 && count < MAX_RECORD_LINES; count++) {
      const from = this.text.lastIndexOf('\n', end - 1) + 1
      const line = this.lineAt(from, end)
      if (line.tag !== '' || !isContinuation(line)) return line.tag
      end = from - 1
    }
    return ''
  }

  /**
   * Finds the first line of the record to which the line at `start` belongs. Lines of other origins are skipped. The
   * search stops at `knownLinePosition`, the file offset of an earlier line of the same origin that belongs to the
   * record `knownHeader`.
   */
  headerOf(line: LogLine, start: number, knownLinePosition: number, knownHeader: Header | undefined): Header {
    let header: Header = { line, position: this.base + start }
    if (!isContinuation(line)) return header
    for (let end = start - 1, count = 0; end > 0 && count < MAX_RECORD_LINES; count++) {
      const from = this.text.lastIndexOf('\n', end - 1) + 1
      const isKnownLine = knownHeader !== undefined && this.base + from === knownLinePosition
      // If the known line is the known header itself, it need not be parsed again.
      const lineAbove =
        isKnownLine && knownHeader.position === knownLinePosition ? knownHeader.line : this.lineAt(from, end)
      end = from - 1
      if (!belongsToOrigin(lineAbove, line.tag)) continue
      // Some lines look like continuations but start a record, such as an exception directly below a stack trace.
      if (startsRecord(header.line, lineAbove)) break
      if (isKnownLine) return knownHeader
      header = { line: lineAbove, position: this.base + from }
      if (!isContinuation(lineAbove)) break
    }
    return header
  }

  /** The lines of a record that follow `line`, which ends at `end`. */
  restOfRecord(line: LogLine, end: number): readonly LogLine[] {
    if (end === this.cachedRestAfter) return this.cachedRest
    const lines: LogLine[] = []
    for (let start = end + 1, count = 0; start < this.text.length && count < MAX_RECORD_LINES; count++) {
      const lineEnd = this.endOf(start)
      const lineBelow = this.lineAt(start, lineEnd)
      start = lineEnd + 1
      if (!belongsToOrigin(lineBelow, line.tag)) continue
      if (!isContinuation(lineBelow) || startsRecord(lineBelow, lines.at(-1) ?? line)) break
      lines.push(lineBelow)
    }
    this.cachedRestAfter = end
    this.cachedRest = lines
    return lines
  }

  /** Yields the lines with origin `tag` among the `limit` lines after `end`, each with its end and line distance. */
  *linesAfter(tag: string, end: number, limit: number): Generator<{ line: LogLine; end: number; distance: number }> {
    for (let start = end + 1, distance = 1; start < this.text.length && distance <= limit; distance++) {
      const lineEnd = this.endOf(start)
      const line = this.lineAt(start, lineEnd)
      if (line.tag === tag) yield { line, end: lineEnd, distance }
      start = lineEnd + 1
    }
  }

  /** Returns the nearest timestamped line before `start`. If `tag` is given, other origins are skipped. */
  timedBefore(start: number, tag?: string, minPosition = 0): LogLine | undefined {
    for (let end = start - 1, count = 0; end > 0 && end >= minPosition && count < MAX_RECORD_LINES; count++) {
      const from = this.text.lastIndexOf('\n', end - 1) + 1
      const line = this.lineAt(from, end)
      if (!Number.isNaN(line.clock) && (tag === undefined || line.tag === tag)) return line
      end = from - 1
    }
    return undefined
  }
}

/** Whether a line has the origin `tag`, or is a continuation line that names no origin. */
function belongsToOrigin(line: LogLine, tag: string): boolean {
  // Text copied from a web page can have an empty line after each line, so empty lines are skipped.
  if (line.text === '') return false
  return line.tag === tag || (line.tag === '' && isContinuation(line))
}
