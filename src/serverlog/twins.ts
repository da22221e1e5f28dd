/* Distinguishes several servers with the same id from copies of one server's log. */
import { isState, type LogEvent, type Run } from './events.ts'

/** A copy of a log may be in another time zone. All UTC offsets are multiples of this step. */
const ZONE_STEP_MS = 900_000
/** Logs are compared pairwise. If one id has more logs than this, they are all attributed to one server. */
const MAX_LOGS = 64

/** Groups the logs that share a server id by the server that wrote them. Returns the log keys of each server. */
export function serversOf<Key>(logs: ReadonlyMap<Key, readonly LogEvent[]>): readonly (readonly Key[])[] {
  if (logs.size < 2 || logs.size > MAX_LOGS) return [[...logs.keys()]]
  const summaries = new Map([...logs].map(([key, events]) => [key, summarizeLog(events)]))
  const servers: Key[][] = []
  for (const [key, log] of summaries) {
    const summariesFor = (serverKeys: readonly Key[]): readonly Summary[] =>
      serverKeys.map((logKey) => summaries.get(logKey)!)
    // A log joins a server with whose logs it is compatible, preferably one that has logged the same event. If there is
    // no compatible server, the log comes from a further one.
    const compatibleServers = servers.filter((serverKeys) =>
      summariesFor(serverKeys).every((other) => areCompatible(log, other)),
    )
    const serverWithCopy = compatibleServers.find((serverKeys) =>
      summariesFor(serverKeys).some((other) => haveCommonEvent(log, other)),
    )
    const server = serverWithCopy ?? compatibleServers[0]
    if (server === undefined) servers.push([key])
    else server.push(key)
  }
  return servers
}

interface Summary {
  /** The events that appear in every complete log of the server. */
  readonly marks: readonly LogEvent[]
  /** The keys of `marks` at millisecond precision. */
  readonly exactKeys: ReadonlySet<string>
  /** The keys of `marks` at one-second precision, for comparison with a log whose timestamps come from a collector. */
  readonly roughKeys: ReadonlySet<string>
  /** The latest runs of the server that have a state change. They give the time spans that the log covers. */
  readonly runs: readonly Run[]
  /** True if the server wrote the timestamps itself, rather than a log collector. */
  readonly isStamped: boolean
}

function summarizeLog(events: readonly LogEvent[]): Summary {
  // A second process on a host fails to bind the ports. It is not a separate server, so its run is ignored.
  const portConflictRuns = new Set(events.filter(({ code }) => code === 'diagnose.port-in-use').map(({ run }) => run))
  const marks = events
    .filter(({ kind }) => isState(kind) || kind === 'duplicate-id')
    .filter(({ time, run }) => !Number.isNaN(time) && !portConflictRuns.has(run))
  const runsWithState = new Set(marks.filter(({ kind }) => isState(kind)).map(({ run }) => run))
  return {
    marks,
    exactKeys: new Set(marks.map(({ kind, time }) => exactKey(kind, time))),
    roughKeys: new Set(marks.map(({ kind, time }) => roughKey(kind, time))),
    runs: [...runsWithState].slice(-MAX_LOGS),
    isStamped: events.every(({ run }) => run.stream.isStamped),
  }
}

/** Identifies an event independently of the time zone of its log. */
function exactKey(kind: string, time: number): string {
  return `${kind} ${time % ZONE_STEP_MS}`
}

function roughKey(kind: string, time: number): string {
  return `${kind} ${Math.floor((time % ZONE_STEP_MS) / 1000)}`
}

function containsEvent(log: Summary, { kind, time, run }: LogEvent): boolean {
  if (log.isStamped && run.stream.isStamped) return log.exactKeys.has(exactKey(kind, time))
  // A collector's timestamp can fall into a neighboring second.
  return [-1000, 0, 1000].some((shift) => log.roughKeys.has(roughKey(kind, time + shift)))
}

function haveCommonEvent(log: Summary, other: Summary): boolean {
  return log.marks.some((mark) => containsEvent(other, mark))
}

function areCompatible(log: Summary, other: Summary): boolean {
  return !contradicts(log, other) && !contradicts(other, log)
}

/**
 * Whether `log` must come from another server than `other`. Only the marks within the time spans that `other` covers
 * are considered: `other` must lack most of them, or one that reports a duplicate id.
 */
function contradicts(log: Summary, other: Summary): boolean {
  const coveredMarks = log.marks.filter(({ time }) =>
    other.runs.some((run) => run.firstTime < time && time < run.lastTime),
  )
  const missingMarks = coveredMarks.filter((mark) => !containsEvent(other, mark))
  const areMostMissing = missingMarks.length > coveredMarks.length / 2
  return areMostMissing || missingMarks.some(({ kind }) => kind === 'duplicate-id')
}
