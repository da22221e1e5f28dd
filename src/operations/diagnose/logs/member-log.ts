/* All logs of one member, as one stream of lines. They are the logs that "diagnose --collect" reads. */

import { ZkopsError } from '../../../support/errors.ts'
import { getOrInsert } from '../../../support/group.ts'
import { timeZoneOf } from '../../../support/time-zone.ts'
import { certainSources } from '../collect/log-sources.ts'
import { type SurveyedMember, zoneOf } from '../collect/member.ts'
import { loggingContainer, sourcesOnHost } from '../collect/read-logs.ts'
import { containerSource, journalSource } from './collectors.ts'
import { fileSources } from './files.ts'
import { type Batches, firstCopies, LEVELS, type Level, lineParser, mergeByTime, type ServerLine } from './lines.ts'
import type { LogSource, Window } from './source.ts'

export interface Selection extends Window {
  /** The lowest level to show. */
  readonly level: Level
  readonly follow: boolean
}

export interface MemberLogOptions extends Selection {
  readonly secrets: readonly string[]
  readonly signal: AbortSignal
  readonly onProblem: (text: string) => void
}

export interface MemberLog {
  /** The selected lines up to now. */
  past(): Batches
  /** The lines since the last read. */
  added(): Batches
  /** The names of the sources that have had lines of the server. */
  readonly sourceNames: ReadonlySet<string>
}

const JOURNAL = 'journal:'
/** These lines show whose log it is, and which record the first wanted line belongs to. */
const CONTEXT_LINES = 200
/** If the end of a log has too few lines of a level, this much more of it is read. */
const WINDOW_GROWTH = 16

export function memberLog(member: SurveyedMember, options: MemberLogOptions): MemberLog {
  const { server, survey } = member
  const { sinceMs, lines: lineCount, secrets, signal, onProblem } = options
  const zoneName = survey === undefined ? null : zoneOf(survey, Date.now())
  const context = { member: server.id, zone: timeZoneOf(zoneName ?? 'UTC')!, secrets }
  const levels = LEVELS.slice(LEVELS.indexOf(options.level))
  const parsers = new Map<LogSource, ReturnType<typeof lineParser>>()
  const sourceNames = new Set<string>()
  const isFirstCopy = firstCopies()
  // One unreadable source does not end the others. The empty result replaces a listing that failed.
  const reportUnreadable = (error: unknown): [] => {
    if (!(error instanceof ZkopsError) || signal.aborted) throw error
    onProblem(error.message)
    return []
  }
  const { collectors, listFiles } = sourcesOf(member, options)
  /** The sources that have been read successfully, and so have a position to continue from. */
  const startedSources = new Set<LogSource>()

  /** These sources have been read from before the period, so a larger window would add nothing. */
  const exhaustedSources = new Set<LogSource>()

  /** Without a window, continues where the last read of the source ended. */
  async function* read(source: LogSource, window?: Window): Batches {
    const parse = getOrInsert(parsers, source, () => lineParser(source, context))
    try {
      for await (const text of source.read(window)) {
        const lines = parse(text)
        if (lines.length > 0) sourceNames.add(source.name)
        if (lines.length > 0 && lines[0]!.timeMs < (sinceMs ?? 0)) exhaustedSources.add(source)
        yield lines.filter(({ level, timeMs }) => levels.includes(level) && timeMs >= (sinceMs ?? 0))
      }
      startedSources.add(source)
    } catch (error) {
      reportUnreadable(error)
    }
  }

  /** Reads ever more of the end of a source, until enough lines pass the filter or nothing earlier is left. */
  async function* readSelection(source: LogSource): Batches {
    if (lineCount === undefined) return yield* read(source, options)
    for (let lines = lineCount + CONTEXT_LINES; ; lines *= WINDOW_GROWTH) {
      // Each attempt starts further back, so the time and level that the parser remembers do not apply.
      parsers.delete(source)
      const lastLines = await lastOf(read(source, { sinceMs, lines }), lineCount)
      const mayHaveMore = startedSources.has(source) && source.hasEarlier() && !exhaustedSources.has(source)
      if (lastLines.length >= lineCount || !mayHaveMore) return yield lastLines
    }
  }

  /** A journal or container that was never reached begins with the selection, and not with its whole past. */
  function readAdded(source: LogSource): Batches {
    const needsFirstRead = collectors.includes(source) && !startedSources.has(source)
    return needsFirstRead ? readSelection(source) : read(source)
  }

  async function* mergeSources(reader: (source: LogSource) => Batches): Batches {
    const files = await listFiles().catch(reportUnreadable)
    const sources = [...files, ...collectors]
    for await (const lines of mergeByTime(sources.map(reader))) {
      yield sourceNames.size > 1 ? lines.filter(isFirstCopy) : lines
    }
  }

  return {
    sourceNames,
    async *past() {
      if (lineCount === undefined) yield* mergeSources(readSelection)
      else yield await lastOf(mergeSources(readSelection), lineCount)
      // A quiet period must not look like a missing log, so the sources are searched again without the period.
      if (sourceNames.size > 0 || sinceMs === undefined) return
      const probe = memberLog(member, { ...options, sinceMs: undefined, lines: 0 })
      await lastOf(probe.past(), 0)
      for (const name of probe.sourceNames) sourceNames.add(name)
    },
    added: () => mergeSources(readAdded),
  }
}

/** Collectors are the journals and the container log, which are fixed. Files rotate, so each read lists them again. */
function sourcesOf(
  { server, survey }: SurveyedMember,
  { follow, signal, onProblem }: MemberLogOptions,
): { collectors: readonly LogSource[]; listFiles: () => Promise<readonly LogSource[]> } {
  const container = loggingContainer(server)
  const hostSources = survey === undefined ? [] : sourcesOnHost(server, survey)
  const certain = survey === undefined ? new Set<string>() : certainSources(survey)
  const units = hostSources.filter((source) => source.startsWith(JOURNAL)).map((source) => source.slice(JOURNAL.length))
  const patterns = hostSources.filter((source) => !source.startsWith(JOURNAL))
  const journals = units.map((unit) => journalSource(server, unit, certain.has(`journalctl -u ${unit}`), signal))
  return {
    collectors: container === undefined ? journals : [...journals, containerSource(container, signal)],
    listFiles: fileSources({ executor: server, patterns, certain, follow, signal, onProblem }),
  }
}

async function lastOf(batches: Batches, count: number): Promise<readonly ServerLine[]> {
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
