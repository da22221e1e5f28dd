/*
 * Compares the intact znodes of a damaged snapshot with the older tree. Equal stats imply equal values, so if only the
 * values differ, the one in the damaged snapshot is corrupt.
 */

import { crc32 } from 'node:zlib'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { OPEN_ACL_REF } from '../../../formats/snapshot/acls.ts'
import { AFTER_DATA_BYTES, pathText, STAT, statInDigestOrder } from '../../../formats/snapshot/node.ts'
import { decodeAcls } from '../../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import { NO_ROW } from '../../../tree/kernel/tree-kernel.ts'
import type { Intact } from './intact.ts'
import type { OlderReplay } from './older.ts'
import { endOfNode, openRuns } from './run-reader.ts'

/** The result of comparing the intact znodes with the older tree. */
export interface Comparison {
  readonly same: number
  /** Znodes changed by transactions after the zxid. */
  readonly newer: number
  /** Znodes that the older tree lacks or has with a different stat, and the path of the first. */
  readonly other: number
  readonly firstOther: string | null
  /** Znodes with the same stat but a different value, by offset. */
  readonly changed: ReadonlyMap<number, { readonly to: number; readonly row: number; readonly path: string }>
  /** 1 for each row that is among the intact znodes. */
  readonly seen: Uint8Array
  /** The lost ACLs by reference, recovered from znodes that are equal in both trees. */
  readonly lists: ReadonlyMap<bigint, AclList>
}

const SYSTEM_PREFIX = Buffer.from('/zookeeper/')

export async function compareWith(
  { restored }: OlderReplay,
  { snapshot, survey }: Intact,
  zxid: bigint,
  signal: AbortSignal,
): Promise<Comparison> {
  const { kernel } = restored.tree
  const olderAcls = kernel.acls()
  const definedRefs = new Set(survey.front.lists.map(([ref]) => ref))
  const recoveredAcls = new Map<bigint, AclList>()
  const changedValues = new Map<number, { to: number; row: number; path: string }>()
  const seenRows = new Uint8Array(kernel.rows().reduce((last, row) => Math.max(last, row), 0) + 1)
  let sameCount = 0
  let newerCount = 0
  let differingCount = 0
  let firstOther: string | null = null
  const lastZxid = BigInt.asIntN(64, zxid)

  /** The older tree has the ACL of an unchanged znode, even if the damaged table has lost it. */
  const recoverAcl = (ref: bigint, row: number): void => {
    if (ref === OPEN_ACL_REF || definedRefs.has(ref) || recoveredAcls.has(ref)) return
    const list = olderAcls.get(kernel.aclId(row))
    if (list !== undefined) recoveredAcls.set(ref, decodeAcls(list))
  }

  const recordDiffering = (path: Uint8Array): void => {
    differingCount++
    firstOther ??= pathText(path)
  }

  /**
   * Classifies the record at [at, end) of `bytes` as newer, same, changed or other. `offset` is its snapshot offset.
   */
  const compareNode = (bytes: Uint8Array, view: DataView, at: number, end: number, offset: number): void => {
    const dataAt = at + INT_BYTES + view.getUint32(at)
    const aclAt = end - AFTER_DATA_BYTES
    const path = bytes.subarray(at + INT_BYTES, dataAt)
    const row = kernel.find(path)
    if (row !== NO_ROW) seenRows[row] = 1
    const stat = bytes.subarray(aclAt + STAT.czxid, end)
    const olderStat = row === NO_ROW ? undefined : kernel.statBytes(row)
    if (hasLaterZxid(view, aclAt, lastZxid) || hasLaterAcl(stat, olderStat)) {
      newerCount++
      return
    }

    const isSystemZnode = isOutsideDigest(path)
    const hasSameStat = isSameStat(stat, olderStat)
    // Values are compared by their CRCs. `>>> 0` makes the kernel's CRC unsigned.
    if (hasSameStat && (isSystemZnode || nodeCrc(path, bytes, dataAt, aclAt) === kernel.digestOf(row) >>> 0)) {
      sameCount++
      recoverAcl(view.getBigInt64(aclAt), row)
    } else if (hasSameStat) {
      changedValues.set(offset, { to: offset + end - at, row, path: pathText(path) })
    } else if (!isSystemZnode) {
      recordDiffering(path)
    }
  }

  await using reader = await openRuns(snapshot, signal)
  for (const run of survey.runs) {
    let offset = run.from
    for await (const bytes of reader.nodes(run)) {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
      for (let at = 0, end = endOfNode(view, 0); end !== undefined; at = end, end = endOfNode(view, at)) {
        compareNode(bytes, view, at, end, offset + at)
      }
      offset += bytes.length
    }
  }
  return {
    same: sameCount,
    newer: newerCount,
    other: differingCount,
    firstOther,
    changed: changedValues,
    seen: seenRows,
    lists: recoveredAcls,
  }
}

/** No digest covers these znodes, so their values cannot be compared. */
const isOutsideDigest = (path: Uint8Array): boolean => SYSTEM_PREFIX.every((byte, i) => path[i] === byte)

const isSameStat = (stat: Uint8Array, olderStat: Uint8Array | undefined): boolean =>
  olderStat !== undefined && Buffer.compare(olderStat, stat) === 0

function hasLaterZxid(view: DataView, aclAt: number, zxid: bigint): boolean {
  return [STAT.czxid, STAT.mzxid, STAT.pzxid].some((field) => view.getBigInt64(aclAt + field) > zxid)
}

/** Detects a setACL after the zxid, which increments aversion but changes no zxid in the stat. */
function hasLaterAcl(stat: Uint8Array, older: Uint8Array | undefined): boolean {
  if (older === undefined) return false
  const at = STAT.aversion - STAT.czxid
  const newStat = Buffer.from(stat)
  const oldStat = Buffer.from(older)
  if (newStat.readInt32BE(at) <= oldStat.readInt32BE(at)) return false
  // With the old aversion in its place, the rest of the stat must be unchanged.
  oldStat.copy(newStat, at, at, at + INT_BYTES)
  return newStat.equals(oldStat)
}

/** The CRC of a znode in the tree digest (formats/snapshot/kernel/assembly/digest.ts). */
function nodeCrc(path: Uint8Array, bytes: Uint8Array, dataAt: number, aclAt: number): number {
  const data = bytes.subarray(dataAt + INT_BYTES, aclAt)
  const stat = statInDigestOrder(bytes.subarray(aclAt, aclAt + AFTER_DATA_BYTES))
  return crc32(stat, crc32(data, crc32(path)))
}
