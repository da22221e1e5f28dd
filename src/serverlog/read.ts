/* Reads a log in overlapping windows of constant size. */

import type { Read } from '../io/pieces.ts'
import { CARRIAGE_RETURN, LINE_FEED } from './ascii.ts'
import type { Stream } from './events.ts'
import { Prefixes } from './prefixes.ts'
import { Scanner, type ScanOptions } from './scanner.ts'
import { TextWindow } from './window.ts'

/** The context on each side of the searched part, in which a record's first line and stack trace are found. */
const CONTEXT_BYTES = 16 * 1024
/** V8 maps and unmaps fresh pages for every string of 128 KiB or more. */
export const WINDOW_BYTES = 124 * 1024
/** U+00A0 in UTF-8. A log that was copied from a web page has it in place of spaces. */
const NO_BREAK_SPACE = Buffer.from('\u00a0')
const LEVEL_SAMPLE_BYTES = 4 << 20
/** These exclude the lines of Bitnami's start script, the status lines of logback, and log4j's settings. */
const LEVELS = ['INFO', 'WARN', 'ERROR'].map(
  (level) => [level, new RegExp(String.raw`${level}(?<!\|-${level})\b(?!,|[ \x1b[\dm]*==>)`)] as const,
)

export interface ScannedLog {
  readonly file: string
  readonly lines: number
  /** The levels of the records near the start. The search ends at the first INFO record. */
  readonly levels: ReadonlySet<string>
  readonly streams: readonly Stream[]
  /** The UTC offsets found in timestamps. NaN represents timestamps without an offset. */
  readonly offsets: readonly number[]
}

export async function scanLog(file: string, read: Read, options: ScanOptions): Promise<ScannedLog> {
  const buffer = Buffer.allocUnsafeSlow(WINDOW_BYTES)
  const words = new Int32Array(buffer.buffer)
  const scanner = new Scanner(file, options)
  const prefixes = new Prefixes()
  const levels = new Set<string>()
  let fileOffset = 0
  let from = 0
  let filledBytes = 0
  let isEof = false

  for (;;) {
    while (!isEof && filledBytes < WINDOW_BYTES) {
      const count = await read(buffer.subarray(filledBytes))
      filledBytes = replaceNoBreakSpaces(buffer.subarray(0, filledBytes + count), filledBytes)
      isEof = count === 0
    }
    normalizeBareCarriageReturns(buffer.subarray(0, filledBytes))
    const window = new TextWindow(buffer.toString('latin1', 0, filledBytes), fileOffset, options.year, prefixes)
    sampleLevels(window, levels)

    const to = isEof ? filledBytes : filledBytes - CONTEXT_BYTES
    scanner.scan(window, buffer.subarray(0, filledBytes), words, from, to)
    if (isEof) {
      const lines = scanner.lineNumber - (endsWithEmptyLine(buffer.subarray(0, filledBytes)) ? 1 : 0)
      return { file, lines, levels, streams: scanner.finish(), offsets: [...scanner.offsets] }
    }

    // The next window begins with the end of the searched part as context, followed by the part not yet searched.
    buffer.copyWithin(0, to - CONTEXT_BYTES)
    fileOffset += to - CONTEXT_BYTES
    from = CONTEXT_BYTES
    filledBytes = 2 * CONTEXT_BYTES
  }
}

function sampleLevels(window: TextWindow, levels: Set<string>): void {
  if (window.base >= LEVEL_SAMPLE_BYTES || levels.has('INFO')) return
  for (const [level, pattern] of LEVELS) if (pattern.test(window.text)) levels.add(level)
}

function endsWithEmptyLine(bytes: Buffer): boolean {
  const last = bytes.at(-1)
  return last === undefined || last === LINE_FEED || last === CARRIAGE_RETURN
}

/** Returns the new length. The bytes before `newStart` have no such space, but may end with the first half of one. */
function replaceNoBreakSpaces(bytes: Buffer, newStart: number): number {
  const first = bytes.indexOf(NO_BREAK_SPACE, Math.max(0, newStart - 1))
  if (first === -1) return bytes.length
  const rest = bytes.toString('latin1', first).replaceAll(NO_BREAK_SPACE.toString('latin1'), ' ')
  return first + bytes.write(rest, first, 'latin1')
}

/** Replaces each bare CR with LF. Trailing CRs are handled in the next window, which includes them as context. */
function normalizeBareCarriageReturns(bytes: Buffer): void {
  for (let at = bytes.indexOf(CARRIAGE_RETURN); at !== -1;) {
    let end = at
    while (bytes[end] === CARRIAGE_RETURN) end++
    if (end < bytes.length && bytes[end] !== LINE_FEED) bytes.fill(LINE_FEED, at, end)
    at = bytes.indexOf(CARRIAGE_RETURN, end)
  }
}
