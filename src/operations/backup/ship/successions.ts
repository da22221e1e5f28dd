/*
 * Determines from a source which timelines the ensemble has left. A succession `{ timeline: 1, zxid, by: 2 }` records
 * that timeline 2 supersedes timeline 1, unless timeline 1 later grows beyond `zxid`.
 */
import type { Catalog } from '../../../backup/catalog.ts'
import type { Position, Succession, TimelineDocument } from '../../../backup/format.ts'
import { endOf } from '../../../backup/live-timelines.ts'
import { progressOf } from './conflicts.ts'
import type { Proof, Subject } from './proof.ts'

/** A succession with this zxid revokes the earlier one between the same timelines. */
const REVOKED = 0n

export interface Candidate extends Proof {
  readonly timeline: TimelineDocument
  /** False if the marker or the epoch of a restore separates the source from the timeline. */
  readonly isEligible: boolean
}

/** The source is stored on the given timeline. `candidates` holds its comparison with each timeline that has data. */
export function successionsOf(
  catalog: Catalog,
  timeline: TimelineDocument,
  isNew: boolean,
  candidates: readonly Candidate[],
  { position, chain }: Subject,
): Succession[] {
  const placement = { timeline, isNew, position: position!, chain }
  return candidates
    .filter((candidate) => candidate.timeline.id !== timeline.id)
    .flatMap((candidate) => successionWith(catalog, placement, candidate) ?? [])
}

/** A source, and the timeline on which it is stored. */
interface Placement {
  readonly timeline: TimelineDocument
  readonly isNew: boolean
  readonly position: Position
  readonly chain: Subject['chain']
}

/** What the source shows about the order of its own timeline and another one. */
function successionWith(catalog: Catalog, placement: Placement, candidate: Candidate): Succession | undefined {
  const { timeline, isNew, position } = placement
  const { id, reason, parent } = timeline
  const { source, zxid: headZxid } = position
  const { conflict, agreed } = candidate
  const otherId = candidate.timeline.id
  const supersedesOther = { timeline: otherId, zxid: endOf(catalog, otherId), by: id }
  if (isNew && reason === 'restore') return supersedesOther

  // There is no conflict with the other timeline, so the one with the higher zxid is live.
  if (isNew && reason === 'unproven' && otherId === parent) {
    if (headZxid > supersedesOther.zxid) return { ...supersedesOther, zxid: headZxid }
    const supersededByOther = { timeline: id, zxid: headZxid, by: otherId }
    return hasRegressed(catalog, otherId, position) ? undefined : supersededByOther
  }

  const extendsOther = conflict === undefined && agreed === supersedesOther.zxid && headZxid > agreed
  if (extendsOther) return supersedesOther
  if (hasLeft(catalog, placement, candidate) && !hasMovedBetween(catalog, source, [id, otherId])) {
    return { ...supersedesOther, source }
  }
  return refutesSuccession(catalog, placement, candidate) ? { timeline: id, zxid: REVOKED, by: otherId } : undefined
}

function positionsOn(catalog: Catalog, timeline: number, source: string): Position[] {
  return catalog.content(timeline).positions.filter((position) => position.source === source)
}

/** Whether the member was further ahead when it was backed up on this timeline. */
function hasRegressed(catalog: Catalog, timeline: number, position: Position): boolean {
  return positionsOn(catalog, timeline, position.source).some((earlier) => progressOf(earlier) > progressOf(position))
}

/** A member that lost transactions of a timeline has left it. */
function hasLeft(catalog: Catalog, { timeline, position, chain }: Placement, candidate: Candidate): boolean {
  const { timeline: otherTimeline, conflict, isEligible } = candidate
  // A single member can also be restarted from an old copy, but it logs nothing until it has synced.
  const hasWritten = (position.timeMs ?? 0) > otherTimeline.createdMs
  const isSeparate = conflict !== undefined || (!isEligible && hasWritten)
  if (isSeparate && hasRegressed(catalog, otherTimeline.id, position)) return true

  const divergedFromOther = timeline.reason === 'diverged' && timeline.parent === otherTimeline.id
  const isPastFork = (zxid: bigint): boolean =>
    divergedFromOther && zxid > timeline.forkZxid! && catalog.history(timeline.id).isDiscarded(zxid)
  const isPastConflict = (zxid: bigint): boolean => conflict !== undefined && zxid >= conflict
  // A position that was taken from a snapshot has no hash, so its zxid alone must match.
  const isStillOnMember = ({ zxid, hash }: Position): boolean =>
    chain.marks.some((mark) => mark.zxid === zxid && (hash == null || mark.hash === hash))
  const isLost = (earlier: Position): boolean =>
    (isPastConflict(earlier.zxid) || isPastFork(earlier.zxid)) && !isStillOnMember(earlier)
  return positionsOn(catalog, otherTimeline.id, position.source).some(isLost)
}

/** A member that moves between two timelines a second time may be a clone with the same name. */
function hasMovedBetween(catalog: Catalog, member: string, timelines: readonly number[]): boolean {
  return catalog.facts.successions.some(
    ({ source, timeline, by }) => source === member && timelines.includes(timeline) && timelines.includes(by),
  )
}

/** A succession based on the higher zxid is revoked once the two timelines are known to conflict. */
function refutesSuccession(catalog: Catalog, { timeline: { id }, position }: Placement, candidate: Candidate): boolean {
  if (candidate.conflict === undefined || position.zxid <= endOf(catalog, id)) return false
  return catalog.facts.successions.some(
    ({ timeline, by, zxid }) => timeline === id && by === candidate.timeline.id && zxid >= position.zxid,
  )
}
