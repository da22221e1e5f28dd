/*
 * A restore or an edit starts a separate history even if no record conflicts. Two things reveal it: the "marker" that
 * it leaves in the data directory, and the "jump" by which a restore raises the epoch. A source is eligible for a
 * timeline only if neither separates them.
 */

import type { Catalog } from '../../../backup/catalog.ts'
import type { TimelineDocument } from '../../../backup/format.ts'
import { isBlank } from '../../../backup/links.ts'
import type { RestoreMarker } from '../../../backup/restore-marker.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { Listing } from '../source/source.ts'
import type { Subject } from './proof.ts'

/** Restores raise the epoch by twice this amount, far more than elections do. */
const EPOCH_JUMP = 0x8000

export class RestoreEvidence {
  readonly #catalog: Catalog
  readonly #listing: Listing
  readonly #marker: RestoreMarker | undefined

  constructor(catalog: Catalog, listing: Listing, marker: RestoreMarker | undefined) {
    this.#catalog = catalog
    this.#listing = listing
    this.#marker = marker
  }

  /** `agreed` is the zxid of the last record that the source and the timeline have in common, or zero. */
  isEligible(timeline: TimelineDocument, subject: Subject, agreed: bigint): boolean {
    return (
      this.#timelineHasSourceRestore(timeline, agreed) &&
      this.#sourceHasTimelineRestore(timeline, subject, agreed) &&
      this.#isWithinEpochs(timeline)
    )
  }

  /** The exact epoch of a jump is unknown. The margin admits members that have missed some elections since. */
  estimatedMinEpoch(): number {
    return this.#sourceEpoch() - EPOCH_JUMP / 2
  }

  /** Whether the timeline includes the restore or edit that the source's marker records, if it has one. */
  #timelineHasSourceRestore({ id, restore }: TimelineDocument, agreed: bigint): boolean {
    const marker = this.#marker
    if (marker === undefined || restore === marker.id) return true
    const sharesLaterRecord =
      agreed > marker.zxid && this.#catalog.content(id).logs.some(({ last }) => last.zxid > marker.zxid)
    const beganLater = restore === null && id > (marker.lastTimeline ?? id)
    return sharesLaterRecord || beganLater
  }

  #sourceHasTimelineRestore(
    { restore, minEpoch, startZxid = 0n }: TimelineDocument,
    { chain }: Subject,
    agreed: bigint,
  ): boolean {
    if (restore === this.#marker?.id) return true
    // A restore that has raised the epoch is left to `#isWithinEpochs`.
    if (minEpoch !== null) return true
    // An edit keeps the stats, so it is detected only by a later record or by the absence of earlier ones.
    const firstZxid = chain.runs[0]?.fromZxid ?? chain.toZxid + 1n
    return maxOf(firstZxid, agreed) > startZxid
  }

  #isWithinEpochs(timeline: TimelineDocument): boolean {
    const lowestEpoch = timeline.minEpoch ?? this.#catalog.highestEpoch(timeline.id) - EPOCH_JUMP
    const allowsJump = isBlank(this.#catalog.content(timeline.id)) && this.#marker === undefined
    return this.#sourceEpoch() >= lowestEpoch && (allowsJump || !this.hasJumped(timeline))
  }

  /** The highest epoch that the source has seen. */
  #sourceEpoch(): number {
    const { logs, snapshots, acceptedEpoch, currentEpoch } = this.#listing
    const lastZxid = [...logs, ...snapshots].map(({ zxid }) => zxid).reduce(maxOf, 0n)
    return Math.max(acceptedEpoch ?? 0, currentEpoch ?? 0, Number(epochOf(lastZxid)))
  }

  /** Whether the source's epoch is so far above the timeline's that a restore must have raised it. */
  hasJumped({ id, minEpoch }: TimelineDocument): boolean {
    return this.#sourceEpoch() >= Math.max(this.#catalog.highestEpoch(id), minEpoch ?? 0) + EPOCH_JUMP
  }
}
