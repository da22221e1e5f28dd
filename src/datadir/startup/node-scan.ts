/*
 * Finds the znodes of a snapshot that servers treat differently depending on their settings: those with an owner
 * (ephemeralOwner), and those whose path or value exceeds the length limit.
 */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { nodeIndex, nodeKind, pathAt, STAT } from '../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../formats/snapshot/scan.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import type { LoaderSettings } from './settings.ts'

export interface OwnedZnode {
  readonly offset: number
  readonly owner: bigint
  readonly path: string
}

/** The facts about a snapshot's znodes whose effect depends on the server's settings. */
export interface NodeScan {
  readonly ephemerals: OwnedZnode[]
  /** The first node with an owner that the server rejects. */
  invalidOwnerNode: OwnedZnode | undefined
  /** The offset of the first node with an oversized path or value. */
  oversizedAt: number | undefined
  /** The length of the longest path or value. */
  longest: number
}

/** The highest byte of an owner that has an extended type. The only valid one is TTL. */
const EXTENDED_TYPE_MARK = 0xffn

/** Adds the znodes of a batch to `scan`. */
export function scanNodes(scan: NodeScan, batch: NodeBatch, settings: LoaderSettings): void {
  for (const node of ownedNodes(batch)) {
    if (isInvalidOwner(node.owner, settings)) scan.invalidOwnerNode ??= node
    else if (isEphemeral(node.owner, settings)) scan.ephemerals.push(node)
  }
  for (let row = 0; row < batch.count; row++) {
    const at = nodeIndex(batch, row)
    const dataAt = batch.table[row * ROW_WORDS + ROW.dataAt]!
    const pathLength = batch.view.getInt32(at)
    const dataLength = batch.view.getInt32(dataAt)
    scan.longest = Math.max(scan.longest, pathLength, dataLength)
    if (scan.longest > settings.limit) scan.oversizedAt ??= at + batch.base
  }
}

function* ownedNodes(batch: NodeBatch): Generator<OwnedZnode> {
  const { view, table, count, base } = batch
  for (let row = 0; row < count; row++) {
    const at = table[row * ROW_WORDS + ROW.aclAt]! + STAT.ephemeralOwner
    // Most znodes have no owner, and testing both halves avoids a bigint for them.
    if (view.getUint32(at) === 0 && view.getUint32(at + INT_BYTES) === 0) continue
    yield {
      offset: nodeIndex(batch, row) + base,
      owner: view.getBigInt64(at),
      path: textOf(pathAt(batch, row)),
    }
  }
}

/** Whether EphemeralType.get throws for this owner. */
export function isInvalidOwner(owner: bigint, { extendedTypes }: LoaderSettings): boolean {
  if (!extendedTypes) return false
  const highestByte = BigInt.asUintN(64, owner) >> 56n
  return highestByte === EXTENDED_TYPE_MARK && nodeKind(owner) !== 'ttl'
}

/** Container and TTL znodes are marked by special owners. A server without these types takes them for session ids. */
function isEphemeral(owner: bigint, { extendedTypes, newTypes }: LoaderSettings): boolean {
  const kind = nodeKind(owner)
  if (kind === 'container') return !newTypes
  if (kind === 'ttl') return !extendedTypes
  return true
}
