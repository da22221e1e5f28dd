/*
 * Restores the tree at the zxid of a damaged snapshot from an older snapshot and logs, and compares the intact znodes
 * with it.
 *
 * Equal stats imply equal values, so if only the values differ, the one in the damaged snapshot is corrupt. ACL
 * references are specific to each file, so ACLs are matched by content.
 */

import { findSnapshots } from '../../../datadir/data-files.ts'
import { restoreVerified } from '../../../datadir/read/proved-restore.ts'
import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import type { Restored } from '../../../datadir/read/restore.ts'
import { crc32 } from '../../../formats/checksum/crc32.ts'
import { INT_BYTES } from '../../../formats/jute/reader.ts'
import { OPEN_ACL_REF } from '../../../formats/snapshot/acls.ts'
import { AFTER_DATA_BYTES, STAT, statInDigestOrder } from '../../../formats/snapshot/node.ts'
import type { LostRange } from '../../../formats/snapshot/salvage/node-survey.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { decodeAcls, encodeAcls } from '../../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import { isCode } from '../../../support/errors.ts'
import { getOrInsert } from '../../../support/group.ts'
import type { TreeKernel } from '../../../tree/kernel/tree-kernel.ts'
import { rowOf } from '../../../tree/tree.ts'
import { type BuildProof, proofOf, restoreRisks } from '../build/proof.ts'
import { endOfNode, openRuns, type SalvagedContent } from './content.ts'
import type { Intact } from './intact.ts'

export interface OlderReplay {
  readonly restored: Restored
  /** The reason why this may not be the tree at that zxid, or null if there is none. */
  readonly risk: string | null
  readonly proof: BuildProof
}

export interface OlderOptions extends ReadSnapshotOptions {
  /** Older snapshots, or directories of them. */
  readonly from: readonly string[]
  readonly logs: readonly string[]
}

/** Returns the reason as a string if there is no such tree. Throws `input.*` for unreadable input. */
export async function olderTree(zxid: bigint, { from, logs, ...options }: OlderOptions): Promise<OlderReplay | string> {
  for (const inputPath of from) await findSnapshots(inputPath)
  const until = { zxid: BigInt.asIntN(64, zxid) }
  try {
    const restored = await restoreVerified({ ...options, snapshots: from, logs, until }, true)
    const { toZxid } = restored.proof
    const risks = restoreRisks(restored, { until, zxid: toZxid })
    return { restored, risk: risks[0]?.why ?? null, proof: proofOf(restored, toZxid) }
  } catch (error) {
    if (isCode(error, 'input.no-snapshots')) return error.message
    throw error
  }
}

/** The result of comparing the intact znodes with the older tree. */
export interface Comparison {
  readonly same: number
  /** Znodes changed by transactions after the zxid. */
  readonly newer: number
  /** Znodes that differ from the older tree, and the path of the first. */
  readonly other: number
  readonly firstOther: string | null
  /** Znodes with the same stat but a different value, by offset. */
  readonly changed: ReadonlyMap<number, { readonly to: number; readonly row: number; readonly path: string }>
  /** 1 for each row that is among the intact znodes. */
  readonly seen: Uint8Array
  /** The lost ACLs by reference, recovered from znodes that are equal in both trees. */
  readonly lists: ReadonlyMap<bigint, AclList>
}

const EXCLUDED = Buffer.from('/zookeeper/')

export async function compareWith(
  { restored }: OlderReplay,
  { snapshot, survey }: Intact,
  zxid: bigint,
  signal: AbortSignal,
): Promise<Comparison> {
  const { kernel } = restored.tree
  const lists = kernel.acls()
  const defined = new Set(survey.front.lists.map(([ref]) => ref))
  const recoveredAcls = new Map<bigint, AclList>()
  const changed = new Map<number, { to: number; row: number; path: string }>()
  const seen = new Uint8Array(kernel.rows().reduce((last, row) => Math.max(last, row), 0) + 1)
  let same = 0
  let newer = 0
  let other = 0
  let firstOther: string | null = null
  const lastZxid = BigInt.asIntN(64, zxid)

  /** The older tree has the ACL of an unchanged znode, even if the damaged table has lost it. */
  const recoverAcl = (ref: bigint, row: number): void => {
    if (ref === OPEN_ACL_REF || defined.has(ref) || recoveredAcls.has(ref)) return
    const list = lists.get(kernel.aclId(row))
    if (list !== undefined) recoveredAcls.set(ref, decodeAcls(list))
  }

  const countOther = (path: Uint8Array): void => {
    other++
    firstOther ??= pathText(path)
  }

  const compareNode = (bytes: Uint8Array, view: DataView, at: number, end: number, offset: number): void => {
    const dataAt = at + INT_BYTES + view.getUint32(at)
    const aclAt = end - AFTER_DATA_BYTES
    const path = bytes.subarray(at + INT_BYTES, dataAt)
    const row = kernel.find(path)
    if (row !== 0) seen[row] = 1
    const stat = bytes.subarray(aclAt + STAT.czxid, end)
    const olderStat = row === 0 ? undefined : kernel.statBytes(row)
    if (hasLaterZxid(view, aclAt, lastZxid) || hasLaterAcl(stat, olderStat)) {
      newer++
      return
    }

    const isExcluded = isOutsideDigest(path)
    const sameStat = isSameStat(stat, olderStat)
    if (sameStat && (isExcluded || nodeCrc(path, bytes, dataAt, aclAt) === kernel.digestOf(row) >>> 0)) {
      same++
      recoverAcl(view.getBigInt64(aclAt), row)
    } else if (sameStat) {
      changed.set(offset, { to: offset + end - at, row, path: pathText(path) })
    } else if (!isExcluded) {
      countOther(path)
    }
  }

  const reader = await openRuns(snapshot, signal)
  try {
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
  } finally {
    await reader.close()
  }
  return { same, newer, other, firstOther, changed, seen, lists: recoveredAcls }
}

/** No digest covers these znodes, so their values cannot be compared. */
const isOutsideDigest = (path: Uint8Array): boolean => EXCLUDED.every((byte, i) => path[i] === byte)

const isSameStat = (stat: Uint8Array, olderStat: Uint8Array | undefined): boolean =>
  olderStat !== undefined && Buffer.compare(olderStat, stat) === 0

const pathText = (path: Uint8Array): string => textOf(path) || '/'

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
  oldStat.copy(newStat, at, at, at + INT_BYTES)
  return newStat.equals(oldStat)
}

/** The CRC of a znode in the tree digest (formats/snapshot/kernel/assembly/digest.ts). */
function nodeCrc(path: Uint8Array, bytes: Uint8Array, dataAt: number, aclAt: number): number {
  const data = bytes.subarray(dataAt + INT_BYTES, aclAt)
  const stat = statInDigestOrder(bytes.subarray(aclAt, aclAt + AFTER_DATA_BYTES))
  return crc32(stat, crc32(data, crc32(path)))
}

/** Lists the candidate rows for each lost range: those whose parent is open at that range or is also lost. */
export function missingRows({ restored }: OlderReplay, { survey }: Intact, seen: Uint8Array): Map<number, number[]> {
  const { tree } = restored
  const { kernel } = tree
  const open = openAtLostRanges(kernel, survey.lost)
  const rangeOf = new Map<number, number>()
  const rows = new Map<number, number[]>()
  for (const row of tree.walkRows()) {
    const parent = kernel.parentOf(row)
    if (seen[row] || parent === 0) continue
    const range = seen[parent] || kernel.parentOf(parent) === 0 ? open.get(parent) : rangeOf.get(parent)
    if (range === undefined) continue
    rangeOf.set(row, range)
    getOrInsert(rows, range, () => []).push(row)
  }
  return rows
}

/** Maps the row before each lost range, and its ancestors, to the index of the first such range. */
function openAtLostRanges(kernel: TreeKernel, lost: readonly LostRange[]): Map<number, number> {
  const open = new Map<number, number>()
  for (const [i, { after }] of lost.entries()) {
    for (let path = after ?? ''; ; path = path.slice(0, path.lastIndexOf('/'))) {
      const row = rowOf(kernel, path)
      if (row !== 0 && !open.has(row)) open.set(row, i)
      if (path.lastIndexOf('/') < 0) break
    }
  }
  return open
}

/** Maps the older tree's ACLs to the references of the damaged snapshot, appending those that it lacks. */
export function olderContent(
  { restored: { tree, sources } }: OlderReplay,
  lists: SalvagedContent['lists'],
): Pick<SalvagedContent, 'lists' | 'older'> {
  const { kernel } = tree
  const older = kernel.acls()
  const all = [...lists]
  const byText = new Map(all.map(([ref, list]) => [keyOf(list), ref]))
  let lastRef = 0n
  for (const [ref] of all) if (ref > lastRef) lastRef = ref
  const refById = new Map<bigint, bigint>()
  for (const [id, bytes] of older) {
    const list = decodeAcls(bytes)
    let ref = byText.get(keyOf(list))
    if (ref === undefined) {
      lastRef++
      ref = lastRef
      all.push([ref, list])
      byText.set(keyOf(list), ref)
    }
    refById.set(id, ref)
  }
  return { lists: all, older: { tree, sources, aclOf: (row) => refById.get(kernel.aclId(row)) ?? kernel.aclId(row) } }
}

function keyOf(list: AclList): string {
  return Buffer.from(encodeAcls(list)).toString('latin1')
}
