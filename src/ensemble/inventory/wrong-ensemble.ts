/* Refuses a change if the environment has led an inventory to another ensemble. */

import type { Ensemble } from '../../config/ensemble.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { otherEnsembleReason, type ScopedTarget } from './first-scope.ts'

export const WRONG_ENSEMBLE = 'wrong-ensemble'

export async function wrongEnsembleRefusal(
  target: ScopedTarget,
  accept: readonly string[],
  readMembership: () => Promise<Ensemble | null>,
): Promise<Refusal | undefined> {
  const why = accept.includes(WRONG_ENSEMBLE) ? undefined : await otherEnsembleReason(target, readMembership)
  if (why === undefined) return undefined
  return refusal(WRONG_ENSEMBLE, `${why}. If this is the intended ensemble, pass --accept ${WRONG_ENSEMBLE}`)
}
