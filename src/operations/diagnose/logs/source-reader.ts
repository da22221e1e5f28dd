/*
 * Reads the selected lines of one log source. The selection is what the user requested: a level, a period and a number
 * of lines. The window is the part of the source that is fetched to find those lines.
 */

import { levelOf } from '../../../serverlog/record.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { ownSessions } from '../../../support/own-sessions.ts'
import { type Batches, LEVELS, type LineContext, lineParser, type ServerLine } from './lines.ts'
import type { MemberLogOptions } from './member-log.ts'
import { withoutProbes } from './probes.ts'
import { DeniedSource, type LogSource, type Window } from './source.ts'

/** These lines show whose log it is, and which record the first wanted line belongs to. */
const CONTEXT_LINES = 200

/** If the end of a log has too few lines of a level, this much more of it is read. */
const WINDOW_GROWTH = 16

/** The search for lines among probes ends here, because a monitored server can have gigabytes of nothing else. */
const MAX_PROBE_WINDOW = 50_000

export interface ReaderOptions extends MemberLogOptions {
  readonly onDenied: (source: DeniedSource) => void
}

export class SourceReader {
  /** Whether the source has records with a level, and not just the lines of a launcher. */
  hasRecords = false
  /** The number of omitted lines of probes since the start of the selection. */
  omittedCount = 0
  /** Whether a read has succeeded, from whose end the next one can continue. */
  hasPosition = false
  readonly #source: LogSource
  readonly #context: LineContext
  readonly #options: ReaderOptions
  readonly #onServerLines: () => void
  #parse: ReturnType<typeof lineParser>
  /** A line from before the period has been read, so a larger window would add nothing. */
  #coversPeriod = false

  /** `onServerLines` is called whenever the source has lines of the server, even if none of them is selected. */
  constructor(source: LogSource, context: LineContext, options: ReaderOptions, onServerLines: () => void) {
    this.#source = source
    this.#context = context
    this.#options = options
    this.#onServerLines = onServerLines
    this.#parse = lineParser(source, context)
  }

  /** Without a window, continues where the last read ended. */
  async *read(window?: Window): Batches {
    const sinceMs = this.#options.sinceMs ?? 0
    const levels = LEVELS.slice(LEVELS.indexOf(this.#options.level))
    try {
      for await (const text of this.#source.read(window)) {
        const lines = this.#parse(text)
        if (lines.length > 0) {
          this.#onServerLines()
          if (lines[0]!.timeMs < sinceMs) this.#coversPeriod = true
        }
        this.hasRecords ||= lines.some((line) => levelOf(line.text) !== undefined)
        const selectedLines = lines.filter(({ level, timeMs }) => levels.includes(level) && timeMs >= sinceMs)
        yield this.#options.omitsProbes ? this.#omitProbes(selectedLines) : selectedLines
      }
      this.hasPosition = true
    } catch (error) {
      reportUnreadable(error, this.#options)
    }
  }

  #omitProbes(lines: readonly ServerLine[]): readonly ServerLine[] {
    const keptLines = new Set(withoutProbes(lines, ownSessions()))
    return lines.flatMap((line) => {
      if (keptLines.has(line)) return { ...line, omittedBefore: this.omittedCount }
      this.omittedCount++
      return []
    })
  }

  async *readSelection(): Batches {
    const { lines: lineCount } = this.#options
    if (lineCount === undefined) yield* this.read(this.#options)
    else yield await this.#readLastLines(lineCount)
  }

  /** Reads ever more of the end of the source, until enough lines pass the filter or nothing earlier is left. */
  async #readLastLines(lineCount: number): Promise<readonly ServerLine[]> {
    const { sinceMs, omitsProbes } = this.#options
    for (let lines = lineCount + CONTEXT_LINES; ; lines *= WINDOW_GROWTH) {
      // Each attempt starts further back, so the time and level that the parser remembers do not apply.
      this.#parse = lineParser(this.#source, this.#context)
      this.omittedCount = 0
      const lastLines = await lastOf(this.read({ sinceMs, lines }), lineCount)
      const mayHaveMore = this.hasPosition && this.#source.hasEarlier() && !this.#coversPeriod
      if (lastLines.length >= lineCount) {
        this.omittedCount -= lastLines[0]?.omittedBefore ?? this.omittedCount
        return lastLines
      }
      if (!mayHaveMore || (omitsProbes && lines > lineCount + MAX_PROBE_WINDOW)) return lastLines
    }
  }
}

/** One unreadable source does not end the others. An interruption or an unexpected error is thrown again. */
export function reportUnreadable(error: unknown, { signal, onProblem, onDenied }: ReaderOptions): void {
  if (!(error instanceof ZkopsError) || signal.aborted) throw error
  if (error instanceof DeniedSource) onDenied(error)
  else onProblem(error.message)
}

export async function lastOf(batches: Batches, count: number): Promise<readonly ServerLine[]> {
  const tail: ServerLine[] = []
  for await (const lines of batches) {
    // A line is a slice that would keep the text of its whole batch in memory.
    for (const line of lines.slice(Math.max(0, lines.length - count))) {
      tail.push({ ...line, text: Buffer.from(line.text).toString() })
    }
    // Trimming only at twice the size avoids moving the lines for every batch.
    if (tail.length > 2 * count) tail.splice(0, tail.length - count)
  }
  return tail.slice(Math.max(0, tail.length - count))
}
