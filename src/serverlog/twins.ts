/* Distinguishes several servers with the same id from copies of one server's log. */
import { groupBy } from '../support/group.ts'
import { isState, type LogEvent, type Run } from './events.ts'

/** A copy of a log may be in another time zone. All UTC offsets are multiples of this step. */
const ZONE_STEP_MS = 900_000
/** Logs are compared pairwise. If one id has more logs than this, they are all attributed to one server. */
const MAX_LOGS = 64

/** Groups the logs that share a server id by the server that wrote them. Returns the log keys of each server. */
export function serversOf<Key>(logs: ReadonlyMap<Key, readonly LogEvent[]>): readonly (readonly Key[])[] {
  if (logs.size < 2 || logs.size > MAX_LOGS) return [[...logs.keys()]]
  const summaries = new Map([...logs].map(([key, events]) => [key, summaryOf(events)]))
  const servers: Key[][] = []
  for (const [key, log] of summaries) {
    const others = (server: readonly Key[]): readonly Summary[] => server.map((other) => summaries.get(other)!)
    const candidates = servers.filter(
      (server) => !others(server).some((other) => differ(log, other) || differ(other, log)),
    )
    const copy = candidates.find((server) =>
      others(server).some((other) => log.marks.some((mark) => containsEvent(other, mark))),
    )
    const server = copy ?? candidates[0]
    if (server === undefined) servers.push([key])
    else server.push(key)
  }
  return servers
}

interface Summary {
  /** The events that appear in every complete log of the server. */
  readonly marks: readonly LogEvent[]
  readonly exact: ReadonlySet<string>
  /** The keys of `marks` at one-second precision, for comparison with a log whose timestamps come from a collector. */
  readonly rough: ReadonlySet<string>
  readonly runs: readonly Run[]
  readonly isStamped: boolean
}

function summaryOf(events: readonly LogEvent[]): Summary {
  // A second process on the same host fails to bind the first one's ports, and is not a separate server.
  const portConflictRuns = new Set(events.filter(({ code }) => code === 'diagnose.port-in-use').map(({ run }) => run))
  const marks = events
    .filter(({ kind }) => isState(kind) || kind === 'duplicate-id')
    .filter(({ time, run }) => !Number.isNaN(time) && !portConflictRuns.has(run))
  return {
    marks,
    exact: new Set(marks.map(({ kind, time }) => `${kind} ${time % ZONE_STEP_MS}`)),
    rough: new Set(marks.map(({ kind, time }) => roughKey(kind, time))),
    runs: [...groupBy(marks, ({ kind, run }) => (isState(kind) ? run : undefined)).keys()].slice(-MAX_LOGS),
    isStamped: events.every(({ run }) => run.stream.isStamped),
  }
}

function roughKey(kind: string, time: number): string {
  return `${kind} ${Math.floor((time % ZONE_STEP_MS) / 1000)}`
}

function containsEvent(log: Summary, { kind, time, run }: LogEvent): boolean {
  if (log.isStamped && run.stream.isStamped) return log.exact.has(`${kind} ${time % ZONE_STEP_MS}`)
  return [-1000, 0, 1000].some((shift) => log.rough.has(roughKey(kind, time + shift)))
}

/** Whether `log` has events that are missing from `other`, within the time span that `other` covers. */
function differ(log: Summary, other: Summary): boolean {
  const covered = log.marks.filter(({ time }) => other.runs.some((run) => run.firstTime < time && time < run.lastTime))
  const missing = covered.filter((mark) => !containsEvent(other, mark))
  return 2 * missing.length > covered.length || missing.some(({ kind }) => kind === 'duplicate-id')
}
