/*
 * The part of the running-server guard for servers that are not visible in the process list. It looks for indirect
 * evidence, refuses the change if there is any, and otherwise states in the plan what could not be checked.
 */

import { rootOf } from '../../datadir/data-files.ts'
import { refusedChange, withNotes } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { checkCaller } from './caller-access.ts'
import type { OfflineChange } from './guard.ts'
import { whyEmbeddedServerIsPossible, whyProcessesMayBeHidden } from './process-visibility.ts'
import { type Activity, detectGrowingFile, findBusyPort } from './server-activity.ts'

/** Checks for a hidden server, and the caller's access. `config` is the zoo.cfg, if named; a directory is ignored. */
export async function guardLocalChange(change: OfflineChange, config: string | undefined): Promise<OfflineChange> {
  return { ...checkCaller(await checkHiddenServer(change, config)), typed: change.typed ?? null }
}

/**
 * Returns the change as it is if every server would be visible. Otherwise it refuses the change if there are signs of a
 * server, or adds a note to the plan and checks the ports again when the change is applied.
 */
async function checkHiddenServer(change: OfflineChange, config: string | undefined): Promise<OfflineChange> {
  const directories = [...new Set(change.directories)]
  if (directories.length === 0 || change.plan.steps.length === 0) return change

  const hiddenReasons = await Promise.all(directories.map(whyProcessesMayBeHidden))
  const hiddenReason = hiddenReasons.find((reason) => reason !== undefined)
  const uncertainty = hiddenReason ?? (await whyEmbeddedServerIsPossible())
  if (uncertainty === undefined) return change

  const roots = directories.map(rootOf)
  const refusalText = ({ why }: Activity): string =>
    `a server appears to be running on ${roots[0]}: ${why}; stop it first`
  let activity = await findBusyPort(roots, config)
  // The files are watched only if processes may be hidden, because the check of open files finds a visible writer.
  if (activity === undefined && hiddenReason !== undefined) activity = await detectGrowingFile(directories)
  if (activity !== undefined) {
    const counterexample = { ...activity, pid: null }
    return refusedChange(change.plan, { code: 'refused.running-server', why: refusalText(activity), counterexample })
  }

  const note = `not checked whether a server is running: zkops ${uncertainty}. Make sure that the server is stopped.`
  return {
    ...change,
    plan: withNotes(change.plan, [note]),
    apply: async () => {
      const activityAtApply = await findBusyPort(roots, config)
      if (activityAtApply !== undefined) throw new ZkopsError('refused.running-server', refusalText(activityAtApply))
      return change.apply()
    },
  }
}
