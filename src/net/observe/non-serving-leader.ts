/*
 * With leaderServes=no, the leader answers every four-letter command as if it were in an election (Leader.lead), and
 * only its AdminServer reports the role. But a serving follower must have a leader, and a new session proves that this
 * leader still has a quorum. If no other voter can be the leader, the non-serving member must be.
 */

import { votersOf } from '../../config/ensemble.ts'
import { counterOf } from '../../formats/zxid.ts'
import { MAX_PORT } from '../../support/host-address.ts'
import { filterAsync } from '../../support/pool.ts'
import { reach } from '../reach.ts'
import { isKeeper } from './keeper.ts'
import { observeMember } from './member.ts'
import { type Membership, serverWithId } from './membership.ts'
import { idOf, type MissingData, type ObservedMember, type ObserveOptions, ownData, stateOf } from './model.ts'
import { isSessionGranted, trySession } from './source.ts'

const MISSING_LEADER_DATA: MissingData = {
  ...ownData((its) => `${its} zxid, version and metrics`),
  why: 'it is the leader and serves no clients (leaderServes=no)',
  setting: 'admin.enableServer=true',
  remedy:
    'Make the AdminServer reachable from this host (admin.enableServer, admin.serverAddress) to collect this data.',
}

/** Returns the members unchanged unless one of them is shown to lead without serving clients. */
export async function withNonServingLeader(
  members: readonly ObservedMember[],
  membership: Membership | null,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const follower = members.find((member) => stateOf(member) === 'following')
  const candidates = members.filter(isCandidate)
  if (follower === undefined || candidates.length === 0 || members.some(isKeeper)) return members
  if (members.some((member) => stateOf(member) === 'leading')) return members

  const leader = byElimination(members, membership) ?? (await byQuorumPort(candidates, follower, membership, options))
  if (leader === undefined || !(await hasQuorum(follower, options))) return members

  // An election that ended between two responses looks the same, so the members are queried again.
  const { query = observeMember } = options
  const [leaderAgain, followerAgain] = await Promise.all(
    [leader, follower].map(({ address }) => query({ ...address, admin: null }, options)),
  )
  if (stateOf(leaderAgain!) !== 'looking' || stateOf(followerAgain!) !== 'following') return members
  const answer = {
    ...leader.answer!,
    state: 'leading',
    refusesClients: true,
    missingData: [MISSING_LEADER_DATA],
  } as const
  return members.map((member) => (member === leader ? { ...member, answer } : member))
}

/** An AdminServer reports the real state, so only a four-letter reply is ambiguous. */
const isCandidate = ({ address, answer }: ObservedMember): boolean =>
  answer?.state === 'looking' && answer.via === '4lw' && address.role !== 'observer'

/** Requires all voters to be known, and all but one to be following or stopped. */
function byElimination(members: readonly ObservedMember[], membership: Membership | null): ObservedMember | undefined {
  const possibleLeaders = observedVoters(members, membership)?.filter((voter) => !cannotLead(voter))
  return possibleLeaders?.length === 1 ? possibleLeaders.find(isCandidate) : undefined
}

/** Undefined if a voter was not queried, or if the role of a member is unknown. */
function observedVoters(
  members: readonly ObservedMember[],
  membership: Membership | null,
): readonly ObservedMember[] | undefined {
  if (membership === null) {
    if (members.some(({ address }) => address.role == null)) return undefined
    return members.filter(({ address }) => address.role !== 'observer')
  }
  const voters = votersOf(membership).map(({ id }) => members.find((member) => idOf(member) === Number(id)))
  return voters.every((voter) => voter !== undefined) ? voters : undefined
}

/** A host that refuses the connection shows that its server is stopped. A server that is unreachable may still lead. */
function cannotLead(member: ObservedMember): boolean {
  const { code, unreached = false } = member.failures.at(-1) ?? {}
  const refusesConnections = stateOf(member) === 'down' && code === 'server.refused' && !unreached
  return stateOf(member) === 'following' || refusesConnections
}

/** Only a leader listens on its quorum port. It logs an error for each such connection, so this is the last resort. */
async function byQuorumPort(
  candidates: readonly ObservedMember[],
  follower: ObservedMember,
  membership: Membership | null,
  { timeoutMs, routes, signal = new AbortController().signal }: ObserveOptions,
): Promise<ObservedMember | undefined> {
  const listens = async (member: ObservedMember): Promise<boolean> => {
    const { host, quorumPort } = member.address
    const entry = membership === null ? undefined : serverWithId(membership, idOf(member))
    const configuredPort = entry?.addresses[0]?.quorumPort ?? quorumPort
    // Members usually have the same quorum port, so that of the follower is the last guess.
    const port = configuredPort ?? Number(follower.answer?.settings.get('quorumPort'))
    const isValidPort = port > 0 && port <= MAX_PORT
    if (!isValidPort) return false
    return (await reach(host, port, { timeoutMs: timeoutMs / 3, routes, signal })).outcome === 'open'
  }
  const listening = await filterAsync(candidates, listens)
  return listening.length === 1 ? listening[0] : undefined
}

async function hasQuorum({ address, answer }: ObservedMember, options: ObserveOptions): Promise<boolean> {
  // No session is opened on an unused 3.4 server: that transaction would leave a log without a snapshot, on which 3.5
  // does not start.
  if (answer?.version?.startsWith('3.4.') && counterOf(answer.zxid ?? 0n) === 0n) return true
  return isSessionGranted(await trySession(address, options))
}
