/* Decides how much of each timeline expires. */

import { abandonedTimelineFindings, abandonedTimelines } from '../../backup/abandoned-timelines.ts'
import type { Catalog } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { lastZxidOf, RETIRED, type Succession, type TimelineState } from '../../backup/format.ts'
import { endOf, liveTimelines, multipleTimelineFindings } from '../../backup/live-timelines.ts'
import { replaysOf } from '../../backup/replay-marks.ts'
import { oldestNeededSnapshot } from '../../backup/retention.ts'
import type { AbandonedTimeline } from '../../backup/status.ts'
import { undecidedWrites } from '../../backup/undecided-writes.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Policy } from './expire-selection.ts'

/** Timelines are numbered from 1. The state with id 0 holds the epoch that restores have reserved. */
const REPOSITORY_STATE = 0
const NEVER_REPLAYED = -1n

/** Returns the succession that retires a timeline, if it is live or abandoned. Throws `usage` and `refused.timeline`. */
export function retirement(catalog: Catalog, timeline: number | undefined): Succession[] {
  if (timeline === undefined) return []
  const { location } = catalog.repository.store
  if (timeline > catalog.timelines.length) throw new ZkopsError('usage', `${location} has no timeline ${timeline}`)
  const liveIds = liveTimelines(catalog)
  const succession = { timeline, zxid: endOf(catalog, timeline), by: RETIRED }
  if (abandonedTimelines(catalog).some((lost) => lost.timeline === timeline)) return [succession]
  if (!liveIds.includes(timeline)) return []
  if (liveIds.length > 1) return [succession]
  throw new ZkopsError(
    'refused.timeline',
    `cannot retire timeline ${timeline}: it is the only live one in ${location}`,
    {
      hint: 'Back up the ensemble that you want to keep, then run the command again.',
    },
  )
}

/**
 * Each timeline is kept whole, closed so that all of it expires, or trimmed to the oldest snapshot that is needed to
 * restore `cutoffMs`. Live timelines are kept whole while there are several, because any of them may be the right one.
 * So is an abandoned timeline, which has the only copy of the writes that a rollback lost. A live timeline is
 * trimmed only up to its first undecided write.
 */
export async function newStates(
  catalog: Catalog,
  { statuses, cutoffMs, retiring, retiredWrites }: Omit<Policy, 'nowMs' | 'states'>,
  signal: AbortSignal,
): Promise<{ states: TimelineState[]; findings: Finding[] }> {
  const keepsEverything = cutoffMs === Number.NEGATIVE_INFINITY
  const states = [catalog.state(REPOSITORY_STATE)]
  const isRetiring = (id: number): boolean => retiring.some(({ timeline }) => timeline === id)
  const liveIds = liveTimelines(catalog).filter((id) => !isRetiring(id))
  const abandoned = abandonedTimelines(catalog).filter(({ timeline }) => !isRetiring(timeline))
  const isRetired = (id: number): boolean => retiredWrites.some(({ timeline }) => timeline === id)
  const undecided = undecidedWrites(catalog, liveIds).filter(({ timeline }) => !isRetired(timeline))
  const findings = [
    ...(liveIds.length > 1 ? multipleTimelineFindings(catalog) : []),
    ...abandonedTimelineFindings([...abandoned, ...undecided]),
  ]
  // An old timeline is needed to restore any point in time before its successor began.
  const hasSuccessor = liveIds.length === 1 && coversWindow(catalog, liveIds[0]!, cutoffMs)

  for (const { id, createdMs } of catalog.timelines) {
    const history = catalog.history(id)
    const state = withRetired({ ...catalog.state(id), acceptedEpoch: catalog.highestEpoch(id) }, retiredWrites)
    const confirmedMs = statuses.find(({ timeline }) => timeline === id)?.confirmedMs ?? 0
    const lastActiveMs = Math.max(createdMs, history.timeOf(history.headZxid ?? 0n) ?? 0, confirmedMs)
    const hasRival = liveIds.length > 1 && liveIds.includes(id)
    const isObsolete = !liveIds.includes(id) && hasSuccessor && lastActiveMs < cutoffMs
    const isAbandoned = abandoned.some(({ timeline }) => timeline === id)
    if (keepsEverything || hasRival || isAbandoned) {
      states.push(state)
    } else if (isObsolete) {
      states.push({ ...state, closed: true })
    } else {
      const keptAfterZxids = undecided.filter(({ timeline }) => timeline === id).map(({ afterZxid }) => afterZxid)
      const limits = { cutoffMs, limitZxid: keptAfterZxids.reduce(minOf, replayedUpTo(catalog, id)) }
      const { snapshot, damage } = await oldestNeededSnapshot(catalog.repository, history, limits, signal)
      findings.push(
        ...damage.map((message) =>
          backupFinding('backup.damaged-object', 'warning', `${message}; an older snapshot is kept`),
        ),
      )
      states.push(withFloor(catalog, state, snapshot?.zxid ?? 0n))
    }
  }
  return { states, findings }
}

function withRetired(state: TimelineState, retiredWrites: readonly AbandonedTimeline[]): TimelineState {
  const zxids = retiredWrites.filter(({ timeline }) => timeline === state.timeline).map(({ toZxid }) => toZxid)
  return zxids.length === 0 ? state : { ...state, retiredZxid: zxids.reduce(maxOf) }
}

/** Whether a timeline began before the retention period, has been replayed and is restorable. */
function coversWindow(catalog: Catalog, id: number, cutoffMs: number): boolean {
  const isOldEnough = catalog.timelines[id - 1]!.createdMs < cutoffMs
  return isOldEnough && replayedUpTo(catalog, id) > NEVER_REPLAYED && catalog.history(id).ranges.length > 0
}

/** Later backups store nothing below the floor zxid, so it is raised only if that frees an object. */
function withFloor(catalog: Catalog, state: TimelineState, floorZxid: bigint): TimelineState {
  const { snapshots, logs } = catalog.content(state.timeline)
  const freesObject = [...snapshots, ...logs].some((entry) => lastZxidOf(entry) < floorZxid)
  return freesObject ? { ...state, floorZxid } : state
}

/** The newest snapshot from which a replay has succeeded. Those of releases that recorded no replays count too. */
function replayedUpTo(catalog: Catalog, timeline: number): bigint {
  const { snapshots } = catalog.content(timeline)
  const marks = replaysOf(catalog, timeline)
  // A snapshot at which another replay found a mismatch is not a trusted start, even if its own replay succeeded.
  const hasMismatchAt = (zxid: bigint): boolean => marks.some(({ failed, toZxid }) => failed && toZxid === zxid)
  const successfulMarks = marks.filter(({ failed, fromZxid }) => !failed && !hasMismatchAt(fromZxid))
  // The releases that recorded no replays also stored no `seal`, the hash that identifies a snapshot's content.
  const legacySnapshotZxids = snapshots.filter(({ seal }) => seal === undefined).map(({ zxid }) => zxid)
  return [...successfulMarks.map(({ fromZxid }) => fromZxid), ...legacySnapshotZxids].reduce(maxOf, NEVER_REPLAYED)
}
