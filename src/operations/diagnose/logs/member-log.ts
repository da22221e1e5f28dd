/* All logs of one member, as one stream of lines. They are the logs that "diagnose --collect" reads. */

import { getOrInsert } from '../../../support/group.ts'
import { timeZoneOf } from '../../../support/time-zone.ts'
import { certainSources } from '../collect/log-sources.ts'
import { type SurveyedMember, zoneOf } from '../collect/member.ts'
import { loggingContainer, sourcesOnHost } from '../collect/read-logs.ts'
import { containerSource } from './container.ts'
import { fileSources } from './files.ts'
import { journalSource } from './journal.ts'
import type { Batches, Level, LineContext } from './lines.ts'
import { firstCopies, mergeByTime } from './merge.ts'
import type { LogSource, Window } from './source.ts'
import { lastOf, reportUnreadable, SourceReader } from './source-reader.ts'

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

export function memberLog(member: SurveyedMember, options: MemberLogOptions): MemberLog {
  return new MergedLog(member, options)
}

class MergedLog implements MemberLog {
  readonly sourceNames = new Set<string>()
  readonly #member: SurveyedMember
  readonly #options: MemberLogOptions
  readonly #context: LineContext
  readonly #sources: MemberSources
  readonly #readers = new Map<LogSource, SourceReader>()
  readonly #isFirstCopy = firstCopies()

  constructor(member: SurveyedMember, options: MemberLogOptions) {
    const { server, survey } = member
    const zoneName = survey === undefined ? null : zoneOf(survey, Date.now())
    this.#member = member
    this.#options = options
    this.#context = { member: server.id, zone: timeZoneOf(zoneName ?? 'UTC')!, secrets: options.secrets }
    this.#sources = sourcesOf(member, options)
  }

  async *past(): Batches {
    const { sinceMs, lines: lineCount } = this.#options
    const selection = this.#mergeSources((source) => this.#readerOf(source).readSelection())
    if (lineCount === undefined) yield* selection
    else yield await lastOf(selection, lineCount)

    if (this.sourceNames.size === 0 && sinceMs !== undefined) await this.#addQuietSources()
  }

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
    const probe = memberLog(this.#member, { ...this.#options, sinceMs: undefined, lines: 0 })
    await lastOf(probe.past(), 0)
    for (const name of probe.sourceNames) this.sourceNames.add(name)
  }

  async *#mergeSources(read: (source: LogSource) => Batches): Batches {
    const { collectors, listFiles } = this.#sources
    const files = await listFiles().catch((error) => {
      reportUnreadable(error, this.#options)
      return []
    })
    for await (const lines of mergeByTime([...files, ...collectors].map(read))) {
      yield this.sourceNames.size > 1 ? lines.filter(this.#isFirstCopy) : lines
    }
  }

  #readerOf(source: LogSource): SourceReader {
    const onServerLines = () => this.sourceNames.add(source.name)
    return getOrInsert(
      this.#readers,
      source,
      () => new SourceReader(source, this.#context, this.#options, onServerLines),
    )
  }
}

interface MemberSources {
  /** The journals and the container log, which are fixed. */
  readonly collectors: readonly LogSource[]
  /** Files rotate, so each read lists them again. */
  readonly listFiles: () => Promise<readonly LogSource[]>
}

function sourcesOf({ server, survey }: SurveyedMember, { follow, signal, onProblem }: MemberLogOptions): MemberSources {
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
