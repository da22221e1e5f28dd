/*
 * Recognizes events that repeat another one. A server's log file, its console output and its supervisor can each report
 * the same occurrence, which must appear only once in the timeline.
 */

import type { LogEvent } from './events.ts'

/** The lines of one start that go to different files are written within this time. */
const SAME_START_MS = 1000
/** The number of earlier events that are searched for a copy. */
const MAX_COPY_DISTANCE = 1000

export function withoutStderrEchoes(logEvents: readonly LogEvent[]): LogEvent[] {
  // Standard error repeats the last message of a failed start, without a time, and is often a separate file.
  const hasTimedFailure = logEvents.some(({ kind, time }) => kind === 'start-failed' && !Number.isNaN(time))
  const isEcho = ({ time, text }: LogEvent): boolean =>
    hasTimedFailure && Number.isNaN(time) && text.endsWith('exiting abnormally')
  return logEvents.filter((event) => !isEcho(event))
}

/** A server often writes the same record to its console output and to its log file. */
export function isCopyFromOtherFile(event: LogEvent, earlierEvents: readonly LogEvent[]): boolean {
  const oldest = Math.max(0, earlierEvents.length - MAX_COPY_DISTANCE)
  for (let i = earlierEvents.length - 1; i >= oldest && earlierEvents[i]!.time === event.time; i--) {
    const { kind, text, run } = earlierEvents[i]!
    if (kind === event.kind && text === event.text && run.stream.file !== event.run.stream.file) return true
  }
  return false
}

/** Whether an event continues the previous start, start failure or exit, whose lines can span several logs. */
export function continuesPrevious({ kind, code, time, run }: LogEvent, previousState: LogEvent | undefined): boolean {
  // A start that systemd did not attempt is not part of the preceding exit.
  if (kind === 'exited' && code === 'diagnose.start-failed') return false
  if (kind === 'exited') return previousState?.kind === 'exited' || previousState?.kind === 'start-failed'

  const isStartOrFailure = kind === 'start' || kind === 'start-failed'
  if (!isStartOrFailure || previousState?.kind !== kind) return false
  return previousState.run.stream.file !== run.stream.file && time - previousState.time < SAME_START_MS
}
