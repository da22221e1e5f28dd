/* Reads how far each member's files reach while there is no leader, because that decides the order of the starts. */

import { lastZxidOf, withoutForeignData } from '../../../ensemble/election.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { timeLimitSignal } from '../../../net/remote/time-limit.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { ObservedState } from '../live/present.ts'

interface ZxidRequest extends TaskContext {
  readonly live: FoundTarget
  readonly observed: readonly ObservedState[]
  /** The members whose hosts have answered. */
  readonly ids: readonly number[]
  readonly timeoutMs: number
}

/** A member is omitted if its files cannot be read in time. */
export async function lastZxids(request: ZxidRequest): Promise<ReadonlyMap<number, string>> {
  const { live, observed, ids, timeoutMs, signal, progress } = request
  const isOutage = observed.every(({ state }) => state === 'down' || state === 'looking' || state === 'read-only')
  if (!isOutage || ids.length < 2 || !observed.some(({ state }) => state === 'down')) return new Map()

  const { dataReader } = await import('../../data/data-reader.ts')
  const deadline = timeLimitSignal(timeoutMs)
  const read = dataReader(live, { signal: AbortSignal.any([signal, deadline]), progress })
  const readings = await read(ids).catch((error) => {
    const hasTimedOut = deadline.aborted && !signal.aborted
    if (hasTimedOut) return []
    throw error
  })

  const zxids = new Map<number, string>()
  for (const reading of withoutForeignData(readings)) {
    const zxid = lastZxidOf(reading)
    if (zxid !== undefined) zxids.set(reading.id, hex64(zxid))
  }
  return zxids
}
