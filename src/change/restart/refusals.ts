/* Decides whether the state of the ensemble allows a rolling restart to begin. Pure. */

import { memberName } from '../../ensemble/overview.ts'
import { addressKey, idOf, stateOf } from '../../net/observe/model.ts'
import { GET_HOSTS } from '../../support/advice.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { CodeName } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import { isOnlyMissingVoter, requiresSameList, syncCountProblem } from './gates.ts'
import { ACCEPT_DOWNTIME } from './rollout.ts'
import { namesWithStates, noLeaderHint, noLeaderText, stateText } from './state-text.ts'
import { hasQuorumWithout, listsDiffer, type RollMember, type RollView, votersIn } from './view.ts'

/** Returns why the roll may not begin, if anything prevents it. `ids` are the members to restart. */
export function refusalOf(view: RollView, ids: readonly number[], downtime = false): Refusal | null {
  const { members, overview } = view
  // Starting the one voter that is down stops nothing, and may restore the quorum.
  const startsOnlyMissingVoter = ids.length === 1 && isOnlyMissingVoter(view, ids[0])
  if (downtime && startsOnlyMissingVoter) return null

  const respondingMembers = overview.members.filter(({ answer }) => answer !== null)
  const standalone = respondingMembers.find((member) => stateOf(member) === 'standalone')
  if (standalone !== undefined && respondingMembers.length > 1) {
    const why = `${memberName(standalone)} is standalone, and not in one ensemble with the others. Find the cause with "zkops health check"`
    return refuse('standalone', why, members)
  }
  if (standalone !== undefined) {
    if (downtime && members.length === 1) return null
    return refuse('standalone', `a standalone server cannot be restarted without downtime. ${ACCEPT_DOWNTIME}`, members)
  }
  return (
    leaderRefusal(view) ?? membershipRefusal(view) ?? votersRefusal(view, ids) ?? noSpareRefusal(view, ids, downtime)
  )
}

/** A refusal that lists the states of `shownMembers` as its evidence. */
function refuse(code: CodeName<'refused'>, why: string, shownMembers: readonly RollMember[]): Refusal {
  return refusal(code, why, Object.fromEntries(shownMembers.map((member) => [member.name, stateText(member)])))
}

function leaderRefusal(view: RollView): Refusal | null {
  const { members, leaders, overview } = view
  if (!overview.isEnsemble) return refuse('standalone', 'the server does not report that it is in an ensemble', members)
  if (leaders.length === 0) return refuse('no-leader', `${noLeaderText(view)}. ${noLeaderHint(view)}`, members)
  if (leaders.length > 1) return refuse('two-leaders', `multiple leaders: servers ${leaders.join(' and ')}`, members)
  return null
}

/** All members must be known by id and role, and must have the same server list. */
function membershipRefusal(view: RollView): Refusal | null {
  const { members, overview } = view
  const membersWithoutRole = members.filter(
    ({ answer, state }) => answer !== null && ['serving', 'unknown'].includes(state),
  )
  if (membersWithoutRole.length > 0) {
    return refuse(
      'not-seen',
      `the role of ${namesWithStates(membersWithoutRole)} is unknown: whitelist srvr and mntr`,
      membersWithoutRole,
    )
  }
  const unidentified = overview.members.filter((member) => idOf(member) === null)
  if (unidentified.length > 0) {
    const where = unidentified.map(({ address }) => addressKey(address)).join(', ')
    return refuse('not-seen', `the server id of ${where} is unknown: pass --config, or ${GET_HOSTS}`, members)
  }
  const misaddressed = members.find(({ id, answer }) => Boolean(answer?.id) && answer!.id !== id)
  if (misaddressed !== undefined) {
    const why = `the address of ${misaddressed.name} leads to server ${misaddressed.answer!.id}: correct that address or the name resolution of this host`
    return refuse('wrong-member', why, [misaddressed])
  }
  const learnerProblem = unknownLearnersProblem(view)
  if (learnerProblem !== undefined) return refuse('members-unknown', learnerProblem, members)

  const listDifference = requiresSameList(view) ? listsDiffer(view) : undefined
  if (listDifference === undefined) return null
  const remedy = 'Deploy one list on all members. To proceed anyway, pass --accept membership'
  return refuse('members-differ', `${listDifference}. ${remedy}`, members)
}

const missingVoters = (view: RollView): readonly RollMember[] => votersIn(view).filter(({ ready }) => !ready)

/** All voters must be in sync, except for one that the roll restarts. */
function votersRefusal(view: RollView, ids: readonly number[]): Refusal | null {
  const missing = missingVoters(view)
  const unselectedVoters = missing.filter(({ id }) => !ids.includes(id))
  if (unselectedVoters.length > 0) {
    return degradedRefusal(
      view,
      `${namesWithStates(unselectedVoters)} is not serving and must be started first`,
      unselectedVoters,
    )
  }
  if (missing.length > 1) {
    return degradedRefusal(view, `more than one voter is not serving: ${namesWithStates(missing)}`, missing)
  }
  const syncProblem = syncCountProblem(view)
  return syncProblem === undefined ? null : refuse('not-synced', syncProblem, view.members)
}

/** The quorum must survive the restart of each member, unless the outage is accepted. */
function noSpareRefusal(view: RollView, ids: readonly number[], downtime: boolean): Refusal | null {
  // The quorums of a rollout change from step to step, and rolloutRefusal simulates them.
  if (view.rollout !== undefined) return null
  const { members, membership } = view
  const missing = missingVoters(view)
  const essentialMember = members.find((member) => ids.includes(member.id) && !hasQuorumWithout(view, member.id))
  if (essentialMember === undefined) return null
  // An outage cannot be accepted while a voter is missing, because starting that voter may avoid it.
  if (downtime && missing.length === 0) return null

  const system = membership !== null && membership.groups.size > 0 ? 'quorum of the groups' : 'majority'
  const others = votersIn(view).filter(({ ready, id }) => ready && id !== essentialMember.id)
  const why = `without ${essentialMember.name}, ${plural(others.length, 'serving voter')} would remain, which is not a ${system}`
  if (missing.length === 0) return refuse('no-spare', `${why}. ${ACCEPT_DOWNTIME}`, members)
  const [{ name, platform }] = missing as [RollMember]
  return degradedRefusal(
    view,
    `${platform ? namesWithStates(missing) : name} is not serving, and ${why}: start ${name} first`,
    members,
  )
}

/** An unreachable member may be serving, so the message then does not advise starting it. */
function degradedRefusal(view: RollView, why: string, shownMembers: readonly RollMember[]): Refusal {
  const unreachable = missingVoters(view).filter(({ unreached }) => unreached)
  if (unreachable.length === 0) return refuse('degraded', why, shownMembers)
  const advice = unreachable[0]?.platform ? `. ${unreachable[0].platform.remedy}` : ': check it from another host'
  return refuse('degraded', `the state of ${namesWithStates(unreachable)} is unknown${advice}`, shownMembers)
}

/** If no server reports the membership (3.4, or the queries are not allowed), the user has to list the members. */
function unknownLearnersProblem({ members, membership, overview }: RollView): string | undefined {
  // Non-members may follow the leader, before they join or after they were removed.
  if (membership !== null && membership.from !== 'voting-view') return undefined
  const leader = members.find(({ state }) => state === 'leading')
  const learners = leader?.answer?.metrics.get('learners')
  const knownLearners = overview.members.filter((member) => ['following', 'observing'].includes(stateOf(member))).length
  if (learners !== undefined && learners > knownLearners) {
    return `the leader has ${learners} learners, but only ${knownLearners} are known: pass --config, or ${GET_HOSTS}`
  }
  const areRolesListed = overview.members.every(({ address }) => address.role !== null)
  if (membership !== null || areRolesListed) return undefined
  return `no member reports the membership, so the quorum size is unknown: pass --config, or ${GET_HOSTS}`
}
