/*
 * The preflight of every rolling restart and membership change: will each member start, rejoin and serve? It evaluates
 * the surveys (judge.ts), and adds the checks that need a probe. It runs during planning, and again before each step.
 */

import type { ServerLine } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { observeQuorumTls, type QuorumTls, type TlsMember } from '../../ensemble/network/quorum-tls.ts'
import { type Answer, checkItem, no, passIfExamined, unknown } from '../../ensemble/preflight/answer.ts'
import { judgeMember, type MemberEvidence, nextStartFor } from '../../ensemble/preflight/judge.ts'
import { withoutRepeatedFaults } from '../../ensemble/preflight/proof.ts'
import { judgeQuorumTls, type Restart, type TlsVerdict } from '../../ensemble/preflight/quorum-tls.ts'
import { routesOf } from '../../ensemble/routes.ts'
import { checkClientStores } from '../../ensemble/security/client-stores.ts'
import { checkLogins } from '../../ensemble/security/logins.ts'
import { timeoutOf } from '../../ensemble/security/next-start.ts'
import type { SessionAuth } from '../../ensemble/session.ts'
import { mustAvoidWrites } from '../../ensemble/stop/write-guard.ts'
import { isUnknownStart } from '../../hosts/survey/next-start.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { Executor } from '../../net/remote/command.ts'
import { checkMemberData, type DataRequest } from '../../znodes/members/gate.ts'

export interface PreflightMember extends MemberEvidence {
  readonly observed: ObservedMember
  /** Null if the member's files are local or inaccessible. */
  readonly executor: Executor | null
  /** The member's entry after a membership change. No other list contains a joiner that has adopted the membership. */
  readonly entry?: ServerLine | undefined
}

export interface PreflightRequest extends Omit<DataRequest, 'members'> {
  /** All current members and joining servers. */
  readonly members: readonly PreflightMember[]
  /** The ids of the members whose next start the change depends on. */
  readonly judged: readonly number[]
  /** In the order of execution. */
  readonly restarts: readonly Restart[]
  readonly auth: SessionAuth | null
}

export type Preflight = TlsVerdict

export async function preflight(request: PreflightRequest): Promise<Preflight> {
  const { target, members, judged, restarts, signal } = request
  const restartedMembers = members.filter(({ id }) => restarts.some((restart) => restart.id === id))
  const memberAnswers = members
    .filter(({ id }) => judged.includes(id))
    .flatMap((member) => judgeMember(member, members, target))

  const [tlsEvidence, dataAnswers, storeAnswers, loginAnswers] = await Promise.all([
    observeQuorumTls(tlsPeersOf(request).map(toTlsMember), {
      timeoutMs: target.timeoutMs,
      routes: routesOf(target),
      signal,
    }),
    isSafeToCompare(memberAnswers) ? checkDataConsistency(request) : [],
    Promise.all(restartedMembers.map((member) => checkClientStores(member, target, signal))),
    checkLogins(
      members,
      restartedMembers.map(({ id }) => id),
      signal,
    ),
  ])

  const tlsVerdict = judgeQuorumTls(tlsEvidence, restarts)
  const timeoutAnswers = tlsEvidence.filter(({ id }) => judged.includes(id)).flatMap(quorumStoreTimeouts)
  const securityAnswers = [...storeAnswers, loginAnswers, tlsVerdict.answers, timeoutAnswers].flat()
  return { ...tlsVerdict, answers: withoutRepeatedFaults([memberAnswers, securityAnswers, dataAnswers].flat()) }
}

/** A leaving member is left out of the TLS check, unless the change restarts servers or depends on its start. */
function tlsPeersOf({ members, restarts, leaving, judged }: PreflightRequest): readonly PreflightMember[] {
  if (restarts.length > 0) return members
  return members.filter(({ id }) => !leaving.includes(id) || judged.includes(id))
}

/**
 * The comparison of the data opens sessions, which can end a server whose directory was deleted. It is therefore unsafe
 * if a running server may have the only copy of the data.
 */
function isSafeToCompare(memberAnswers: readonly Answer[]): boolean {
  return !memberAnswers.some((outcome) => outcome.answer === 'no' && outcome.stop?.isOnlyCopy)
}

/** A quorum store whose check timed out is a fault, which is tolerated only if no election port was probed. */
function quorumStoreTimeouts({ id, port, disk }: QuorumTls): readonly Answer[] {
  const timeout = timeoutOf(id, disk?.stores ?? [], 'quorum-tls')
  if (timeout === undefined) return []
  return [{ ...timeout, tolerated: port === null, question: 'quorum-tls', server: id }]
}

function toTlsMember(member: PreflightMember): TlsMember {
  const { id, votes, answer, observed, expected, executor, entry, release } = member
  const next = nextStartFor(member)
  const nextStart = isUnknownStart(next) ? null : next
  // The address comes from the first list that has the member, or else from its entry after the change.
  const memberships = [answer?.membership, nextStart?.list, expected]
  const lines = [...memberships.map((list) => list?.servers.get(BigInt(id))), entry]
  const [address] = lines.flatMap((line) => line?.addresses ?? [])
  const commonFields = { id, votes, executor, entry, release, config: nextStart?.config ?? null }
  // There is nothing to probe if the member does not respond, or if its election port is unknown.
  if (answer === null || address?.electionPort == null) return { ...commonFields, election: null }
  const host = hostKind(address.host) === 'wildcard' ? observed.address.host : address.host
  return { ...commonFields, election: { host, port: address.electionPort } }
}

async function checkDataConsistency(request: PreflightRequest): Promise<readonly Answer[]> {
  const { members } = request
  const baseFields = { question: 'data', server: null } as const
  // The comparison opens a session, which is a write. On a 3.4 ensemble without transactions, that can leave a log
  // without a snapshot, which 3.5 rejects.
  if (mustAvoidWrites(members)) {
    return [{ ...baseFields, ...unknown('3.4 has no transaction in this epoch to compare at') }]
  }
  const observed = members.map((member) => member.observed)
  const { answer, detail, resolvesDivergence } = await checkMemberData({ ...request, members: observed })
  if (answer === 'no') {
    return [{ ...baseFields, ...no('data-differs', detail, 'Follow its advice first'), tolerated: resolvesDivergence }]
  }
  // One server has no other data to differ from.
  if (answer !== 'yes' && members.length === 1) return []
  return [{ ...baseFields, ...passIfExamined([checkItem(`all running members, ${detail}`, answer === 'yes', detail)]) }]
}
