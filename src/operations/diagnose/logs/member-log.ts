/* All logs of one member, as one stream of lines. They are the logs that "diagnose --collect" reads. */

import { timeZoneOf } from '../../../support/time-zone.ts'
import { certainSources } from '../collect/log-sources.ts'
import { type SurveyedMember, zoneOf } from '../collect/member.ts'
import { JOURNAL, type OwnSources, ownSources } from '../collect/own-sources.ts'
import { loggingContainer } from '../collect/read-logs.ts'
import { containerSource } from './container.ts'
import { fileSources } from './files.ts'
import { journalSource } from './journal.ts'
import type { Batches, Level, LineContext } from './lines.ts'
import { firstCopies, mergeByTime } from './merge.ts'
import { DeniedSource, type LogSource, type Window } from './source.ts'
import { lastOf, type ReaderOptions, reportUnreadable, SourceReader } from './source-reader.ts'

export interface Selection extends Window {
  /** The lowest level to show. */
  readonly level: Level
  readonly follow: boolean
  /** Leaves out the lines of status queries and of zkops's own sessions. */
  readonly omitsProbes: boolean
}

export interface MemberLogOptions extends Selection {
  readonly secrets: readonly string[]
  readonly signal: AbortSignal
  readonly onProblem: (text: string) => void
}

/** Two files that get the same lines are written within this time of each other. */
const SAME_WRITE_MS = 60_000

export async function memberLog(member: SurveyedMember, options: MemberLogOptions): Promise<MemberLog> {
  const { server, survey } = member
  return new MemberLog(member, survey && (await ownSources(server, survey, { signal: options.signal })), options)
}

export class MemberLog {
  readonly #activeSources = new Set<LogSource>()
  /** By file or message. Null once the denial has been taken. */
  readonly #denials = new Map<string, DeniedSource | null>()
  readonly #member: SurveyedMember
  readonly #own: OwnSources | undefined
  readonly #options: ReaderOptions
  readonly #context: LineContext
  readonly #sources: MemberSources
  readonly #readers = new Map<LogSource, SourceReader>()
  readonly #isFirstCopy = firstCopies()
  /** The logs that have records only before the period. */
  #quietLogs: readonly LogSource[] = []

  constructor(member: SurveyedMember, own: OwnSources | undefined, options: MemberLogOptions) {
    const { server, survey } = member
    const zoneName = survey === undefined ? null : zoneOf(survey, Date.now())
    this.#member = member
    this.#own = own
    this.#options = { ...options, onDenied: (denial) => this.#addDenial(denial) }
    this.#context = { member: server.id, zone: timeZoneOf(zoneName ?? 'UTC')!, secrets: options.secrets }
    this.#sources = sourcesOf(member, own, this.#options)
    for (const { message } of own?.problems ?? []) this.#addDenial(new DeniedSource(message))
  }

  /** The sources that have had lines of the server. A file with several names is listed once. */
  sourceNames(): readonly string[] {
    const aliases = Map.groupBy([...this.#activeSources], ({ fileId, name }) => fileId ?? name)
    return [...aliases.values()].map((sources) => (sources.find(({ isCertain }) => isCertain) ?? sources[0]!).name)
  }

  /** The number of omitted lines of probes. */
  omittedCount(): number {
    // Several sources have the same lines.
    return Math.max(0, ...[...this.#readers.values()].map(({ omittedCount }) => omittedCount))
  }

  /** The sources that were denied since the last call. One is secondary if the server's log was read elsewhere. */
  takeDenials(): readonly { readonly message: string; readonly isSecondary: boolean }[] {
    const readLogs = [...this.#logsWithRecords(), ...this.#quietLogs]
    return [...this.#denials].flatMap(([key, denial]) => {
      this.#denials.set(key, null)
      return denial === null ? [] : { message: denial.message, isSecondary: isSecondary(denial, readLogs) }
    })
  }

  #logsWithRecords(): readonly LogSource[] {
    return [...this.#readers].flatMap(([source, { hasRecords }]) => (hasRecords ? [source] : []))
  }

  #addDenial(denial: DeniedSource): void {
    const key = denial.log?.fileId ?? denial.message
    if (!this.#denials.has(key)) this.#denials.set(key, denial)
  }

  /** The selected lines up to now. */
  async *past(): Batches {
    const { sinceMs, lines: lineCount } = this.#options
    const selection = this.#mergeSources((source) => this.#readerOf(source).readSelection())
    if (lineCount === undefined) yield* selection
    else yield await lastOf(selection, lineCount)

    if (this.#activeSources.size === 0 && sinceMs !== undefined) await this.#addQuietSources()
  }

  /** The lines since the last read. */
  added(): Batches {
    return this.#mergeSources((source) => {
      const reader = this.#readerOf(source)
      // A journal or container that was never reached begins with the selection, and not with its whole past.
      const needsFirstRead = this.#sources.collectors.includes(source) && !reader.hasPosition
      return needsFirstRead ? reader.readSelection() : reader.read()
    })
  }

  /** A quiet period must not look like a missing log, so the sources are searched again without the period. */
  async #addQuietSources(): Promise<void> {
    const probe = new MemberLog(this.#member, this.#own, { ...this.#options, sinceMs: undefined, lines: 0 })
    await lastOf(probe.past(), 0)
    for (const source of probe.#activeSources) this.#activeSources.add(source)
    this.#quietLogs = probe.#logsWithRecords()
  }

  async *#mergeSources(read: (source: LogSource) => Batches): Batches {
    const { collectors, listFiles } = this.#sources
    const files = await listFiles().catch((error) => {
      reportUnreadable(error, this.#options)
      return []
    })
    for await (const lines of mergeByTime([...files, ...collectors].map(read))) {
      yield this.#activeSources.size > 1 ? lines.filter(this.#isFirstCopy) : lines
    }
  }

  #readerOf(source: LogSource): SourceReader {
    const onServerLines = () => this.#activeSources.add(source)
    return this.#readers.getOrInsertComputed(
      source,
      () => new SourceReader(source, this.#context, this.#options, onServerLines),
    )
  }
}

/** A denied rotation of a log that was read leaves a gap, and a denied file that is newer has the latest lines. */
export function isSecondary({ log: denied }: DeniedSource, readLogs: readonly LogSource[]): boolean {
  if (readLogs.some(({ name }) => name === denied?.name)) return false
  const deniedMs = denied?.modifiedMs ?? 0
  return readLogs.some(({ modifiedMs = deniedMs }) => modifiedMs + SAME_WRITE_MS >= deniedMs)
}

interface MemberSources {
  /** The journals and the container log, which are fixed. */
  readonly collectors: readonly LogSource[]
  /** Files rotate, so each read lists them again. */
  readonly listFiles: () => Promise<readonly LogSource[]>
}

function sourcesOf(
  { server, survey }: SurveyedMember,
  own: OwnSources | undefined,
  options: ReaderOptions,
): MemberSources {
  const { signal } = options
  const container = loggingContainer(server)
  const { sources: hostSources = [], excluded = '' } = own ?? {}
  const certain = survey === undefined ? new Set<string>() : certainSources(survey)
  const units = hostSources.filter((source) => source.startsWith(JOURNAL)).map((source) => source.slice(JOURNAL.length))
  const patterns = hostSources.filter((source) => !source.startsWith(JOURNAL))
  const journals = units.map((unit) => journalSource(server, unit, certain.has(`journalctl -u ${unit}`), signal))
  return {
    collectors: container === undefined ? journals : [...journals, containerSource(container, signal)],
    listFiles: fileSources({ ...options, executor: server, patterns, excluded, certain }),
  }
}
