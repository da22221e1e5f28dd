/* Determines how much of a timeline has been verified by replays. */
import { hex64, maxOf, minOf } from '../support/bigint.ts'
import type { Finding } from '../support/finding.ts'
import type { Catalog } from './catalog.ts'
import { backupFinding } from './findings.ts'
import type { ReplayMark } from './format.ts'
import type { History } from './history.ts'
import { type Span, union } from './spans.ts'

export function replaysOf(catalog: Catalog, timeline: number): ReplayMark[] {
  return catalog.facts.replays.filter((mark) => mark.timeline === timeline)
}

/** The failed replays that no successful replay covers. A replay from another member's snapshot may succeed. */
function failuresOf(marks: readonly ReplayMark[]): ReplayMark[] {
  const successes = marks.filter((mark) => !mark.failed)
  const isVerified = (zxid: bigint): boolean =>
    successes.some(({ fromZxid, toZxid }) => fromZxid < zxid && zxid <= toZxid)
  return marks.filter((mark) => mark.failed && !isVerified(mark.toZxid))
}

/** The restorable ranges of a history, excluding the points between a failed replay and the next usable snapshot. */
export function rangesExcludingFailures(history: History, marks: readonly ReplayMark[]): readonly Span[] {
  const failures = failuresOf(marks)
  if (failures.length === 0) return history.ranges
  const spans = history.bases.map(({ snapshot, fromZxid, toZxid }) => {
    const start = snapshot?.zxid ?? 0n
    const failuresAhead = failures.filter((failure) => start < failure.toZxid || start === failure.fromZxid)
    return { fromZxid, toZxid: failuresAhead.map((failure) => failure.toZxid - 1n).reduce(minOf, toZxid) }
  })
  return union(
    spans.filter(({ fromZxid, toZxid }) => fromZxid <= toZxid),
    (zxid, next) => history.follows(zxid, next),
  )
}

export interface ReplayState {
  /** The newest restorable point that a replay has reached. */
  readonly replayedZxid: bigint | undefined
  /** The transaction at which the replay of the newest data fails. */
  readonly failedZxid: bigint | undefined
}

export function replayState(history: History, marks: readonly ReplayMark[]): ReplayState {
  const ranges = rangesExcludingFailures(history, marks)
  const endsAtFailure = ranges.at(-1)?.toZxid !== history.ranges.at(-1)?.toZxid
  return {
    replayedZxid: lastReplayedZxid(history, ranges, marks),
    failedZxid: endsAtFailure ? failuresOf(marks).reduce((last, { toZxid }) => maxOf(last, toZxid), 0n) : undefined,
  }
}

function lastReplayedZxid(history: History, ranges: readonly Span[], marks: readonly ReplayMark[]): bigint | undefined {
  if (marks.length === 0) return undefined
  const reachedZxid = marks.map(({ toZxid, failed }) => (failed ? toZxid - 1n : toZxid)).reduce(maxOf)
  const range = ranges.findLast(({ fromZxid }) => fromZxid <= reachedZxid)
  if (range === undefined) return undefined

  const zxid = minOf(reachedZxid, range.toZxid)
  // A later leader may have discarded the last transactions of the replay.
  const discardingLink = history.links.find(({ after, start }) => after < zxid && zxid < start)
  return discardingLink?.after ?? zxid
}

export function replayFindings(catalog: Catalog, timeline: number): Finding[] {
  const { failedZxid } = replayState(catalog.history(timeline), replaysOf(catalog, timeline))
  if (failedZxid === undefined) return []
  const message = `the replay of timeline ${timeline} fails at ${hex64(failedZxid)}, where the digests differ: no later point is restorable until a newer snapshot is stored`
  return [backupFinding('backup.digest', 'error', message, { zxid: failedZxid })]
}
