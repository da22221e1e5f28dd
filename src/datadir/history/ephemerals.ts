/*
 * Tracks the ephemerals of one session from creation until they are deleted or the session ends. All live ephemerals
 * and a limited number of removed ones are kept in memory.
 */

import { textOf } from '../../formats/txnlog/filter.ts'
import { type AppliedOp, appliedOps, OP } from '../../formats/txnlog/ops.ts'
import type { Text, Txn } from '../../formats/txnlog/types.ts'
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

export class EphemeralTracker {
  private readonly session: bigint
  private readonly maxListed: number
  private readonly liveByPath = new Map<string, Ephemeral>()
  private readonly removed: Ephemeral[] = []
  /** Includes the ephemerals beyond `maxListed`, which `removed` omits. */
  private removedCount = 0

  constructor(session: bigint, maxListed: number) {
    this.session = session
    this.maxListed = maxListed
  }

  get living(): ReadonlyMap<string, Ephemeral> {
    return this.liveByPath
  }

  apply(txn: Txn): void {
    const { header, body } = txn
    if (body.kind !== 'closeSession') {
      for (const op of appliedOps(header.type, body)) this.applyOperation(op, txn)
    } else if (header.session === this.session) {
      this.closeSession(body.paths ?? [], txn)
    }
  }

  /** Lists ephemerals up to the limit, the removed ones in order and then the live ones, and counts the rest. */
  result(): { readonly ephemerals: readonly Ephemeral[]; readonly omitted: number } {
    const ephemerals = [...this.removed, ...this.liveByPath.values()].slice(0, this.maxListed)
    return { ephemerals, omitted: this.removedCount + this.liveByPath.size - ephemerals.length }
  }

  private applyOperation({ body }: AppliedOp, txn: Txn): void {
    const { zxid, timeMs, type, session } = txn.header
    const isOwnEphemeral = body.kind === 'create' && body.ephemeral && session === this.session
    if (isOwnEphemeral && body.path !== null) {
      const path = textOf(body.path)
      this.liveByPath.set(path, { path, created: { zxid, timeMs }, removed: null })
    }
    if (body.kind === 'delete' && body.path !== null) {
      const path = textOf(body.path)
      if (this.liveByPath.has(path)) this.remove(path, txn, type === OP.multi ? 'multi' : 'explicit')
    }
  }

  /** The record may list ephemerals that were created before these logs. */
  private closeSession(loggedPaths: readonly Text[], txn: Txn): void {
    const paths = loggedPaths.filter((path) => path !== null).map((path) => textOf(path))
    const cause = sessionEnd(txn.header.cxid)
    for (const path of new Set([...paths, ...this.liveByPath.keys()])) this.remove(path, txn, cause)
  }

  private remove(path: string, { header }: Txn, cause: 'explicit' | 'multi' | SessionEnd): void {
    const { zxid, timeMs, session } = header
    const ephemeral = this.liveByPath.get(path) ?? { path, created: null }
    this.liveByPath.delete(path)
    this.removedCount++
    if (this.removed.length < this.maxListed) {
      this.removed.push({ ...ephemeral, removed: { zxid, timeMs, cause, session } })
    }
  }
}
