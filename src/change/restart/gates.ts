/*
 * The conditions for restarting a member. The checks are pure, and return the reason why a condition is not met, or
 * undefined. A rollout is a roll that activates a new static server list, so its members use different lists for a
 * time.
 */

import { CUT_OFF, isCutOff } from '../../ensemble/outage.ts'
import { hex64 } from '../../support/bigint.ts'
import { configText, sameConfig } from './config-text.ts'
import { runningList } from './rollout.ts'
import { stepProblem } from './rollout-quorum.ts'
import { namesWithStates, noLeaderText } from './state-text.ts'
import { syncCountMismatch } from './sync-count.ts'
import { hasQuorumWithout, listsDiffer, type RollView, votersIn } from './view.ts'

/** Whether all members must have the same server list: not in a rollout, or if the user has accepted differences. */
export const requiresSameList = ({ rollout, allowDifferentLists }: RollView): boolean =>
  rollout === undefined && allowDifferentLists !== true

/** Like `syncCountMismatch`. In a rollout, the leader counts only the members that have the same role in its own list. */
export function syncCountProblem(view: RollView): string | undefined {
  const { rollout, members } = view
  const leader = members.find(({ state }) => state === 'leading')
  if (rollout === undefined || leader === undefined) return syncCountMismatch(view)
  const { servers } = runningList(leader, rollout)
  return syncCountMismatch({
    ...view,
    members: members.filter(({ id, role }) => servers.get(BigInt(id))?.role === role),
  })
}

export const allVotersAnswer = (view: RollView): boolean => votersIn(view).every(({ answer }) => answer !== null)

/** The gate of a roll with an accepted outage: members may be out of the quorum, but no other voter may be down. */
export function blockedInOutage(view: RollView, id: number): string | undefined {
  const downVoters = votersIn(view).filter((member) => member.answer === null && member.id !== id)
  return downVoters.length === 0 ? undefined : `${namesWithStates(downVoters)} does not answer`
}

/** Whether there is no leader, and `id` is the only voter that does not answer. Starting it needs no leader. */
export function isOnlyMissingVoter(view: RollView, id: number | undefined): boolean {
  const silentVoters = votersIn(view).filter(({ answer }) => answer === null)
  return view.leaders.length === 0 && silentVoters.length === 1 && silentVoters[0]!.id === id
}

const versionText = (version: bigint | null): string => (version === null ? 'unknown' : hex64(version))

/**
 * The gate just before `id` is restarted. `config` is the membership that the plan is based on, and `downtime` says
 * that the user has accepted an outage.
 */
export function blockedBy(view: RollView, id: number, config: string | null, downtime = false): string | undefined {
  const { members, rollout } = view
  const candidate = members.find((member) => member.id === id)
  // Silence from all members suggests a network fault on this side, but an only member may simply be down.
  const mayBeAllDown = downtime && members.length === 1
  if (isCutOff(view.overview) && !mayBeAllDown) return CUT_OFF
  if (candidate === undefined) return `server ${id} is no longer a member`
  if (downtime && isOnlyMissingVoter(view, id)) return undefined

  const problem = leaderProblem(view) ?? membershipProblem(view, config) ?? otherVotersProblem(view, id)
  if (problem !== undefined) return problem
  if (rollout !== undefined) return stepProblem(view, rollout, id)
  return downtime || hasQuorumWithout(view, id)
    ? undefined
    : `without ${candidate.name}, the serving voters are not a quorum`
}

export function leaderProblem(view: RollView): string | undefined {
  const { leaders } = view
  if (leaders.length === 1) return undefined
  return leaders.length === 0 ? noLeaderText(view) : `multiple leaders: ${leaders.join(' and ')}`
}

function membershipProblem(view: RollView, plannedConfig: string | null): string | undefined {
  const { membership, rollout } = view
  // A dynamic membership changes only by a reconfiguration, which must always stop the roll.
  const isDynamic = rollout === undefined && Boolean(membership?.version)
  const mustMatchPlan = requiresSameList(view) || isDynamic
  if (mustMatchPlan && !sameConfig(configText(membership), plannedConfig)) {
    return `the membership has changed: the configuration version is now ${versionText(membership!.version)}`
  }
  return requiresSameList(view) ? listsDiffer(view) : undefined
}

function otherVotersProblem(view: RollView, id: number): string | undefined {
  const others = votersIn(view).filter((member) => !member.ready && member.id !== id)
  if (others.length > 0) return `${namesWithStates(others)} is not serving`
  return syncCountProblem(view)
}
