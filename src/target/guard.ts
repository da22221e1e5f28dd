/* Keeps a change to the members in the context or engine that their inventory was first used in. */

import type { Target } from '../config/inventory/target.ts'
import { recordScope, type ScopedTarget } from '../ensemble/inventory/first-scope.ts'
import { wrongEnsembleRefusal } from '../ensemble/inventory/wrong-ensemble.ts'
import type { Membership } from '../net/observe/membership.ts'
import { type Change, refusedChange } from '../support/change.ts'

/** `live` is the same target with its credentials, if the command has needed them. */
export async function guardedChange(
  change: Change,
  { base, live }: { readonly base: ScopedTarget; readonly live: Target | undefined },
  accept: readonly string[],
  signal: AbortSignal,
): Promise<Change> {
  const target = live ?? base
  const readMembership = async (): Promise<Membership | null> => {
    if (live === undefined) return null
    const { observeFound } = await import('../ensemble/observe-target.ts')
    return (await observeFound({ target: live, findings: [] }, { signal })).overview.membership
  }
  const refused = await wrongEnsembleRefusal(target, accept, readMembership)
  if (refused !== undefined) return refusedChange(change.plan, refused, change.findings)
  return {
    ...change,
    // A dry run accepts nothing, so the place is recorded only now.
    async apply() {
      await recordScope(target)
      return change.apply()
    },
  }
}
