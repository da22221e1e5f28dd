/* Uses the stored history to decide what an ambiguous zxid or time on the command line means. */

import { disambiguate, rivalOf } from '../datadir/read/disambiguate.ts'
import { isCode } from '../support/errors.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { Catalog } from './catalog.ts'
import type { History } from './history.ts'
import { positionAt } from './time-position.ts'

interface PointRequest {
  readonly at: PointInTime
  readonly timeline?: number | undefined
  readonly signal: AbortSignal
}

/**
 * Resolves input that has two readings, such as a zxid that may be decimal or hexadecimal, by comparing them with the
 * stored history. Throws `usage.ambiguous-*`, and the errors of reading an object.
 */
export async function interpretPointInTime(catalog: Catalog, request: PointRequest): Promise<PointInTime> {
  const { at: requested, timeline } = request
  if (requested.localMs === undefined && requested.hexReading === undefined) return requested
  const histories = catalog.timelines
    .filter(({ id }) => timeline === undefined || id === timeline)
    .map(({ id }) => catalog.history(id))
  const spans = histories
    .filter(({ pieces }) => pieces.length > 0)
    .map(({ pieces }) => {
      const first = pieces[0]!
      const last = pieces.at(-1)!
      return { firstZxid: first.fromZxid, lastZxid: last.toZxid, firstMs: first.log.minMs, lastMs: last.log.maxMs }
    })
  const exists = (zxid: bigint): boolean => histories.some((history) => history.baseOf(zxid) !== undefined)
  const pointInTime = disambiguate(requested, { spans, exists }, await differsFromRival(catalog, histories, request))

  // A Unix time is in whole seconds, so the second in which the logs begin can precede their first transaction. Such a
  // time selects the point just before that transaction.
  const { unixMs } = requested
  const [firstSpan] = spans
  const isUnixTime = unixMs !== undefined && pointInTime.timeMs === unixMs
  if (isUnixTime && firstSpan !== undefined && unixMs < firstSpan.firstMs) return { beforeZxid: firstSpan.firstZxid }
  return pointInTime
}

/** Whether the two readings of a time select different points on any timeline. A damaged log may hide a difference. */
async function differsFromRival(
  { repository }: Catalog,
  histories: readonly History[],
  { at, signal }: PointRequest,
): Promise<boolean> {
  const rival = rivalOf(at)
  if (rival === undefined) return false
  try {
    for (const history of histories) {
      const zxidAt = async (timeMs: number) => (await positionAt(history, timeMs, repository, signal)).zxid
      const rivalZxid = 'timeMs' in rival ? await zxidAt(rival.timeMs) : rival.zxid
      if (rivalZxid !== (await zxidAt(at.timeMs!))) return true
    }
    return false
  } catch (error) {
    if (isCode(error, 'input.damaged-object')) return true
    throw error
  }
}
