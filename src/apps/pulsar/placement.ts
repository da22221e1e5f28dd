/*
 * Computes which bookies store the entries of a ledger. A segment is a run of entries that were written to the same
 * list of bookies, its ensemble. `quorum` is the number of copies of each entry.
 */

import type { LedgerMetadata } from '../../formats/payload/bookkeeper.ts'

interface Segment {
  readonly ensemble: readonly string[]
  /** The id of the first entry. */
  readonly first: number
  /** The number of entries; infinite while the segment can still grow. */
  readonly entries: number
}

/** Segments without entries are left out, because nothing is read from their bookies. */
export function nonEmptySegments({ segment = [], state, lastEntryId = '-1' }: LedgerMetadata): readonly Segment[] {
  const endEntryId = state === 'CLOSED' ? Number(lastEntryId) + 1 : Number.POSITIVE_INFINITY
  return segment.flatMap(({ ensembleMember: ensemble = [], firstEntryId }, i) => {
    const first = Number(firstEntryId)
    const entries = Math.min(endEntryId, Number(segment[i + 1]?.firstEntryId ?? endEntryId)) - first
    return entries > 0 && first >= 0 && ensemble.length > 0 ? [{ ensemble, first, entries }] : []
  })
}

/** Entry N is written to `quorum` consecutive members of the ensemble, starting at N (RoundRobinDistributionSchedule). */
export function bookiesStoring({ ensemble, first, entries }: Segment, quorum: number): readonly string[] {
  // The first entry occupies `quorum` bookies, and each further entry adds the next bookie.
  const length = entries + Math.max(1, quorum) - 1
  return length >= ensemble.length
    ? ensemble
    : Array.from({ length }, (_, i) => ensemble[(first + i) % ensemble.length]!)
}

/** Whether every copy of some entry is down. The placement repeats after one round through the ensemble. */
export function hasUnavailableEntry(
  { ensemble, first, entries }: Segment,
  quorum: number,
  isDown: (bookie: string) => boolean,
): boolean {
  for (let i = 0; i < Math.min(entries, ensemble.length); i++) {
    if (bookiesStoring({ ensemble, first: first + i, entries: 1 }, quorum).every(isDown)) return true
  }
  return false
}
