/* Reads the server logs into one history. */

import { statOf } from '../../datadir/resolve/stores.ts'
import { type ByteSource, openSource } from '../../io/byte-source.ts'
import { EventStore } from '../../serverlog/event-store.ts'
import type { LogEvent, Stream } from '../../serverlog/events.ts'
import { type History, historyOf, type Member } from '../../serverlog/members.ts'
import { correctIds } from '../../serverlog/other-id.ts'
import { type ScannedLog, scanLog } from '../../serverlog/read.ts'
import { asUtf8 } from '../../serverlog/readers.ts'
import { isKind } from '../../support/errors.ts'
import { groupBy } from '../../support/group.ts'
import type { TaskContext } from '../../support/progress.ts'
import { offsetName, type TimeZone, timeZoneOf } from '../../support/time-zone.ts'
import { type Inputs, incomplete } from './inputs.ts'
import { markProbes } from './probes.ts'
import type { DiagnosedLog, DiagnosisFinding, RoutineRecords } from './result.ts'

export interface LogOptions extends TaskContext {
  /** The time zone for timestamps that do not specify one (default: UTC). */
  readonly timeZone: { readonly name: string; readonly zone: TimeZone } | undefined
}

/** The collected information about the member that wrote a log. */
export interface LogOrigin {
  /** Undefined if the log may belong to another server on the same host. */
  readonly id: number | undefined
  readonly timeZone: string | null
  /** How far the member's clock is ahead. */
  readonly clockOffsetMs: number
  readonly year: number
}

export interface ReadLogs {
  readonly history: History
  /** No state changes were dropped from the history after this time. */
  readonly completeSince: number
  readonly logs: readonly DiagnosedLog[]
  readonly findings: readonly DiagnosisFinding[]
  readonly routine: readonly RoutineRecords[]
  /** The members without INFO records, by a description of what their logs contain. */
  readonly muted: ReadonlyMap<string, readonly Member[]>
}

/** A shorter log with warnings is an excerpt, from which the log level cannot be inferred. */
const FRAGMENT_LINES = 20

/** `origins` holds the collected logs, which are read in addition to the input files. */
export async function readServerLogs(
  { logs: files, named: namedFiles }: Inputs,
  options: LogOptions,
  origins: ReadonlyMap<string, LogOrigin> = new Map(),
): Promise<ReadLogs> {
  const { store, scanned, findings } = await scanLogs([...files, ...origins.keys()], origins, options)
  if (store.dropped > 0) {
    const message = `the oldest ${store.dropped} starts and role changes are missing from the timeline, to bound memory`
    findings.push(incomplete('info', message, undefined, 'Pass only the older logs to see them.'))
  }

  const streams = scanned.flatMap((log) => log.streams)
  const events = correctIds(store.all())
  dropUnreliableDepartures(scanned)
  assignCollectedIds(streams, [...events, ...streams.flatMap(({ departures }) => departures.events())], origins)
  const history = historyOf(streams, events, (file) => namedFiles.has(file) || origins.has(file))
  markProbes(history, (member) => member.files.some((file) => origins.has(file)))

  const serverFiles = new Set(history.members.flatMap(({ files }) => files))
  const recognizedFiles = new Set([...serverFiles, ...history.clients.flatMap(({ files }) => files)])
  const logs = scanned
    .filter(({ file }) => recognizedFiles.has(file))
    .map((log) => describeLog(log, options.timeZone?.name, origins.get(log.file)))
  const foreignLogs = scanned.filter(
    ({ file, lines }) => namedFiles.has(file) && !recognizedFiles.has(file) && lines > 0,
  )
  findings.push(...foreignLogs.map(foreignLogNote))

  const routine = routineIn(streams.filter(({ file }) => recognizedFiles.has(file)))
  const muted = groupBy(history.members, (member) => {
    // Console output without an id may belong to the server of any other log.
    const memberLogs = scanned.filter(({ file }) =>
      member.id === null ? serverFiles.has(file) : member.files.includes(file),
    )
    return mutedContent(member, memberLogs, origins)
  })
  return { history, completeSince: store.droppedUntil, logs, findings, routine, muted }
}

/** A peer's reconnection is logged at INFO level. Without that level, every departure would look final. */
function dropUnreliableDepartures(logs: readonly ScannedLog[]): void {
  for (const log of logs) {
    if (log.levels.has('INFO')) continue
    for (const { departures } of log.streams) departures.clear()
  }
}

function foreignLogNote({ file }: ScannedLog): DiagnosisFinding {
  const remedy = 'Pass the log of a server, or of an application that uses ZooKeeper.'
  const note = incomplete('info', 'the file has no messages of a ZooKeeper server or client', file, remedy)
  return { ...note, variant: 'other-log' }
}

/** A log that cannot be read, or only in part, becomes a finding. */
async function scanLogs(
  files: readonly string[],
  origins: ReadonlyMap<string, LogOrigin>,
  { timeZone, signal, progress }: LogOptions,
): Promise<{ store: EventStore; scanned: ScannedLog[]; findings: DiagnosisFinding[] }> {
  const store = new EventStore()
  const scanned: ScannedLog[] = []
  const findings: DiagnosisFinding[] = []
  let bytesRead = 0
  // A read error, as in a truncated archive, counts as the end of the file, so that the lines before it are kept.
  const readUntilDamage = async (file: string, source: ByteSource, into: Uint8Array): Promise<number> => {
    try {
      const count = await source.read(into)
      bytesRead += count
      progress.update(bytesRead)
      return count
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      const isAlreadyReported = findings.at(-1)?.file === file
      if (!isAlreadyReported) {
        findings.push(incomplete('info', `the log was read only in part: ${error.message}`, file))
      }
      return 0
    }
  }

  progress.start('reading server logs', undefined, 'bytes')
  for (const file of files) {
    try {
      const source = await openSource(file, signal)
      const read = (into: Uint8Array): Promise<number> => readUntilDamage(file, source, into)
      const origin = origins.get(file)
      // Syslog timestamps have no year.
      const year = origin?.year ?? (statOf(file)?.mtime ?? new Date()).getUTCFullYear()
      const zone = timeZone?.zone ?? hostZoneOf(origin)
      const clockOffsetMs = origin?.clockOffsetMs ?? 0
      try {
        scanned.push(await scanLog(file, await asUtf8(read), { store, zone, year, clockOffsetMs }))
      } finally {
        await source.close()
      }
    } catch (error) {
      if (!isKind(error, 'input')) throw error
      findings.push(incomplete('warning', error.message, file))
    }
  }
  progress.finish()
  return { store, scanned, findings }
}

/** Describes what the logs of a member contain, if its log level seems to suppress INFO records. */
function mutedContent(
  { events }: Member,
  logs: readonly ScannedLog[],
  origins: ReadonlyMap<string, LogOrigin>,
): string | undefined {
  const hasLevel = (level: string): boolean => logs.some(({ levels }) => levels.has(level))
  if (hasLevel('INFO')) return undefined
  if (hasLevel('WARN')) {
    const isExcerpt = logs.every(({ file, lines }) => lines < FRAGMENT_LINES && !origins.has(file))
    return isExcerpt ? undefined : 'no INFO lines'
  }
  if (hasLevel('ERROR')) return 'only errors'
  return events.length === 0 ? 'no server records' : undefined
}

function hostZoneOf(origin: LogOrigin | undefined): TimeZone | undefined {
  return origin?.timeZone ? timeZoneOf(origin.timeZone) : undefined
}

function routineIn(streams: readonly Stream[]): readonly RoutineRecords[] {
  const tallies = streams.flatMap(({ file, routineCounts }) =>
    [...routineCounts].map(([entry, records]) => ({ entry, file, ...records })),
  )
  return [...groupBy(tallies, ({ entry }) => entry).values()]
    .map((group): RoutineRecords => {
      const { text, file, line } = group[0]!
      return { count: group.reduce((sum, { count }) => sum + count, 0), message: text, file, line }
    })
    .sort((a, b) => b.count - a.count)
}

/**
 * Attributes each collected log to its member, even if it shows no id (a failed start) or a wrong one (a wrong myid).
 * The member's faults then count as recovered once it serves again.
 */
function assignCollectedIds(
  streams: readonly Stream[],
  events: readonly LogEvent[],
  origins: ReadonlyMap<string, LogOrigin>,
): void {
  for (const { run } of events) {
    if (run.isClient) continue
    const collectedId = origins.get(run.stream.file)?.id
    run.id = collectedId ?? run.id
  }

  for (const { file, facts } of streams) {
    const id = origins.get(file)?.id
    if (id === undefined) continue
    // The facts of all ids in this log are merged, and later ones override earlier ones.
    const oldestFirst = [...facts.values()].sort((a, b) => (a.lastTime || 0) - (b.lastTime || 0))
    const votes = new Map(oldestFirst.flatMap((factsOfId) => [...factsOfId.votes]))
    facts.clear()
    facts.set(id, Object.assign({ lastTime: Number.NaN }, ...oldestFirst, { votes }))
  }
}

function describeLog(
  { file, lines, offsets }: ScannedLog,
  zoneName: string | undefined,
  origin: LogOrigin | undefined,
): DiagnosedLog {
  if (offsets.length === 0) return { file, lines, timeZone: null, timeZoneStatus: null }
  const statesAllOffsets = !offsets.some(Number.isNaN)
  if (statesAllOffsets) {
    return { file, lines, timeZone: offsets.map(offsetName).join(', '), timeZoneStatus: 'inferred' }
  }
  if (zoneName === undefined && hostZoneOf(origin) !== undefined) {
    return { file, lines, timeZone: origin!.timeZone, timeZoneStatus: 'collected' }
  }
  return { file, lines, timeZone: zoneName ?? 'UTC', timeZoneStatus: zoneName === undefined ? 'assumed' : 'given' }
}
