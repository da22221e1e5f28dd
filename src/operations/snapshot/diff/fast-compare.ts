/* Compares ordinary nodes in the kernel. Other nodes fall back to compare.ts, which gives the same results. */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import type { AclTable } from '../../../formats/snapshot/acls.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { DIFFERS, type NodePair } from '../../../formats/snapshot/kernel/node-pair.ts'
import { AFTER_DATA_BYTES } from '../../../formats/snapshot/node.ts'
import { sameAcls } from '../../../formats/snapshot/same-acl.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import type { LeftSide } from './left-side.ts'

/**
 * Writes the change of a pair, whose `fields` are bits of DIFFERS. Returns false to receive it as a NodeChange instead.
 */
export type OnPair = (pair: NodePair, fields: number, before: AclTable, after: AclTable) => boolean

/** Results of `FastComparison.compare` besides the bits of DIFFERS. */
export const ADDED = -1
export const DECLINED = -2
/** The result of `NodeIndex.find` for an unknown path. */
export const NO_ENTRY = -1
/** The result of `NodePair.compare` for nodes with different paths. */
const OTHER_PATH = -1
/** The address of the missing side of an added or removed node. */
const NO_NODE = 0

export class FastComparison {
  /** The index entry that the last `compare` found. */
  entry = NO_ENTRY
  private readonly left: LeftSide
  private readonly pair: NodePair
  private readonly onPair: OnPair | undefined
  private sameAcl: ReturnType<typeof sameAcls> | undefined
  private acls: AclTable
  private batchEnd = 0
  private fields = 0

  constructor(left: LeftSide, onPair: OnPair | undefined) {
    this.left = left
    this.pair = left.pair
    this.onPair = onPair
    this.acls = left.acls
  }

  startBatch({ table, count, acls }: NodeBatch): void {
    this.acls = acls
    this.sameAcl ??= sameAcls(this.left.acls, acls)
    this.batchEnd = table[(count - 1) * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES
    this.pair.startBatch()
  }

  /** Compares a node with the left node that has the same path. The rows of a batch must be passed in order. */
  compare({ table, bytes }: NodeBatch, row: number): number {
    const { pair } = this
    const word = row * ROW_WORDS
    // Znodes below /zookeeper need special handling.
    if ((table[word + ROW.flags]! & NODE_FLAG.system) !== 0) return DECLINED
    const end = table[word + ROW.aclAt]! + AFTER_DATA_BYTES
    if (!pair.setRight(bytes, table[word + ROW.at]!, end, this.batchEnd)) return DECLINED
    // The hash of the path takes two words. The callback sets `fields`.
    this.entry = this.left.index.find(table[word + ROW.hash]!, table[word + ROW.hash + 1]!, this.matchCandidate)
    if (this.entry === NO_ENTRY) {
      pair.left = NO_NODE
      return ADDED
    }
    if (this.fields === DECLINED) return DECLINED
    const { view } = pair
    const leftAcl = pair.aclAt(pair.left)
    const rightAcl = pair.aclAt(pair.right)
    // A reference is passed as two 32-bit halves, to avoid a bigint for each node.
    const isSame = this.sameAcl!(
      view.getUint32(leftAcl),
      view.getUint32(leftAcl + INT_BYTES),
      view.getUint32(rightAcl),
      view.getUint32(rightAcl + INT_BYTES),
    )
    return isSame ? this.fields : this.fields | DIFFERS.acl
  }

  /** Reports the result of the last `compare`. Returns false if it was not written. */
  report(fields: number): boolean {
    return this.onPair?.(this.pair, fields, this.left.acls, this.acls) ?? false
  }

  /** Reports the left node at `offset` as removed. Returns false if it was not written. */
  reportRemoved(offset: number): boolean {
    this.pair.right = NO_NODE
    return this.onPair !== undefined && this.left.select(offset) && this.report(0)
  }

  /** A node that cannot be selected also ends the search, because it may be the match. */
  private readonly matchCandidate = (offset: number): boolean => {
    this.fields = this.left.select(offset) ? this.pair.compare() : DECLINED
    return this.fields !== OTHER_PATH
  }
}
