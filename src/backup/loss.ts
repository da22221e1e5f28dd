import type { Loss } from '../support/change.ts'
import { countTransactions, type History } from './history.ts'

/** The backed-up transactions after a restore point. The result omits them, and they stay in the repository. */
export function lossAfter(history: History, zxid: bigint): Partial<Loss> {
  const lastZxid = history.headZxid!
  const later = history.between(zxid, lastZxid)
  const hasLaterSnapshot = history.snapshots.some(
    (snapshot) => snapshot.endZxid > zxid && (snapshot.applied.at(-1)?.zxid ?? 0n) > zxid,
  )
  if (later.length === 0 && !hasLaterSnapshot) return {}
  const firstZxid = later[0] !== undefined && history.follows(zxid, later[0].fromZxid) ? later[0].fromZxid : zxid + 1n
  return { txns: history.reachFrom(zxid) >= lastZxid ? countTransactions(later) : 0, firstZxid, lastZxid }
}
