/* Restores the tree at the zxid of a damaged snapshot from an older snapshot and logs, to supply what is lost. */

import { findSnapshots } from '../../../datadir/data-files.ts'
import { restoreVerified } from '../../../datadir/read/proved-restore.ts'
import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import type { Restored } from '../../../datadir/read/restore.ts'
import { isCode } from '../../../support/errors.ts'
import { type BuildProof, proofOf } from '../build/proof.ts'
import { restoreRisks } from '../build/risks.ts'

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
