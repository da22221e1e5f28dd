import type { TextStyle } from './text-style.ts'

/** The reason why a line writer stopped before the last row. The values must match assembly/lines.ts. */
export const LINE_STOP = {
  done: 0,
  /** The output buffer is full. Take the text and resume. */
  full: 1,
  /** The next row is in another second. Call `setSecond` and resume. */
  newSecond: 2,
  /** The next row is unusual. Format it in JavaScript and resume after it. */
  odd: 3,
} as const

export type LineStop = (typeof LINE_STOP)[keyof typeof LINE_STOP]

export const LINE_FORMAT = { jsonl: 0, toolkit: 1, text: 2, csv: 3, rawCsv: 4 } as const

/** Writes the records of the kernel's table as lines of text, many in one call; see assembly/lines.ts. */
export interface LineWriter {
  /**
   * Writes rows [row, count) and returns the first unwritten row. `base` converts an index to a file offset. A `data`
   * of 0 omits values; in the text format, it is the number of characters shown.
   */
  write(
    format: keyof typeof LINE_FORMAT,
    row: number,
    count: number,
    base: number,
    data: number,
    style?: TextStyle,
  ): number
  stop(): LineStop
  /** Returns the text written since the last call. It is valid until the next `write`. */
  take(): Uint8Array
  /** Sets the formatted time for `second` (seconds since 1970). `text` is ASCII or UTF-8, at most 128 bytes. */
  setSecond(second: number, text: string): void
  /** Sets the prefix of JSON or CSV lines (`{"file":"…","offset":` or `…,`). Returns false if it is too long. */
  setPrefix(text: string): boolean
}
