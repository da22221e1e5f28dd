/*
 * Tracks the ephemerals of one session from creation until they are deleted or the session ends. All live ephemerals
 * and a limited number of removed ones are kept in memory.
 */

import { textOf } from '../../formats/txnlog/filter.ts'
import { type AppliedOp, appliedOps, OP } from '../../formats/txnlog/ops.ts'
import type { Txn } from '../../formats/txnlog/types.ts'
import { type SessionEnd, sessionEnd } from './znode-events.ts'

export interface Ephemeral {
  readonly path: string
  /** Null if it was created before these logs. */
  readonly created: TxnPoint | null
  /** Null if it still exists at the end of these logs. */
  readonly removed: (TxnPoint & { readonly cause: 'explicit' | 'multi' | SessionEnd; readonly session: bigint }) | null
}

export interface TxnPoint {
  readonly zxid: bigint
  readonly timeMs: bigint
}

export function trackEphemerals(session: bigint, maxListed: number) {
  const liveEphemerals = new Map<string, Ephemeral>()
  const removedEphemerals: Ephemeral[] = []
  let removedCount = 0

  const remove = (path: string, { header }: Txn, cause: 'explicit' | 'multi' | SessionEnd) => {
    const { zxid, timeMs, session: txnSession } = header
    const ephemeral = liveEphemerals.get(path) ?? { path, created: null }
    liveEphemerals.delete(path)
    removedCount++
    if (removedEphemerals.length < maxListed) {
      removedEphemerals.push({ ...ephemeral, removed: { zxid, timeMs, cause, session: txnSession } })
    }
  }

  const applyOperation = ({ body }: AppliedOp, txn: Txn) => {
    const { zxid, timeMs, type, session: txnSession } = txn.header
    const isOwnEphemeral = body.kind === 'create' && body.ephemeral && txnSession === session
    if (isOwnEphemeral && body.path !== null) {
      const path = textOf(body.path)
      liveEphemerals.set(path, { path, created: { zxid, timeMs }, removed: null })
    }
    if (body.kind === 'delete' && body.path !== null && liveEphemerals.has(textOf(body.path))) {
      remove(textOf(body.path), txn, type === OP.multi ? 'multi' : 'explicit')
    }
  }

  return {
    apply(txn: Txn): void {
      const { type, session: txnSession, cxid } = txn.header
      if (txn.body.kind === 'closeSession') {
        if (txnSession !== session) return
        const listedPaths = (txn.body.paths ?? []).filter((path) => path !== null).map((path) => textOf(path))
        for (const path of new Set([...listedPaths, ...liveEphemerals.keys()])) remove(path, txn, sessionEnd(cxid))
        return
      }
      for (const op of appliedOps(type, txn.body)) applyOperation(op, txn)
    },
    living: liveEphemerals as ReadonlyMap<string, Ephemeral>,
    /** Lists ephemerals up to the limit, the removed ones in order and then the live ones, and counts the rest. */
    result(): { readonly ephemerals: readonly Ephemeral[]; readonly omitted: number } {
      const ephemerals = [...removedEphemerals, ...liveEphemerals.values()].slice(0, maxListed)
      return { ephemerals, omitted: removedCount + liveEphemerals.size - ephemerals.length }
    },
  }
}
