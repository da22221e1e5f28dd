/* Resumes a change that was interrupted while it swapped files. Its undo bundle lists those files. */

import { type OfflineChange, runningRefusalAt } from '../../../change/files/guard.ts'
import { staleOutsideTarget, staleTargetReason, undoCommand } from '../../../change/files/undo-bundle.ts'
import { bundleState } from '../../../change/files/undo-state.ts'
import {
  LOSES_NOTHING,
  makePlan,
  refusal,
  refusedChange,
  reversibleStep,
  throwIfRefused,
} from '../../../support/change.ts'
import { makeFinding } from '../../../support/finding.ts'
import { UNFINISHED, unfinishedBundles } from '../doctor/checks/unfinished.ts'
import type { Examination } from '../doctor/examine.ts'
import { finishBundle, locationOf } from './apply.ts'
import { baseOf } from './remedy-change.ts'
import type { RepairOptions } from './repair.ts'

/** Plans the remaining steps of an interrupted change, if there is one. */
export async function planResumption(
  examination: Examination,
  options: RepairOptions,
): Promise<OfflineChange | undefined> {
  const { serverPaths } = examination
  const [bundle] = await unfinishedBundles(serverPaths.dataDir)
  if (bundle === undefined) return undefined
  const { state } = await bundleState(bundle)
  const plan = makePlan({
    kind: 'data repair',
    base: { ...baseOf(examination, UNFINISHED, null), bundle: bundle.id, state },
    steps: bundle.entries.map(({ target, fresh }) =>
      reversibleStep(fresh === null ? 'move away' : 'write', target, `part of the interrupted ${bundle.kind}`),
    ),
    loses: { ...LOSES_NOTHING, uncounted: `what the plan of the interrupted ${bundle.kind} listed` },
    undo: undoCommand(bundle),
  })
  const message = `resuming an interrupted ${bundle.kind}; run ${undoCommand(bundle)} to undo it instead`
  const finding = makeFinding(UNFINISHED, 'warning', message, { file: bundle.directory })
  const staleFile = await staleOutsideTarget(bundle)
  const refused =
    staleFile === undefined
      ? await runningRefusalAt(locationOf(serverPaths))
      : refusal('changed', staleTargetReason(bundle, staleFile), { file: staleFile })
  if (refused !== undefined) return refusedChange(plan, refused, [finding])
  const apply = async () => {
    throwIfRefused(await runningRefusalAt(locationOf(serverPaths)))
    return finishBundle(bundle, null, options)
  }
  return { plan, refused: null, findings: [finding], directories: [serverPaths.snapshots, serverPaths.logs], apply }
}
