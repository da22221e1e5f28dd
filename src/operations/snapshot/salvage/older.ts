/* Restores the tree at the zxid of a damaged snapshot from an older snapshot and logs, to supply what is lost. */

import { findSnapshots } from '../../../datadir/data-files.ts'
import { restoreVerified } from '../../../datadir/read/proved-restore.ts'
import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import type { Restored } from '../../../datadir/read/restore.ts'
import type { LostRange } from '../../../formats/snapshot/salvage/node-survey.ts'
import { decodeAcls, encodeAcls } from '../../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import { isCode } from '../../../support/errors.ts'
import { getOrInsert } from '../../../support/group.ts'
import type { TreeKernel } from '../../../tree/kernel/tree-kernel.ts'
import { NO_ROW } from '../../../tree/kernel/tree-kernel.ts'
import { rowOf } from '../../../tree/tree.ts'
import { type BuildProof, proofOf } from '../build/proof.ts'
import { restoreRisks } from '../build/risks.ts'
import type { SalvagedContent } from './content.ts'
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
    const verifyMissingDigest = true
    const restored = await restoreVerified({ ...options, snapshots: from, logs, until }, verifyMissingDigest)
    const { toZxid } = restored.proof
    const risks = restoreRisks(restored, { until, zxid: toZxid })
    return { restored, risk: risks[0]?.why ?? null, proof: proofOf(restored, toZxid) }
  } catch (error) {
    if (isCode(error, 'input.no-snapshots')) return error.message
    throw error
  }
}

/** Lists the candidate rows for each lost range: those whose parent is open at that range or is also lost. */
export function missingRows({ restored }: OlderReplay, { survey }: Intact, seen: Uint8Array): Map<number, number[]> {
  const { tree } = restored
  const { kernel } = tree
  const rangeByOpenRow = openAtLostRanges(kernel, survey.lost)
  const rangeByLostRow = new Map<number, number>()
  const rows = new Map<number, number[]>()
  for (const row of tree.walkRows()) {
    const parent = kernel.parentOf(row)
    if (seen[row] || parent === NO_ROW) continue
    const isParentIntactOrRoot = seen[parent] === 1 || kernel.parentOf(parent) === NO_ROW
    const range = isParentIntactOrRoot ? rangeByOpenRow.get(parent) : rangeByLostRow.get(parent)
    if (range === undefined) continue
    rangeByLostRow.set(row, range)
    getOrInsert(rows, range, () => []).push(row)
  }
  return rows
}

/** Maps the row before each lost range, and its ancestors, to the index of the first such range. */
function openAtLostRanges(kernel: TreeKernel, lost: readonly LostRange[]): Map<number, number> {
  const rangeByOpenRow = new Map<number, number>()
  for (const [i, { after }] of lost.entries()) {
    for (let path = after ?? ''; ; path = path.slice(0, path.lastIndexOf('/'))) {
      const row = rowOf(kernel, path)
      if (row !== NO_ROW && !rangeByOpenRow.has(row)) rangeByOpenRow.set(row, i)
      if (path.lastIndexOf('/') < 0) break
    }
  }
  return rangeByOpenRow
}

/** Maps the older tree's ACLs to the references of the damaged snapshot, appending those that it lacks. */
export function olderContent(
  { restored: { tree, sources } }: OlderReplay,
  lists: SalvagedContent['lists'],
): Pick<SalvagedContent, 'lists' | 'older'> {
  const { kernel } = tree
  const olderAcls = kernel.acls()
  const mergedLists = [...lists]
  // References are specific to each file, so ACLs are matched by content.
  const refByContent = new Map(mergedLists.map(([ref, list]) => [keyOf(list), ref]))
  let lastRef = 0n
  for (const [ref] of mergedLists) if (ref > lastRef) lastRef = ref
  const refById = new Map<bigint, bigint>()
  for (const [id, bytes] of olderAcls) {
    const list = decodeAcls(bytes)
    let ref = refByContent.get(keyOf(list))
    if (ref === undefined) {
      lastRef++
      ref = lastRef
      mergedLists.push([ref, list])
      refByContent.set(keyOf(list), ref)
    }
    refById.set(id, ref)
  }
  return {
    lists: mergedLists,
    older: { tree, sources, aclOf: (row) => refById.get(kernel.aclId(row)) ?? kernel.aclId(row) },
  }
}

function keyOf(list: AclList): string {
  return Buffer.from(encodeAcls(list)).toString('latin1')
}
