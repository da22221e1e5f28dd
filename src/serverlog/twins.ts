/* Distinguishes several servers with the same id from copies of one server's log. */
import { isState, type LogEvent, type Run } from './events.ts'

/** A copy of a log may be in another time zone. All UTC offsets are multiples of this step. */
const ZONE_STEP_MS = 900_000
/** Logs are compared pairwise. If one id has more logs than this, they are all attributed to one server. */
const MAX_LOGS = 64
const MAX_RUNS = 64

/** Groups the logs that share a server id by the server that wrote them. Returns the log keys of each server. */
export function serversOf<Key>(logs: ReadonlyMap<Key, readonly LogEvent[]>): readonly (readonly Key[])[] {
  if (logs.size < 2 || logs.size > MAX_LOGS) return [[...logs.keys()]]

  const servers: Server<Key>[] = []
  for (const [key, events] of logs) {
    const log = summarizeLog(events)
    const server = findWriter(log, servers)
    if (server === undefined) {
      servers.push({ keys: [key], logs: [log] })
    } else {
      server.keys.push(key)
      server.logs.push(log)
    }
  }
  return servers.map(({ keys }) => keys)
}

/** Finds a server whose logs do not contradict this one, preferably one that has logged the same event. */
function findWriter<Key>(log: Summary, servers: readonly Server<Key>[]): Server<Key> | undefined {
  const isCompatible = ({ logs }: Server<Key>): boolean => logs.every((other) => areCompatible(log, other))
  const sharesEvent = ({ logs }: Server<Key>): boolean => logs.some((other) => haveCommonEvent(log, other))
  const candidates = servers.filter(isCompatible)
  return candidates.find(sharesEvent) ?? candidates[0]
}

/** The logs that have been attributed to one server so far. */
interface Server<Key> {
  readonly keys: Key[]
  readonly logs: Summary[]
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
    runs: [...runsWithState].slice(-MAX_RUNS),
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
