/*
 * Finds logged writes that a tree does not reflect. This needs no digests, because every znode records the zxids of its
 * creation and last change. Only writes that look lost are kept in memory.
 */

import { textOf } from '../../formats/txnlog/filter.ts'
import { OP } from '../../formats/txnlog/ops.ts'
import type { Text, Txn, TxnBody } from '../../formats/txnlog/types.ts'
import { NO_ROW, type Stat } from '../../tree/kernel/tree-kernel.ts'
import { rowOf, type Tree } from '../../tree/tree.ts'
import type { Start } from './predict.ts'

export interface LostWrite {
  readonly path: string
  readonly zxid: bigint
  readonly file: string
  readonly offset: number | null
}

type Origin = Omit<LostWrite, 'path'>
type Write = Exclude<Extract<TxnBody, { readonly path: unknown }>, { readonly kind: 'check' }>

export class WriteAudit {
  private readonly tree: Tree
  private readonly sessions: ReadonlyMap<bigint, number>
  /** Writes that are newer than the znode in the tree. No later transaction can explain these. */
  private readonly staleWrites: LostWrite[] = []
  /** Writes to znodes that the tree lacks. A later deletion explains these. */
  private readonly absentWrites = new Map<string, LostWrite[]>()
  /** Absent znodes that may be ephemeral, and so may also have been removed when their session ended. */
  private readonly maybeEphemeral = new Set<string>()
  /** The last deletion of each path; needed only if transactions arrive out of order. */
  private readonly deletions: Map<string, bigint> | null
  /** Whether a write to an absent znode counts even if the creation of that znode was not seen. */
  private readonly infersZnodes: boolean
  private readonly keepsTtls: boolean

  constructor({ tree, deleted }: Start, order: 'ordered' | 'unordered') {
    this.tree = tree
    this.sessions = tree.sessions()
    this.deletions = order === 'ordered' ? null : new Map()
    this.keepsTtls = deleted.ttls === 0
    // If the start itself deleted znodes, any znode of unknown kind may be one of them.
    const startDeletedNothing = deleted.ttls + deleted.ephemerals + deleted.leaked === 0
    this.infersZnodes = order === 'ordered' && startDeletedNothing
  }

  add({ header, body }: Txn, file: string, offset: number): void {
    const origin = { zxid: header.zxid, file, offset }
    if (body.kind === 'closeSession') {
      this.closeSession(body.paths, header.zxid)
      return
    }
    const ops = body.kind === 'multi' ? (body.ops ?? []) : [{ type: header.type, body }]
    // A failed multi is logged, but none of its operations takes effect.
    if (ops.some(({ type }) => type === OP.error)) return
    for (const op of ops) {
      if ('path' in op.body && op.body.kind !== 'check') this.addWrite(op.body, header.session, origin)
    }
  }

  /** Adds a persistent znode of an older snapshot. */
  addZnode(path: string, { czxid, mzxid }: Stat, file: string): void {
    if (isInternal(path)) return
    const stat = this.statOf(path)
    if (stat === undefined) this.addAbsentWrite({ path, zxid: czxid, file, offset: null })
    else if (stat.mzxid < mzxid) this.staleWrites.push({ path, zxid: mzxid, file, offset: null })
  }

  /**
   * Records a gap in the logs. Its transactions may have deleted an absent znode, so only the writes after the last
   * change to the children of its nearest ancestor (pzxid) still count as lost.
   */
  gap(): void {
    for (const [path, writes] of this.absentWrites) {
      let ancestor = parentOf(path)
      while (ancestor !== '' && this.lacks(ancestor)) ancestor = parentOf(ancestor)
      this.forgetWrites(path, this.statOf(ancestor)?.pzxid ?? writes.at(-1)!.zxid)
    }
  }

  /** Sorted by zxid. Writes to absent znodes count only after `completeAfter`: all later deletions are known. */
  lost(completeAfter = -1n): readonly LostWrite[] {
    const absent = [...this.absentWrites.values()].flat().filter(({ zxid }) => zxid > completeAfter)
    return [...this.staleWrites, ...absent].sort((a, b) => Number(a.zxid - b.zxid))
  }

  private lacks(path: string): boolean {
    return rowOf(this.tree.kernel, path) === NO_ROW
  }

  private statOf(path: string): Stat | undefined {
    const row = rowOf(this.tree.kernel, path)
    return row === NO_ROW ? undefined : this.tree.kernel.stat(row)
  }

  /** A record without a list of paths may have deleted any ephemeral znode. */
  private closeSession(paths: readonly Text[] | null, zxid: bigint): void {
    if (paths === null) {
      for (const path of this.maybeEphemeral) this.addDeletion(path, zxid)
      return
    }
    for (const path of paths) {
      if (path !== null) this.addDeletion(textOf(path), zxid)
    }
  }

  private addWrite(body: Write, session: bigint, origin: Origin): void {
    const path = body.path === null ? '' : textOf(body.path)
    if (isInternal(path)) return
    const write = { path, zxid: origin.zxid, file: origin.file, offset: origin.offset }
    const stat = this.statOf(path)
    if (stat !== undefined) {
      if (isUnapplied(body, origin.zxid, stat)) this.staleWrites.push(write)
      return
    }
    const parent = parentOf(path)
    // Any write proves that the parent existed.
    if (this.infersZnodes && !this.absentWrites.has(parent) && this.lacks(parent)) {
      this.addAbsentWrite({ ...origin, path: parent })
    }
    if (body.kind === 'delete') {
      this.addDeletion(path, origin.zxid)
    } else if (body.kind === 'setData' || body.kind === 'setACL') {
      this.addAbsentUpdate(write)
    } else if (this.survivesStart(body, session)) {
      this.addAbsentWrite(write)
    }
  }

  /**
   * If the creation of the znode was not seen, its kind is unknown, so the end of a session may explain its absence.
   */
  private addAbsentUpdate(write: LostWrite): void {
    if (!this.absentWrites.has(write.path)) {
      if (!this.infersZnodes) return
      this.maybeEphemeral.add(write.path)
    }
    this.addAbsentWrite(write)
  }

  /** A start deletes the ephemerals of dead sessions, and may delete TTL znodes, without a transaction. */
  private survivesStart(create: Write, session: bigint): boolean {
    if (create.kind === 'create' && create.ephemeral) return this.sessions.has(session)
    return create.kind !== 'createTTL' || this.keepsTtls
  }

  private addAbsentWrite(write: LostWrite): void {
    if (this.lastDeletionOf(write.path) > write.zxid) return
    this.absentWrites.getOrInsertComputed(write.path, () => []).push(write)
  }

  private addDeletion(path: string, zxid: bigint): void {
    if (zxid > this.lastDeletionOf(path)) this.deletions?.set(path, zxid)
    this.forgetWrites(path, zxid)
  }

  /** Returns a value below every zxid if no deletion is recorded. */
  private lastDeletionOf(path: string): bigint {
    return this.deletions?.get(path) ?? -1n
  }

  private forgetWrites(path: string, upTo: bigint): void {
    const later = this.absentWrites.get(path)?.filter(({ zxid }) => zxid > upTo) ?? []
    if (later.length > 0) {
      this.absentWrites.set(path, later)
    } else {
      this.absentWrites.delete(path)
      this.maybeEphemeral.delete(path)
    }
  }
}

function isUnapplied(body: Write, zxid: bigint, stat: Stat): boolean {
  if (body.kind === 'setData') return stat.mzxid < zxid
  // A setACL leaves no zxid in the znode, so its version is compared, unless the znode was created again later.
  if (body.kind === 'setACL') return stat.czxid < zxid && stat.aversion < body.version
  // After a create or a delete, no older znode can remain at that path.
  return stat.czxid < zxid
}

/** Servers change their own znodes without transactions. */
function isInternal(path: string): boolean {
  return !path.startsWith('/') || path.startsWith('/zookeeper/')
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'))
}
