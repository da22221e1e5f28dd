/* Orders the events of all logs in time, and assigns each to the server or client that wrote it. */

import { isState, type LogEvent, type Stream } from './events.ts'
import type { Member, MemberEvent } from './members.ts'
import { signatureOf } from './record.ts'
import { continuesPrevious, isCopyFromOtherFile, withoutStderrEchoes } from './repeated-events.ts'
import { type Roster, SUPERVISOR } from './roster.ts'

/** Adds each event to its member, and returns the timeline of all members. */
export function assignEvents(
  logEvents: readonly LogEvent[],
  roster: Roster,
  clientStreams: ReadonlySet<Stream>,
): MemberEvent[] {
  const sortedEvents = withoutStderrEchoes(logEvents).sort(compareEvents)
  const timeline: MemberEvent[] = []
  for (const event of sortedEvents) {
    const { stream } = event.run
    const owner = roster.ownerOf(event)
    const isFromServer = owner !== undefined
    if (!isFromServer) {
      if (!clientStreams.has(stream) || !isRelevantToClient(event)) continue
      reclassifyForClient(event)
    }
    // Of systemd's own lines, only the exits describe the server.
    if (SUPERVISOR.test(stream.tag) && event.kind !== 'exited') continue
    appendEvent(timeline, roster.memberOf(stream, owner, event), event)
  }
  return timeline
}

/** Adds an event to the timeline and to its member, unless it repeats or continues an earlier event. */
function appendEvent(timeline: MemberEvent[], member: Member, event: LogEvent): void {
  if (isCopyFromOtherFile(event, member.events)) return
  const previousState = member.states.at(-1)
  if (continuesPrevious(event, previousState)) {
    // systemd reports the OOM killer and the exit on separate lines, so the cause is copied to the recorded exit.
    if (event.advice?.variant === 'oom-killer' && previousState!.kind === 'exited') previousState!.advice = event.advice
    return
  }

  const memberEvent = Object.assign(event, { member, order: timeline.length })
  timeline.push(memberEvent)
  member.events.push(memberEvent)
  if (isState(event.kind)) member.states.push(memberEvent)
  if (event.until > member.lastTime || Number.isNaN(member.lastTime)) member.lastTime = event.until
}

function isRelevantToClient({ run, kind, code }: LogEvent): boolean {
  if (run.isClient || kind === 'unknown-error') return true
  // An exit is ignored, because zkCli.sh exits with 1 after a failed command.
  return code !== undefined && kind !== 'unknown-warning' && kind !== 'exited'
}

/** Server rules do not apply to an application's own records, so its errors are counted as unknown errors. */
function reclassifyForClient(event: LogEvent): void {
  if (event.run.isClient || event.kind === 'unknown-error') return
  const subject = signatureOf(event.text)
  Object.assign(event, { kind: 'unknown-error', code: 'diagnose.unknown-error', advice: undefined, subject })
}

/** Events without a time come first, in the order of their lines. */
function compareEvents(a: LogEvent, b: LogEvent): number {
  const fileA = a.run.stream.file
  const fileB = b.run.stream.file
  const byTime = compareTimes(a.time, b.time)
  if (byTime !== 0) return byTime
  if (fileA === fileB) return a.line - b.line
  return fileA < fileB ? -1 : 1
}

/** An unknown time (NaN) comes first. */
export function compareTimes(a: number, b: number): number {
  return (a || 0) - (b || 0)
}
