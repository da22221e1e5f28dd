import type { Loss } from '../support/change.ts'
import type { History } from './history.ts'
import { countTransactions } from './spans.ts'

/** The backed-up transactions after a restore point. The result omits them, and they stay in the repository. */
export function lossAfter(history: History, zxid: bigint): Partial<Loss> {
  const lastZxid = history.headZxid!
  const laterPieces = history.between(zxid, lastZxid)
  const hasLaterSnapshot = history.snapshots.some(
    (snapshot) => snapshot.endZxid > zxid && (snapshot.applied.at(-1)?.zxid ?? 0n) > zxid,
  )
  if (laterPieces.length === 0 && !hasLaterSnapshot) return {}

  const nextStoredZxid = laterPieces[0]?.fromZxid
  const isContinued = nextStoredZxid !== undefined && history.follows(zxid, nextStoredZxid)
  // The transactions can be counted only if the logs have no gap.
  const txns = history.reachFrom(zxid) >= lastZxid ? countTransactions(laterPieces) : 0
  return { txns, firstZxid: isContinued ? nextStoredZxid : zxid + 1n, lastZxid }
}
