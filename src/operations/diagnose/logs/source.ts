/* One log of a member. Its text has one character for each byte, and arrives in whole lines. */

import { ZkopsError } from '../../../support/errors.ts'

export interface Window {
  /** Older lines need not be read. */
  readonly sinceMs: number | undefined
  /** Roughly how many lines to read from the end. Undefined for all. */
  readonly lines: number | undefined
}

export interface LogSource {
  /** The path, or the command that prints the log. */
  readonly name: string
  /** False if it was found by its name alone, and may be another program's. */
  readonly isCertain: boolean
  /** The time of the last write, for a log without timestamps. */
  readonly modifiedMs?: number
  /** The device and inode of the newest file, which are the same under each of its names. */
  readonly fileId?: string | undefined
  /** Reads the end of the log, or without a window what has been added since the last read. Throws `ZkopsError`. */
  read(window?: Window): AsyncIterable<string>
  /** Whether the log may have lines before the last window. */
  hasEarlier(): boolean
}

/** A source that the caller may not read, or whose server is unknown. Whether that matters depends on the member's other sources. */
export class DeniedSource extends ZkopsError {
  /** Undefined unless it is a file that may not be read. */
  readonly log: Pick<LogSource, 'name' | 'modifiedMs' | 'fileId'> | undefined

  constructor(message: string, log?: DeniedSource['log']) {
    super('input.unreadable', message)
    this.log = log
  }
}

const MAX_LINE_BYTES = 1 << 20

/** Collects bytes until a line is complete. An endless line is cut, because it would otherwise fill the memory. */
export class LineBuffer {
  #begun = ''
  #skipsLine: boolean

  /** Without its start, a password in a line would not be recognized, so the rest of such a line is dropped. */
  constructor(startsInLine = false) {
    this.#skipsLine = startsInLine
  }

  add(bytes: Buffer): string {
    let text = bytes.toString('latin1')
    if (this.#skipsLine) {
      if (!text.includes('\n')) return ''
      text = text.slice(text.indexOf('\n') + 1)
      this.#skipsLine = false
    }
    // A log that was rotated by truncation can start with a run of zero bytes.
    text = this.#begun === '' ? text.replace(/^\0+/, '') : this.#begun + text
    const end = text.lastIndexOf('\n') + 1
    this.#begun = text.slice(end)
    if (this.#begun.length <= MAX_LINE_BYTES) return text.slice(0, end)
    this.#begun = ''
    this.#skipsLine = true
    return `${text} [truncated]\n`
  }

  /** Returns a last line that has no line feed. */
  finish(): string {
    return this.#begun === '' ? '' : this.add(Buffer.from('\n'))
  }
}

/** Splits the output of a log collector, such as journald, into lines. Each keeps its line feed. */
export async function* linesOf(output: AsyncIterable<Buffer>): AsyncGenerator<readonly string[]> {
  const buffer = new LineBuffer()
  const split = (text: string): readonly string[] => text.match(/[^\n]*\n/g) ?? []
  for await (const bytes of output) yield split(buffer.add(bytes))
  yield split(buffer.finish())
}
