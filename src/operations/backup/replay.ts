/* Replays a directory to its end and verifies the result against its digests. */
import { backupFinding } from '../../backup/findings.ts'
import { restoreVerified } from '../../datadir/read/proved-restore.ts'
import type { RestoreOptions } from '../../datadir/read/restore.ts'
import type { Finding } from '../../support/finding.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type BuildProof, proofOf } from '../snapshot/build/proof.ts'
import { restoreRisks } from '../snapshot/build/risks.ts'

export type ReplayDirectories = Pick<RestoreOptions, 'snapshots' | 'logs'>
export type ReplayRequest = TaskContext & ReplayDirectories & Pick<RestoreOptions, 'juteMaxbuffer' | 'until' | 'read'>

export interface ReplayResult {
  readonly proof: BuildProof
  readonly findings: readonly Finding[]
}

export const VERDICTS = { proved: true, partly: null, unproved: null, differs: false } as const

/** Throws `input.*`. */
export async function replay(request: ReplayRequest): Promise<ReplayResult> {
  const restored = await restoreVerified({ ...request, trustEmpty: true })
  const zxid = restored.proof.toZxid
  // Gaps and fuzzy snapshots have already been checked against the history.
  const digestRefusals = restoreRisks(restored, { until: request.until ?? {}, zxid }).filter(
    ({ code }) => code === 'refused.digest',
  )
  return {
    proof: proofOf(restored, zxid),
    findings: digestRefusals.map(({ why }) => backupFinding('backup.digest', 'error', why)),
  }
}
