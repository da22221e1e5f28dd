/* Finds the member whose files reach furthest, for a backup while none serves. */

import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { maxOf } from '../../../support/bigint.ts'
import { noProgress } from '../../../support/progress.ts'
import { verifyLogs } from '../../log/verify.ts'
import type { Source } from './source.ts'

/** As in an election, a later epoch outranks the uncommitted tail of an earlier one. */
async function positionOf(source: Source, signal: AbortSignal): Promise<bigint> {
  const { logs, snapshots, currentEpoch } = await source.list()
  const log = logs.at(-1)
  const path = log && (await source.open(log))
  const options = { juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress: noProgress }
  const read = path === undefined ? undefined : await verifyLogs({ ...options, logPaths: [path] })
  const logged = read?.files[0]?.lastZxid ?? (log?.zxid ?? 0n) - 1n
  const zxid = maxOf(logged, snapshots.at(-1)?.zxid ?? -1n)
  return zxid < 0n ? zxid : maxOf(zxid, BigInt(currentEpoch ?? 0) << 32n)
}

/** Returns the first of the newest sources, and closes the others. */
export async function newestSource(sources: readonly Source[], signal: AbortSignal): Promise<Source> {
  const positions = await Promise.all(sources.map((source) => positionOf(source, signal)))
  const newest = sources[positions.indexOf(positions.reduce(maxOf))]!
  await Promise.all(sources.map((source) => source === newest || source.close()))
  return newest
}
