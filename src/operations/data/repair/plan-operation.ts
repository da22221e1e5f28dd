/* Selects the planner for a remedy, and checks what its plan discards against the other members. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { LOSES_NOTHING } from '../../../support/change.ts'
import { makeFinding } from '../../../support/finding.ts'
import type { Examination } from '../doctor/examine.ts'
import type { RepairOperation } from '../doctor/remedies/remedy.ts'
import { stagingDirectory } from './apply.ts'
import { isLoss } from './consent.ts'
import type { EnsembleProof } from './ensemble-proof.ts'
import { type RepairPlan, recheckProof } from './plan.ts'
import { planByteFixes, planFraming, planLogPatch, planTrim } from './plan-log-rewrite.ts'
import { planMoves } from './plan-moves.ts'
import { planRebuild } from './plan-replacement.ts'
import { planResync } from './plan-resync.ts'
import { planSnapshotOnly } from './plan-snapshot-only.ts'
import { planTruncation } from './plan-truncation.ts'
import type { RepairOptions } from './repair.ts'

export async function planOperation(
  operation: Exclude<RepairOperation, { readonly kind: 'epochs' | 'seed' }>,
  examination: Examination,
  work: ReadOptions,
  options: RepairOptions,
): Promise<RepairPlan> {
  // --member always selects an ensemble, but a standalone server has no other member to query.
  const isAlone = options.remote !== undefined && examination.serverPaths.role === 'standalone'
  const liveProof = await loadLiveProof(options.live, work)
  const proof = isAlone ? undefined : (liveProof ?? options.proof)
  const stagingDir = stagingDirectory(examination.serverPaths.dataDir)
  switch (operation.kind) {
    case 'quarantine':
    case 'rename':
      return applyEnsembleCheck(await planMoves(operation, examination, work), examination, proof)
    case 'fix-framing':
      return planFraming(operation.logs, examination, work)
    case 'trim':
      return planTrim(operation, examination, work)
    case 'fix-bytes':
      return planByteFixes(operation.fixes, examination, work)
    case 'patch':
      return planLogPatch(operation.logs, operation.peers, examination, work, stagingDir)
    case 'truncate':
      return applyEnsembleCheck(await planTruncation(examination, work, stagingDir), examination, proof)
    case 'rebuild':
      return planRebuild(examination, work, stagingDir)
    case 'snapshot-only':
      return planSnapshotOnly(examination, options.remote !== undefined)
    case 'resync':
      return planResync(examination, work, proof)
  }
}

/** The check is imported only for a live ensemble, because nothing else in a repair needs the network. */
async function loadLiveProof(live: FoundTarget | undefined, work: ReadOptions): Promise<EnsembleProof | undefined> {
  if (live === undefined) return undefined
  const { ensembleProof } = await import('./ensemble-proof.ts')
  return ensembleProof(live, work)
}

/** Discarded transactions do not count as lost if a quorum of the other members has them. */
async function applyEnsembleCheck(
  repairPlan: RepairPlan,
  examination: Examination,
  proof: EnsembleProof | undefined,
): Promise<RepairPlan> {
  const { loses, findings } = repairPlan
  if (proof === undefined || !isLoss(loses)) return repairPlan
  // A leader sends only the end of a history again, and the proof needs the last zxid of that end.
  if (repairPlan.leavesGap || loses.lastZxid === null) return repairPlan

  const member = { lastZxid: loses.lastZxid, examination }
  const { safe, evidence: message, remedy } = await proof(member)
  const { dir: file } = examination.serverPaths
  const finding = makeFinding('data.ensemble', safe ? 'info' : 'warning', message, { file, remedy })
  const withEvidence = { ...repairPlan, findings: [...findings, finding] }
  return safe ? { ...withEvidence, loses: LOSES_NOTHING, stillSafe: recheckProof(proof, member) } : withEvidence
}
