/*
 * Separates an outage of the ensemble from a network failure on the operator's side. A host that refuses the connection
 * shows that its server is down. A timeout, a missing route or a failed name lookup shows nothing about the server.
 */
import { type Ensemble, isQuorum } from '../config/ensemble.ts'
import { idOf, type ObservedMember, platformOf } from '../net/observe/model.ts'
import { ZkopsError } from '../support/errors.ts'
import { memberName } from './overview.ts'
import { isServingVoter, votingMembers } from './votes.ts'

interface Observed {
  readonly members: readonly ObservedMember[]
  readonly membership: Ensemble | null
}

export const CUT_OFF = 'no member can be reached from here; the state is unknown'

export const CUT_OFF_HINT =
  'Check the network and name resolution of this host, or check the ensemble from another host. The members may still be serving.'

export const SINGLE_SERVER_UNRESPONSIVE = 'the one named server does not respond, and any other members are unknown'

export const RECOVER_HINT = 'If a majority is lost for good, use the recover commands: see "zkops help recover".'

const ALL_RUNNING_HINT =
  'Every known voter is running. Read their logs with "zkops diagnose", and check the paths between them with "zkops health network".'

/** Whether the last attempt did not reach the member's host, so that the state of its server is unknown. */
export const isUnreached = ({ answer, failures }: Pick<ObservedMember, 'answer' | 'failures'>): boolean =>
  answer === null && failures.at(-1)?.unreached === true

/** Returns the voters that cannot be reached, if they could be part of a quorum that is not visible from here. */
export function unreachedVoters({ members, membership }: Observed): readonly ObservedMember[] {
  const voters = votingMembers(members, membership)
  const possiblyServing = voters.filter((member) => isUnreached(member) || isServingVoter(member))
  const ids = possiblyServing.flatMap((member) => idOf(member) ?? [])
  // The exact quorum rule needs the membership and every id. Without them, a simple majority is assumed.
  const mayFormQuorum =
    membership === null || ids.length < possiblyServing.length
      ? possiblyServing.length * 2 > voters.length
      : isQuorum(membership, new Set(ids.map(BigInt)))
  return mayFormQuorum ? possiblyServing.filter(isUnreached) : []
}

/** No member responds, but there is no evidence that the ensemble is down. */
export function isCutOff(observed: Observed): boolean {
  const { members } = observed
  return (
    members.every(({ answer }) => answer === null) &&
    (members.every(isUnreached) || unreachedVoters(observed).length > 0)
  )
}

/** A single address was given and does not respond, so its role and any other members are unknown. */
export const isSingleServerUnresponsive = ({ members: [first, ...others] }: Observed): boolean =>
  first?.answer === null && others.length === 0 && first.address.role === null

/** The remedy for the first of these members that runs in a pod or container. */
export const platformRemedy = (members: readonly ObservedMember[]): string | undefined =>
  members.flatMap((member) => platformOf(member)?.remedy ?? [])[0]

/** Returns advice for an ensemble of which no member can be reached. */
export const cutOffHint = ({ members }: Pick<Observed, 'members'>): string =>
  platformRemedy(members.filter(isUnreached)) ?? CUT_OFF_HINT

export function cutOffError(): ZkopsError {
  return new ZkopsError('refused.unreachable', CUT_OFF, { hint: CUT_OFF_HINT })
}

/** Returns advice for an ensemble in which no quorum is visible. */
export function noQuorumHint(observed: Observed): string {
  if (isCutOff(observed)) return cutOffHint(observed)
  const unreached = unreachedVoters(observed)
  const voters = votingMembers(observed.members, observed.membership)
  if (voters.length > 1 && voters.every(({ answer }) => answer !== null)) return ALL_RUNNING_HINT

  const keepDataAdvice = `Do not wipe a data directory to make a server start. ${RECOVER_HINT}`
  const remedy = platformRemedy(unreached.length > 0 ? unreached : voters)
  if (remedy !== undefined) return `${keepDataAdvice} ${remedy}`
  const startAdvice =
    unreached.length === 0
      ? 'Start the voters that are down'
      : `Check ${unreached.map(memberName).join(' and ')} from another host first. Start only voters that are really down`
  return `${startAdvice}, beginning with those that ran most recently. ${keepDataAdvice}`
}

/** The error of a command that needs a response from some member. */
export function noAnswerError(name: string, observed: Observed): ZkopsError {
  const failure = observed.members.flatMap(({ failures }) => failures.at(-1) ?? [])[0]
  const why = failure?.message
  const statusHint = 'For the error of each member, run: zkops ensemble status'
  const remedy = platformRemedy(observed.members)
  if (isCutOff(observed)) {
    const message = `${name}: ${CUT_OFF} (${why})`
    return new ZkopsError('server.refused', message, { hint: remedy ?? `${CUT_OFF_HINT} ${statusHint}` })
  }
  return new ZkopsError('server.refused', `no member of ${name} responds${why === undefined ? '' : `: ${why}`}`, {
    hint: remedy ?? failure?.hint ?? `Check the client ports. ${statusHint}`,
  })
}
