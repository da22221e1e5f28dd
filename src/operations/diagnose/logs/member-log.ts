/* All logs of one member, as one stream of lines. They are the logs that "diagnose --collect" reads. */
import { containerOf } from '../../../net/platform/container.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { getOrInsert } from '../../../support/group.ts'
import { timeZoneOf } from '../../../support/time.ts'
import { certainSources, logSources } from '../collect/log-sources.ts'
import { type SurveyedMember, zoneOf } from '../collect/member.ts'
import { CONTAINER } from '../collect/read-logs.ts'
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
  readonly found: ReadonlySet<string>
}

const JOURNAL = 'journal:'
/** These lines show whose log it is, and which record the first wanted line belongs to. */
const CONTEXT_LINES = 200
/** If the end of a log has too few lines of a level, this much more of it is read. */
const WINDOW_GROWTH = 16

export function memberLog(member: SurveyedMember, options: MemberLogOptions): MemberLog {
  const { server, survey } = member
  const { sinceMs, lines: wanted, secrets, signal, onProblem } = options
  const context = { member: server.id, zone: timeZoneOf((survey && zoneOf(survey, Date.now())) ?? 'UTC')!, secrets }
  const levels = LEVELS.slice(LEVELS.indexOf(options.level))
  const parsers = new Map<LogSource, ReturnType<typeof lineParser>>()
  const found = new Set<string>()
  const isFirstCopy = firstCopies()
  const report = (error: unknown): [] => {
    if (!(error instanceof ZkopsError) || signal.aborted) throw error
    onProblem(error.message)
    return []
  }
  const { collectors, listFiles } = sourcesOf(member, options)
  /** A source that has never been reached must begin with the selection, and not with its whole past. */
  const started = new Set<LogSource>()

  /** These sources have been read from before the period, so a larger window would add nothing. */
  const covered = new Set<LogSource>()

  async function* read(source: LogSource, window?: Window): Batches {
    const parse = getOrInsert(parsers, source, () => lineParser(source, context))
    try {
      for await (const text of source.read(window)) {
        const lines = parse(text)
        if (lines.length > 0) found.add(source.name)
        if (lines.length > 0 && lines[0]!.timeMs < (sinceMs ?? 0)) covered.add(source)
        yield lines.filter(({ level, timeMs }) => levels.includes(level) && timeMs >= (sinceMs ?? 0))
      }
      started.add(source)
    } catch (error) {
      report(error)
    }
  }

  async function* selected(source: LogSource): Batches {
    if (wanted === undefined) return yield* read(source, options)
    for (let lines = wanted + CONTEXT_LINES; ; lines *= WINDOW_GROWTH) {
      parsers.delete(source)
      const last = await lastOf(read(source, { sinceMs, lines }), wanted)
      const mayHaveMore = started.has(source) && source.hasEarlier() && !covered.has(source)
      if (last.length >= wanted || !mayHaveMore) return yield last
    }
  }

  async function* merged(reader: (source: LogSource) => Batches): Batches {
    const sources = [...(await listFiles().catch(report)), ...collectors]
    for await (const lines of mergeByTime(sources.map(reader))) yield found.size > 1 ? lines.filter(isFirstCopy) : lines
  }

  return {
    found,
    async *past() {
      if (wanted === undefined) yield* merged(selected)
      else yield await lastOf(merged(selected), wanted)
      // A quiet period must not look like a missing log.
      if (found.size > 0 || sinceMs === undefined) return
      const probe = memberLog(member, { ...options, sinceMs: undefined, lines: 0 })
      await lastOf(probe.past(), 0)
      for (const name of probe.found) found.add(name)
    },
    added: () =>
      merged((source) => (started.has(source) || !collectors.includes(source) ? read(source) : selected(source))),
  }
}

function sourcesOf(
  { server, survey }: SurveyedMember,
  { follow, signal, onProblem }: MemberLogOptions,
): { collectors: readonly LogSource[]; listFiles: () => Promise<readonly LogSource[]> } {
  const container = (server.logs?.includes(CONTAINER) ?? true) ? containerOf(server) : undefined
  const onHost =
    survey === undefined ? [] : (server.logs?.filter((source) => source !== CONTAINER) ?? logSources(survey))
  const certain = survey === undefined ? new Set<string>() : certainSources(survey)
  const units = onHost.filter((source) => source.startsWith(JOURNAL)).map((source) => source.slice(JOURNAL.length))
  const patterns = onHost.filter((source) => !source.startsWith(JOURNAL))
  const journals = units.map((unit) => journalSource(server, unit, certain.has(`journalctl -u ${unit}`), signal))
  return {
    collectors: container === undefined ? journals : [...journals, containerSource(container, signal)],
    listFiles: fileSources({ executor: server, patterns, certain, follow, signal, onProblem }),
  }
}

async function lastOf(batches: Batches, count: number): Promise<readonly ServerLine[]> {
  const kept: ServerLine[] = []
  for await (const lines of batches) {
    // A line is a slice that would keep the text of its whole batch in memory.
    for (const line of lines.slice(Math.max(0, lines.length - count))) {
      kept.push({ ...line, text: Buffer.from(line.text).toString() })
    }
    if (kept.length > 2 * count) kept.splice(0, kept.length - count)
  }
  return kept.slice(Math.max(0, kept.length - count))
}
