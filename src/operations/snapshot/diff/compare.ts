/*
 * Compares the znodes of two snapshots in place, byte by byte. By default, a change is a difference in value, ACL,
 * type, owner, version or aversion. The rest of the stat (zxids, times, cversion) and server-local values are compared
 * only on request.
 */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import type { AclTable } from '../../../formats/snapshot/acls.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { DIFFERS } from '../../../formats/snapshot/kernel/node-pair.ts'
import { AFTER_DATA_BYTES, nodeAt, nodeIndex, pathAt, type SnapshotNode, STAT } from '../../../formats/snapshot/node.ts'
import { sameAcls } from '../../../formats/snapshot/same-acl.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Count } from '../../../support/json-types.ts'
import { ADDED, DECLINED, FastComparison, NO_ENTRY, type OnPair } from './fast-compare.ts'
import { fileChangedError, type LeftSide } from './left-side.ts'

/** In the order of the bits of DIFFERS: field `i` has the bit `1 << i`. */
export const CHANGE_FIELDS = ['data', 'acl', 'owner', 'version', 'stat'] as const
export type ChangeField = (typeof CHANGE_FIELDS)[number]

export interface NodeState {
  readonly node: SnapshotNode
  readonly acls: AclTable
}

/** A znode that differs. Its views are valid until the callback returns. */
export interface NodeChange {
  readonly change: 'added' | 'removed' | 'changed'
  readonly path: Uint8Array
  /** The changed fields of a znode on both sides. `stat` stands for the rest of the stat. */
  readonly fields: readonly ChangeField[]
  readonly before: NodeState | null
  readonly after: NodeState | null
}

export interface ChangeCounts {
  readonly added: Count
  readonly removed: Count
  readonly changed: Count
  /**
   * @description Changed znodes by field: data, ACL, ephemeralOwner, version or aversion, rest of the stat. A znode can
   * count for several.
   */
  readonly fields: Readonly<Record<ChangeField, Count>>
}

export interface CompareOptions {
  readonly left: LeftSide
  readonly leftFile: string
  readonly rightFile: string
  /** Also reports znodes that differ only in `stat`. */
  readonly stat: boolean
  readonly onChange: ((change: NodeChange) => void) | undefined
  readonly onPair: OnPair | undefined
}

const { data: DATA, acl: ACL, owner: OWNER, version: VERSION, other: OTHER } = DIFFERS
const LETTER_Z = 0x7a

export class NodeComparison {
  private readonly options: CompareOptions
  private readonly reportedBits: number
  private readonly fast: FastComparison
  private aclComparer: ReturnType<typeof sameAcls> | undefined
  private readonly counts = { added: 0, removed: 0, changed: 0 }
  private readonly countsByField = [0, 0, 0, 0, 0]
  /**
   * The current right znode has `length` bytes from `at` in `right`: the path, the value (from `dataAt`), the ACL
   * reference and the stat. These are fields so that `matchCandidate` needs no closure for each znode.
   */
  private right: Buffer = Buffer.alloc(0)
  private at = 0
  private dataAt = 0
  private length = 0
  /** The last left candidate, read with the length of the right znode. It may therefore be cut off or too long. */
  private leftBytes: Buffer = Buffer.alloc(0)
  /** Whether the entire record of the candidate equals the right one. */
  private isRecordEqual = false
  /** The index entry that `compare` found. */
  private entry = NO_ENTRY

  constructor(options: CompareOptions) {
    const { left, onPair } = options
    this.options = options
    this.fast = new FastComparison(left, onPair)
    this.reportedBits = options.stat ? DATA | ACL | OWNER | VERSION | OTHER : DATA | ACL | OWNER | VERSION
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The loop runs for every znode, so it chooses between the kernel and the fallback without a result object.
  batch(batch: NodeBatch): void {
    const { bytes, acls, count } = batch
    const { fast, reportedBits } = this
    const { left, onChange } = this.options
    this.aclComparer ??= sameAcls(left.acls, acls)
    this.right = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    fast.startBatch(batch)
    for (let row = 0; row < count; row++) {
      let changedBits = fast.compare(batch, row)
      const isFast = changedBits !== DECLINED
      if (!isFast) changedBits = this.compare(batch, row)
      const entry = isFast ? fast.entry : this.entry
      if (changedBits === ADDED) {
        this.counts.added++
      } else {
        if (!left.index.markSeen(entry)) {
          throw duplicateNodeError(this.options.rightFile, pathAt(batch, row), nodeIndex(batch, row) + batch.base)
        }
        if ((changedBits & reportedBits) === 0) continue
        this.countChange(changedBits)
      }
      if (onChange === undefined) continue
      // The fast path reports a change without decoding it if it can. An added znode has no changed fields.
      const isReported = isFast && fast.report(changedBits === ADDED ? 0 : changedBits)
      if (!isReported) onChange(this.changeOf(batch, row, entry, changedBits))
    }
  }

  /** Decodes both sides of an added or changed znode. */
  private changeOf(batch: NodeBatch, row: number, entry: number, changedBits: number): NodeChange {
    const { left } = this.options
    const after = { node: nodeAt(batch, row), acls: batch.acls }
    const { path } = after.node
    if (changedBits === ADDED) return { change: 'added', path, fields: [], before: null, after }
    const before = { node: left.node(left.index.offset(entry)), acls: left.acls }
    return { change: 'changed', path, fields: CHANGE_FIELDS.filter((_, i) => changedBits & (1 << i)), before, after }
  }

  /** Compares a znode of any kind. Returns ADDED or the DIFFERS bits, and sets `entry`. */
  private compare(batch: NodeBatch, row: number): number {
    const { table } = batch
    const { index } = this.options.left
    const word = row * ROW_WORDS
    const aclAt = table[word + ROW.aclAt]!
    this.at = table[word + ROW.at]!
    this.dataAt = table[word + ROW.dataAt]!
    this.length = aclAt + AFTER_DATA_BYTES - this.at
    // The hash of the path takes two words.
    this.entry = index.find(table[word + ROW.hash]!, table[word + ROW.hash + 1]!, this.matchCandidate)
    if (this.entry === NO_ENTRY) return ADDED
    return withoutLocal(pathAt(batch, row), this.differences(index.offset(this.entry), aclAt))
  }

  /** Reports the znodes that only the left side has, and returns the totals. */
  finish(): ChangeCounts {
    const { left, leftFile, onChange } = this.options
    for (const entry of left.index.unseen()) {
      const offset = left.index.offset(entry)
      if (left.index.hasDuplicate(entry, (other) => this.hasSamePath(offset, other))) {
        throw duplicateNodeError(leftFile, left.node(offset).path, offset)
      }
      this.counts.removed++
      if (onChange === undefined || this.fast.reportRemoved(offset)) continue
      const before = { node: left.node(offset), acls: left.acls }
      onChange({ change: 'removed', path: before.node.path, fields: [], before, after: null })
    }
    const [data, acl, owner, version, stat] = this.countsByField as [number, number, number, number, number]
    return { ...this.counts, fields: { data, acl, owner, version, stat } }
  }

  /** Whether the left znode at `offset` has the path of the current right znode. Keeps its bytes for `differences`. */
  private readonly matchCandidate = (offset: number): boolean => {
    const { right, at, length, dataAt } = this
    const left = this.options.left.bytes(offset, length)
    this.leftBytes = left
    this.isRecordEqual = left.length === length && right.compare(left, 0, length, at, at + length) === 0
    if (this.isRecordEqual) return true
    const pathBytes = dataAt - at
    return left.length >= pathBytes && right.compare(left, 0, pathBytes, at, dataAt) === 0
  }

  private hasSamePath(offset: number, other: number): boolean {
    const path = Buffer.from(this.options.left.node(offset).path)
    return path.equals(this.options.left.node(other).path)
  }

  /** Returns the DIFFERS bits for the current right znode and its left match. */
  private differences(offset: number, aclAt: number): number {
    const { right, at, length, leftBytes } = this
    const aclFrom = aclAt - at
    // Each snapshot has its own ACL table, so equal references can still mean different ACLs.
    if (this.isRecordEqual) return this.sameAcl(right, aclAt, aclAt) ? 0 : ACL
    const dataFrom = this.dataAt - at
    if (leftBytes.length < dataFrom + INT_BYTES) throw fileChangedError(this.options.leftFile, offset)
    const dataDiffers =
      leftBytes.length < aclFrom || right.compare(leftBytes, dataFrom, aclFrom, this.dataAt, aclAt) !== 0
    if (!dataDiffers && leftBytes.length === length) return this.statDifferences(leftBytes, aclFrom, aclAt)
    // The left value may have another length (-1 for null), so its ACL reference and stat are read from after it.
    const leftAcl = dataFrom + INT_BYTES + Math.max(0, leftBytes.readInt32BE(dataFrom))
    const aclAndStat = this.options.left.bytes(offset + leftAcl, AFTER_DATA_BYTES)
    if (aclAndStat.length < AFTER_DATA_BYTES) throw fileChangedError(this.options.leftFile, offset)
    return (dataDiffers ? DATA : 0) | this.statDifferences(aclAndStat, 0, aclAt)
  }

  /** `from` is the index of the ACL reference in `left`. The stat follows it. */
  private statDifferences(left: Buffer, from: number, aclAt: number): number {
    const { right } = this
    // Compares the fields from `field` up to, but not including, `to`.
    const rangeDiffers = (field: number, to: number) =>
      right.compare(left, from + field, from + to, aclAt + field, aclAt + to) !== 0
    const other =
      rangeDiffers(STAT.czxid, STAT.version) ||
      rangeDiffers(STAT.cversion, STAT.aversion) ||
      rangeDiffers(STAT.pzxid, AFTER_DATA_BYTES)
    return (
      (this.sameAcl(left, from, aclAt) ? 0 : ACL) |
      (rangeDiffers(STAT.ephemeralOwner, STAT.pzxid) ? OWNER : 0) |
      (rangeDiffers(STAT.version, STAT.cversion) || rangeDiffers(STAT.aversion, STAT.ephemeralOwner) ? VERSION : 0) |
      (other ? OTHER : 0)
    )
  }

  /** A reference is passed as two 32-bit halves, to avoid a bigint for each znode. */
  private sameAcl(left: Buffer, from: number, aclAt: number): boolean {
    const { right } = this
    return this.aclComparer!(
      left.readUInt32BE(from),
      left.readUInt32BE(from + INT_BYTES),
      right.readUInt32BE(aclAt),
      right.readUInt32BE(aclAt + INT_BYTES),
    )
  }

  private countChange(changedBits: number): void {
    this.counts.changed++
    for (let i = 0; i < CHANGE_FIELDS.length; i++) if (changedBits & (1 << i)) this.countsByField[i]!++
  }
}

/**
 * Treats server-local values as `stat` differences: quota usage, which a server recounts at startup
 * (DataTree.setupQuota), and the version of /zookeeper/config (ZKDatabase.initConfigInZKDatabase).
 */
function withoutLocal(path: Uint8Array, changedBits: number): number {
  // Most paths do not start with "/z" and need no decoding.
  if (path[1] !== LETTER_Z) return changedBits
  const localBits = localFields(textOf(path))
  return changedBits & localBits ? (changedBits & ~localBits) | OTHER : changedBits
}

function localFields(path: string): number {
  if (path.startsWith('/zookeeper/quota/') && path.endsWith('/zookeeper_stats')) return DATA
  return path === '/zookeeper/config' ? VERSION : 0
}

function duplicateNodeError(file: string, path: Uint8Array, offset: number): ZkopsError {
  return new ZkopsError('input.damaged-snapshot', `${file} contains ${textOf(path) || '/'} twice`, {
    file,
    offset,
    hint: 'Use another snapshot, and find out what created this file: servers never write duplicate znodes.',
  })
}
