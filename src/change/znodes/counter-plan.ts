/* Decides which sequence counters a change advances. advance.ts sends the writes. */

import { NO_SEQUENCE, type SavedCounter } from './sequence.ts'
import { createSpool, jsonItems } from './spool.ts'
import { record, type Tally, tally } from './tally.ts'

/** The maximum number of create-and-delete pairs that one change sends. */
export const MAX_PAIRS = 2_000_000

/** A counter is not inferred from a child's name alone if the sequence number is higher than this. */
export const MAX_INFERRED_SEQUENCE = 1_000_000

export interface CounterGap {
  readonly path: string
  /** The counter after the other writes of the change. */
  readonly counter: number
  /** The value that the counter must reach. */
  readonly wanted: number
}

export interface Advance extends CounterGap {
  /** The change creates the znode. */
  readonly isNew: boolean
  /** A container or TTL znode, which a server may remove at any time while it has no children. */
  readonly expires: boolean
}

export interface Parent extends Omit<Advance, 'wanted'> {
  /** Undefined if the change does not restore the znode itself. */
  readonly saved: SavedCounter | undefined
  /** The highest sequence number in the names of its created or restored children, or `NO_SEQUENCE`. */
  readonly highest: number
  /** The highest such number of a restored child that is below `MAX_INFERRED_SEQUENCE`, or `NO_SEQUENCE`. */
  readonly trusted: number
}

export class CounterPlan {
  readonly advances: Tally<Advance> = tally()
  /** Counters that are left too low with the user's consent. */
  readonly accepted: Tally<CounterGap> = tally()
  /** Counters that are too low, under an ACL that does not let the caller advance them. */
  readonly denied: Tally<CounterGap> = tally()
  /** Restored znodes whose counter the source does not record. */
  readonly unknown: Tally<string> = tally()
  /** Parents whose counter ends at or below the number in the name of a restored child. */
  readonly collisions: Tally<{ readonly path: string; readonly counter: number; readonly highest: number }> = tally()
  pairs = 0
  /** The total length of the parent paths over all pairs. */
  pathBytes = 0
  largest: Advance | undefined
  /** Whether a counter of an existing znode is advanced, which no undo can revert. */
  isPermanent = false
  private readonly spool = createSpool()
  private readonly acceptsLowCounters: boolean

  constructor(acceptsLowCounters: boolean) {
    this.acceptsLowCounters = acceptsLowCounters
  }

  /** Examines a znode after its last child. If this returns an advance, the caller passes it to `add` or `denied`. */
  examine({ saved, highest, trusted, ...parent }: Parent): Advance | undefined {
    const { path, counter } = parent
    // Without a saved counter, the next number must at least follow those of the restored children.
    const wanted = saved?.value ?? trusted + 1
    const isOutsideParent = saved === undefined && trusted !== NO_SEQUENCE
    // A parent outside the restored subtree has lost its counter if it is new or a child's name has a higher number.
    const isLost = isOutsideParent && (parent.isNew || wanted > counter)
    if (saved?.value === null || isLost) record(this.unknown, path)
    if (wanted > counter && !this.acceptsLowCounters) {
      if (highest >= wanted) record(this.collisions, { path, counter: wanted, highest })
      return { ...parent, wanted }
    }

    // The counter stays as it is.
    if (wanted > counter) record(this.accepted, { path, counter, wanted })
    if (highest >= counter) record(this.collisions, { path, counter, highest })
    return undefined
  }

  add(advance: Advance): void {
    const pairs = advance.wanted - advance.counter
    record(this.advances, advance)
    this.pairs += pairs
    this.pathBytes += pairs * Buffer.byteLength(advance.path)
    this.isPermanent ||= !advance.isNew
    if (this.largest === undefined || pairs > this.largest.wanted - this.largest.counter) this.largest = advance
    this.spool.append(`${JSON.stringify(advance)},`)
  }

  read(): Generator<Advance> {
    return jsonItems(this.spool)
  }

  close(): void {
    this.spool.close()
  }
}
