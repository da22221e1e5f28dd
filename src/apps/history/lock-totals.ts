import { ascending } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import type { AppEvent } from './events.ts'

export interface Durations {
  /** @description The number of measured durations. */
  readonly count: Count
  readonly meanMs: Count
  readonly maxMs: Count
}

export interface LockTotals {
  readonly path: string
  readonly acquired: Count
  /** @description Holds that another session ended by deleting the znode. */
  readonly broken: Count
  /** @description Holds that ended because the session expired. */
  readonly expired: Count
  readonly gaveUp: Count
  /** @description How long the lock was held. Counts only holds that began and ended in the history. */
  readonly hold: Durations | null
  /** @description How long clients waited before they acquired the lock. */
  readonly wait: Durations | null
}

type Sum = { count: number; total: number; max: number }
type Tally = { acquired: number; broken: number; expired: number; gaveUp: number; hold: Sum; wait: Sum }

export class LockCounter {
  readonly #tallies = new Map<string, Tally>()

  add({ path, event, cause, holdMs, waitMs }: AppEvent): void {
    const tally = this.#tallies.getOrInsertComputed(path, emptyTally)
    if (event === 'gave-up') {
      tally.gaveUp++
      return
    }
    if (event === 'acquired') tally.acquired++
    if (event === 'broken') tally.broken++
    if (cause === 'session-expired') tally.expired++
    record(tally.hold, holdMs)
    record(tally.wait, waitMs)
  }

  /** Sorted by path. */
  totals(): readonly LockTotals[] {
    return [...this.#tallies]
      .map(([path, tally]) => ({ path, ...tally, hold: durations(tally.hold), wait: durations(tally.wait) }))
      .sort((a, b) => ascending(a.path, b.path))
  }
}

const emptySum = (): Sum => ({ count: 0, total: 0, max: 0 })
const emptyTally = (): Tally => ({ acquired: 0, broken: 0, expired: 0, gaveUp: 0, hold: emptySum(), wait: emptySum() })

function record(sum: Sum, ms: number | null): void {
  if (ms === null) return
  sum.count++
  sum.total += ms
  sum.max = Math.max(sum.max, ms)
}

function durations({ count, total, max }: Sum): Durations | null {
  return count === 0 ? null : { count, meanMs: Math.round(total / count), maxMs: max }
}
