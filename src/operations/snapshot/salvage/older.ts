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
import { AFTER_DATA_BYTES, STAT } from '../../../formats/snapshot/node.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { decodeAcls, encodeAcls } from '../../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import { isCode } from '../../../support/errors.ts'
import { getOrInsert } from '../../../support/group.ts'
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
  const found = new Map<bigint, AclList>()
  const changed = new Map<number, { to: number; row: number; path: string }>()
  const seen = new Uint8Array(kernel.rows().reduce((last, row) => Math.max(last, row), 0) + 1)
  let same = 0
  let newer = 0
  let other = 0
  let firstOther: string | null = null
  const last = BigInt.asIntN(64, zxid)
  const compareNode = (bytes: Uint8Array, view: DataView, at: number, end: number, offset: number): void => {
    const dataAt = at + 4 + view.getUint32(at)
    const aclAt = end - AFTER_DATA_BYTES
    const path = bytes.subarray(at + 4, dataAt)
    const row = kernel.find(path)
    if (row !== 0) seen[row] = 1
    const zxids = [STAT.czxid, STAT.mzxid, STAT.pzxid].map((field) => view.getBigInt64(aclAt + field))
    if (zxids.some((value) => value > last)) {
      newer++
      return
    }
    const excluded = EXCLUDED.every((byte, i) => path[i] === byte)
    const stat = bytes.subarray(aclAt + 8, end)
    const known = row === 0 ? undefined : kernel.statBytes(row)
    if (known !== undefined && hasLaterAcl(stat, known)) {
      newer++
      return
    }
    const sameStat = known !== undefined && Buffer.compare(known, stat) === 0
    const sameValue =
      sameStat && (excluded || nodeCrc(path, bytes.subarray(dataAt + 4, aclAt), stat) === kernel.digestOf(row) >>> 0)
    if (sameValue) {
      same++
    } else if (sameStat) {
      changed.set(offset, { to: offset + end - at, row, path: textOf(path) || '/' })
    } else if (!excluded) {
      other++
      firstOther ??= textOf(path) || '/'
    }
    const ref = view.getBigInt64(aclAt)
    const list = sameValue && ref !== -1n && !defined.has(ref) ? lists.get(kernel.aclId(row)) : undefined
    if (list !== undefined && !found.has(ref)) found.set(ref, decodeAcls(list))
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
  return { same, newer, other, firstOther, changed, seen, lists: found }
}

/** Detects a setACL after the zxid, which increments aversion but changes no zxid in the stat. */
function hasLaterAcl(stat: Uint8Array, older: Uint8Array): boolean {
  const at = STAT.aversion - 8
  const [newStat, oldStat] = [stat, older].map((one) => Buffer.from(one))
  if (newStat!.readInt32BE(at) <= oldStat!.readInt32BE(at)) return false
  oldStat!.copy(newStat!, at, at, at + 4)
  return newStat!.equals(oldStat!)
}

/** The CRC of a znode in the tree digest (formats/snapshot/kernel/assembly/digest.ts). */
function nodeCrc(path: Uint8Array, data: Uint8Array, stat: Uint8Array): number {
  const pzxidAt = STAT.pzxid - 8
  const ordered = Buffer.concat([stat.subarray(0, 16), stat.subarray(pzxidAt), stat.subarray(16, pzxidAt)])
  return crc32(ordered, crc32(data, crc32(path)))
}

/** Lists the candidate rows for each lost range: those whose parent is open at that range or is also lost. */
export function missingRows({ restored }: OlderReplay, { survey }: Intact, seen: Uint8Array): Map<number, number[]> {
  const { tree } = restored
  const { kernel } = tree
  const open = new Map<number, number>()
  for (const [i, { after }] of survey.lost.entries()) {
    for (let path = after ?? ''; ; path = path.slice(0, path.lastIndexOf('/'))) {
      const row = rowOf(kernel, path)
      if (row !== 0 && !open.has(row)) open.set(row, i)
      if (path.lastIndexOf('/') < 0) break
    }
  }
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

/** Maps the older tree's ACLs to the references of the damaged snapshot, appending those that it lacks. */
export function olderContent(
  { restored: { tree, sources } }: OlderReplay,
  lists: SalvagedContent['lists'],
): Pick<SalvagedContent, 'lists' | 'older'> {
  const { kernel } = tree
  const older = kernel.acls()
  const all = [...lists]
  const byText = new Map(all.map(([ref, list]) => [keyOf(list), ref]))
  let last = 0n
  for (const [ref] of all) if (ref > last) last = ref
  const known = new Map<bigint, bigint>()
  for (const [id, bytes] of older) {
    const list = decodeAcls(bytes)
    let ref = byText.get(keyOf(list))
    if (ref === undefined) {
      all.push([(ref = ++last), list])
      byText.set(keyOf(list), ref)
    }
    known.set(id, ref)
  }
  return { lists: all, older: { tree, sources, aclOf: (row) => known.get(kernel.aclId(row)) ?? kernel.aclId(row) } }
}

function keyOf(list: AclList): string {
  return Buffer.from(encodeAcls(list)).toString('latin1')
}
