/* Tells health checks about the restarts of a roll. If that fails, the checks alert, and the roll goes on. */

import type { HeldLock } from '../../change/ensemble/held-lock.ts'
import { announceRestart, type PlannedRestart, updatePlannedWork } from '../../change/ensemble/planned-work.ts'
import { hasQuorumWithout, type RollView } from '../../change/restart/view.ts'
import { highestEpoch } from '../../ensemble/overview.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { operatorName } from '../../support/user.ts'
import type { Attempt } from './step.ts'

/** Marks the member as planned work for at most `limitMs`. `kind` is the name of the command. */
export async function beginRestart(
  { session }: HeldLock,
  { member, view }: Attempt,
  kind: string,
  limitMs: number,
): Promise<PlannedRestart> {
  const causesElection = view.leaders.includes(member.id) || !hasQuorumWithout(view, member.id)
  const now = Date.now()
  const restart = {
    from: new Date(now).toISOString(),
    until: new Date(now + limitMs).toISOString(),
    why: `${kind}, ${member.name}`,
    by: operatorName(),
    server: member.id,
    election: causesElection ? { fromEpoch: highestEpoch(view.members) } : undefined,
  }
  if (session !== null) await announceRestart(session, restart).catch(nullUnlessFatal)
  return restart
}

/** Records a restart that has succeeded. `view` shows the ensemble after it. */
export async function completeRestart({ session }: HeldLock, begun: PlannedRestart, view: RollView): Promise<void> {
  if (session === null) return
  const election = begun.election && { ...begun.election, toEpoch: highestEpoch(view.members) }
  const restart = { ...begun, until: new Date().toISOString(), election }
  await updatePlannedWork(session, ({ windows, restarts }) => ({
    windows,
    restarts: [...restarts.filter(({ from }) => from !== restart.from), restart],
  })).catch(nullUnlessFatal)
}
