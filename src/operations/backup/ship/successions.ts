/* Determines from a source which timelines the ensemble has left. */
import type { Catalog } from '../../../backup/catalog.ts'
import type { Position, Succession, TimelineDocument } from '../../../backup/format.ts'
import { endOf } from '../../../backup/live-timelines.ts'
import { type Proof, progressOf, type Subject } from './proof.ts'

export interface Candidate extends Proof {
  readonly timeline: TimelineDocument
  /** False if the marker or the epoch of a restore separates the source from the timeline. */
  readonly isEligible: boolean
}

/** The source is stored on the given timeline. `candidates` holds its comparison with each timeline that has data. */
export function successionsOf(
  catalog: Catalog,
  { id, reason, parent, forkZxid }: TimelineDocument,
  isNew: boolean,
  candidates: readonly Candidate[],
  { position, chain }: Subject,
): Succession[] {
  const { source, zxid: head } = position!
  return candidates.flatMap(({ timeline: { id: other, createdMs }, conflict, agreed, isEligible }): Succession[] => {
    const left = { timeline: other, zxid: endOf(catalog, other), by: id }
    if (other === id) return []
    if (isNew && reason === 'restore') return [left]
    const own = catalog.content(other).positions.filter((one) => one.source === source)
    const hasRegressed = own.some((one) => progressOf(one) > progressOf(position!))
    // There is no conflict with the other timeline, so the one with the higher zxid is live.
    if (isNew && reason === 'unproven' && other === parent) {
      if (head > left.zxid) return [{ ...left, zxid: head }]
      return hasRegressed ? [] : [{ timeline: id, zxid: head, by: other }]
    }
    if (conflict === undefined && agreed === left.zxid && head > agreed) return [left]
    // A member that lost transactions of a timeline has left it. One that reappears may be a clone with the same name.
    const isPastFork = (zxid: bigint): boolean =>
      reason === 'diverged' && other === parent && zxid > forkZxid! && catalog.history(id).isDiscarded(zxid)
    const isLost = ({ zxid, hash }: Position): boolean =>
      (zxid >= (conflict ?? Infinity) || isPastFork(zxid)) &&
      !chain.marks.some((mark) => mark.zxid === zxid && mark.hash === (hash ?? mark.hash))
    // A single member can also be restarted from an old copy, but it logs nothing until it has synced.
    const hasWritten = (position!.timeMs ?? 0) > createdMs
    const hasLeft = (hasRegressed && (conflict !== undefined || (!isEligible && hasWritten))) || own.some(isLost)
    const isRepeated = catalog.facts.successions.some(
      (one) => one.source === source && [one.timeline, one.by].every((end) => end === id || end === other),
    )
    if (hasLeft && !isRepeated) return [{ ...left, source }]
    // A succession based on the higher zxid is revoked once the two timelines are known to conflict.
    const isSupersededByOther = (one: Succession): boolean =>
      one.timeline === id && one.by === other && one.zxid >= head
    const isRefuted =
      conflict !== undefined && head > endOf(catalog, id) && catalog.facts.successions.some(isSupersededByOther)
    return isRefuted ? [{ timeline: id, zxid: 0n, by: other }] : []
  })
}
