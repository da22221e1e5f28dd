/* Reads the server logs into one history. */

import type { EventStore } from '../../../serverlog/event-store.ts'
import type { LogEvent, Stream } from '../../../serverlog/events.ts'
import { type History, historyOf, type Member } from '../../../serverlog/members.ts'
import { correctIds } from '../../../serverlog/other-id.ts'
import type { ScannedLog } from '../../../serverlog/read.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { offsetName, type TimeZone } from '../../../support/time-zone.ts'
import { markProbes } from '../detectors/probes.ts'
import type { DiagnosedLog, DiagnosisFinding, RoutineRecords } from '../result.ts'
import { type Inputs, incomplete } from './inputs.ts'
import { mutedMembers } from './muted-members.ts'
import { hostZoneOf, scanLogs } from './scan-logs.ts'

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

  const history = buildHistory(scanned, store, namedFiles, origins)
  const serverFiles = new Set(history.members.flatMap(({ files }) => files))
  const recognizedFiles = new Set([...serverFiles, ...history.clients.flatMap(({ files }) => files)])
  const logs = scanned
    .filter(({ file }) => recognizedFiles.has(file))
    .map((log) => describeLog(log, options.timeZone?.name, origins.get(log.file)))
  const foreignLogs = scanned.filter(
    ({ file, lines }) => namedFiles.has(file) && !recognizedFiles.has(file) && lines > 0,
  )
  findings.push(...foreignLogs.map(foreignLogNote))

  const streams = scanned.flatMap((log) => log.streams)
  const routine = routineIn(streams.filter(({ file }) => recognizedFiles.has(file)))
  const muted = mutedMembers(history, scanned, serverFiles, origins)
  return { history, completeSince: store.droppedUntil, logs, findings, routine, muted }
}

/** Attributes the scanned events to members. Corrects the ids and the departures in `scanned` in place. */
function buildHistory(
  scanned: readonly ScannedLog[],
  store: EventStore,
  namedFiles: ReadonlySet<string>,
  origins: ReadonlyMap<string, LogOrigin>,
): History {
  const streams = scanned.flatMap((log) => log.streams)
  const events = correctIds(store.all())
  dropUnreliableDepartures(scanned)
  assignCollectedIds(streams, [...events, ...streams.flatMap(({ departures }) => departures.events())], origins)
  const history = historyOf(streams, events, (file) => namedFiles.has(file) || origins.has(file))
  markProbes(history, (member) => member.files.some((file) => origins.has(file)))
  return history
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

function routineIn(streams: readonly Stream[]): readonly RoutineRecords[] {
  const tallies = streams.flatMap(({ file, routineCounts }) =>
    [...routineCounts].map(([entry, records]) => ({ entry, file, ...records })),
  )
  return [...Map.groupBy(tallies, ({ entry }) => entry).values()]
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
