/*
 * Finds the point at which an earlier release appended the transactions of one branch to those of another. Without
 * digests, only the content reveals this: a server never logs a transaction that is inconsistent with its tree.
 */

import type { Base, History, Piece } from '../../backup/history.ts'
import { materialize } from '../../backup/materialize.ts'
import type { Repository } from '../../backup/repository.ts'
import { restoreVerified } from '../../datadir/read/proved-restore.ts'
import { openLogs } from '../../datadir/read/read-logs.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { OP } from '../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'
import type { Txn, TxnBody } from '../../formats/txnlog/types.ts'
import { counterOf } from '../../formats/zxid.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { Tree } from '../../tree/tree.ts'
import type { BuildProof } from '../snapshot/build/proof.ts'

/** A rollback includes a restart, which takes longer than this. */
const RESTART_MS = 100

/** Returns the time of the first appended transaction up to `toZxid`, or undefined. `proof` comes from the replay. */
export async function findMixture(
  repository: Repository,
  { history, base, toZxid }: { readonly history: History; readonly base: Base; readonly toZxid: bigint },
  proof: BuildProof,
  context: TaskContext,
): Promise<number | undefined> {
  if (proof.verdict !== 'unproved' && proof.verdict !== 'differs') return undefined
  const used = history.between(base.afterZxid, toZxid)
  const boundaries = used.filter(
    ({ log, fromZxid }) =>
      log.compared !== true &&
      fromZxid === log.first.zxid &&
      fromZxid > base.fromZxid &&
      counterOf(fromZxid) > 1n &&
      log.first.timeMs - (history.timeOf(fromZxid - 1n) ?? 0) >= RESTART_MS,
  )
  if (boundaries.length === 0) return undefined

  // If the digests match up to a boundary between logs and not after it, the snapshot is not the cause.
  const broken = boundaries.find(({ fromZxid }) => fromZxid === proof.firstMismatch?.zxid)
  if (broken !== undefined && used.some(({ toZxid: end }) => base.fromZxid < end && end < broken.fromZxid)) {
    return broken.log.first.timeMs
  }

  // The first inconsistent transaction may come after the restore point.
  const pieces = history.between(base.afterZxid, used.at(-1)!.log.last.zxid)
  const snapshots = base.snapshot === null ? [] : [{ snapshot: base.snapshot, afterZxid: base.afterZxid }]
  const { directory, juteMaxbuffer, remove } = await materialize(repository, { snapshots, pieces }, context)
  try {
    const options = { ...context, juteMaxbuffer }
    const directories = { snapshots: [directory], logs: [directory], trustEmpty: true }
    const { tree } = await restoreVerified({ ...options, ...directories, until: { zxid: base.fromZxid } })
    const replay = new StrictReplay(tree)
    for await (const batch of (await openLogs({ ...options, logPaths: [directory] })).read()) {
      if (batch.kind !== 'records') continue
      const conflict = findConflict(replay, batch, base.fromZxid, boundaries)
      if (conflict !== undefined) return conflict.boundary?.log.first.timeMs
    }
    return undefined
  } finally {
    await remove()
  }
}

/** Applies the records after `afterZxid` up to the first inconsistent one, and returns the last boundary before it. */
function findConflict(
  replay: StrictReplay,
  batch: RecordBatch,
  afterZxid: bigint,
  boundaries: readonly Piece[],
): { boundary: Piece | undefined } | undefined {
  for (let row = 0; row < batch.count; row++) {
    const txn = txnAt(batch, row)
    const { zxid } = txn.header
    if (zxid <= afterZxid) continue
    const conflict = replay.apply(txn)
    if (conflict === undefined) continue
    const boundary = boundaries.findLast(({ fromZxid }) => fromZxid <= zxid)
    // In an ensemble, a local session can write without a createSession record in the logs.
    if (conflict === 'tree' || boundary?.log.committed) return { boundary }
  }
  return undefined
}

interface Versions {
  readonly version: number
  readonly cversion: number
  /** False for ephemeral, container and TTL znodes, which can disappear without a transaction that names them. */
  readonly isPersistent: boolean
}

/** Tracks znode existence, znode versions and sessions, starting from a tree. */
class StrictReplay {
  readonly #tree: Tree
  readonly #changed = new Map<string, Versions | undefined>()
  readonly #sessions: Set<bigint>

  constructor(tree: Tree) {
    this.#tree = tree
    this.#sessions = new Set(tree.sessions().keys())
  }

  /** Returns the kind of state that the transaction conflicts with, if any. */
  apply({ header: { session }, body }: Txn): 'tree' | 'sessions' | undefined {
    if (body.kind === 'createSession') this.#sessions.add(session)
    const bodies = body.kind === 'multi' ? (body.ops ?? []).map((op) => op.body) : [body]
    if (body.kind === 'multi' && body.ops?.some(({ type }) => type === OP.error)) return undefined
    if (!bodies.every((operation) => this.#fits(operation))) return 'tree'
    const isUnknownSession = 'path' in body && session !== 0n && this.#sessions.size > 0 && !this.#sessions.has(session)
    return isUnknownSession ? 'sessions' : undefined
  }

  #fits(body: TxnBody): boolean {
    if (!('path' in body) || body.path === null) return true
    const path = Buffer.from(body.path).toString()
    // Servers change these znodes without transactions.
    if (/^\/zookeeper(\/|$)/.test(path)) return true

    const old = this.#get(path)
    if (body.kind === 'delete') {
      this.#changed.set(path, undefined)
      return true
    }
    if (body.kind === 'setData') {
      this.#changed.set(path, old && { ...old, version: body.version })
      return old !== undefined && body.version === ((old.version + 1) | 0)
    }
    return 'parentCversion' in body ? this.#fitsCreate(path, old, body) : old !== undefined
  }

  #fitsCreate(path: string, old: Versions | undefined, body: Extract<TxnBody, { parentCversion: unknown }>): boolean {
    const parentPath = path.slice(0, path.lastIndexOf('/')) || '/'
    const parent = this.#get(parentPath)
    if (parent === undefined || old?.isPersistent) return false
    const expected = (parent.cversion + 1) | 0
    const cversion = body.parentCversion === null || body.parentCversion === -1 ? expected : body.parentCversion
    this.#changed.set(parentPath, { ...parent, cversion })
    this.#changed.set(path, { version: 0, cversion: 0, isPersistent: body.kind === 'create' && !body.ephemeral })
    return cversion === expected
  }

  #get(path: string): Versions | undefined {
    if (this.#changed.has(path)) return this.#changed.get(path)
    const stat = this.#tree.lookup(path)?.stat
    return stat && { version: stat.version, cversion: stat.cversion, isPersistent: stat.ephemeralOwner === 0n }
  }
}
