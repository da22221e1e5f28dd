/* Uses the stored history to decide what an ambiguous zxid or time on the command line means. */

import { disambiguate, type ResolvedPointInTime } from '../datadir/read/disambiguate.ts'
import { ZkopsError } from '../support/errors.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { Catalog } from './catalog.ts'

/**
 * Resolves input that has two interpretations, such as a zxid that may be decimal or hexadecimal, by comparing them
 * with the stored history. Throws `usage.ambiguous-id`.
 */
export function interpretPointInTime(catalog: Catalog, pointInTime: PointInTime): ResolvedPointInTime {
  if (pointInTime.localMs === undefined && pointInTime.hexReading === undefined) return { pointInTime }
  const histories = catalog.timelines.map(({ id }) => catalog.history(id))
  const spans = histories
    .filter(({ pieces }) => pieces.length > 0)
    .map(({ pieces }) => {
      const first = pieces[0]!
      const last = pieces.at(-1)!
      return { firstZxid: first.fromZxid, lastZxid: last.toZxid, firstMs: first.log.minMs, lastMs: last.log.maxMs }
    })
  const interpretation = disambiguate(pointInTime, {
    spans,
    exists: (zxid) => histories.some((history) => history.baseOf(zxid) !== undefined),
  })
  // A Unix time is in whole seconds, so the second in which the logs begin can precede their first transaction. Such a
  // time selects the point just before that transaction.
  const { unixMs } = pointInTime
  const [firstSpan] = spans
  const isUnixTime = unixMs !== undefined && interpretation.pointInTime.timeMs === unixMs
  if (isUnixTime && firstSpan !== undefined && unixMs < firstSpan.firstMs) {
    return { pointInTime: { beforeZxid: firstSpan.firstZxid } }
  }
  return interpretation
}

/** Like `interpretPointInTime`, but for a restore. Also throws `refused.time-zone`. */
export function resolveRestoreTime(catalog: Catalog, requested: PointInTime): PointInTime {
  const { pointInTime, refusal } = interpretPointInTime(catalog, requested)
  if (refusal !== undefined) throw new ZkopsError('refused.time-zone', refusal.why)
  return pointInTime
}
