import type { TextStyle } from '../../kernel/text-style.ts'

/** The reason why a line writer stopped before the last row. The values must match assembly/lines.ts. */
export const NODE_LINE_STOP = {
  done: 0,
  /** The output buffer is full. Take the text and resume. */
  full: 1,
  /** The next row's ACL reference has no text. Call `setAcl` and resume. */
  newAcl: 2,
  /** The next row is unusual. Format it in JavaScript and resume after it. */
  odd: 3,
} as const

export type NodeLineStop = (typeof NODE_LINE_STOP)[keyof typeof NODE_LINE_STOP]

export const NODE_LINE_FORMAT = { jsonl: 0, text: 1, csv: 2, rawCsv: 3 } as const

/** Writes the nodes of the kernel's table as lines of text, many in one call; see assembly/lines.ts. */
export interface NodeLines {
  /** Clears the cached ACL texts for a new format or snapshot. */
  reset(): void
  /** Writes rows [row, count) and returns the first unwritten row. `width` limits values in the text format. */
  write(
    format: keyof typeof NODE_LINE_FORMAT,
    row: number,
    count: number,
    data: boolean,
    width: number,
    style?: TextStyle,
  ): number
  stop(): NodeLineStop
  /** Returns the text written since the last call. It is valid until the next `write`. */
  take(): Uint8Array
  /** Sets the text of `row`'s ACL reference. Returns false if it is too long for the kernel. */
  setAcl(row: number, text: string): boolean
}
