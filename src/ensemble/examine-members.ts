/* The further probes that a report needs to interpret the first sample of the members. */

import { SESSION_SERVER_IDS } from '../net/client/session-id.ts'
import { isKeeper } from '../net/observe/keeper.ts'
import { sameHost } from '../net/observe/match-ids.ts'
import { addressKey, isInQuorum, type ObservedMember, type ObserveOptions, stateOf } from '../net/observe/model.ts'
import { clientEndpoint, trySession } from '../net/observe/source.ts'
import type { AssessOptions } from './assess.ts'
import { orAtPlainPort } from './client-ports/plain-fallback.ts'
import type { Target } from './inventory/target.ts'

/** Follows up on the first sample: finds addresses that lead to the same server, and failures that TLS explains. */
export async function examineMembers(
  members: readonly ObservedMember[],
  target: Target,
  access: ObserveOptions,
  { polling, triesPlainPort }: AssessOptions,
): Promise<readonly ObservedMember[]> {
  const identifiedMembers = polling
    ? members
    : await identifyDuplicates(await discardAliasAnswers(members, access), access)
  const markedMembers = await markTlsProblems(identifiedMembers, access)
  if (!triesPlainPort) return markedMembers
  return Promise.all(markedMembers.map((member) => orAtPlainPort(member, target, access)))
}

/** `trySession` returns the id of the server that accepted the session, or else the kind of failure. */
export const isServerId = (result: number | string): result is number => typeof result === 'number'

/**
 * Guessed client ports may all lead to one server, which shows as every member reporting the same role. A session then
 * reveals which server answers, and an answer from the wrong server is replaced by a failure.
 */
async function discardAliasAnswers(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const haveSameRole = ['leading', 'following'].some((state) => members.every((member) => stateOf(member) === state))
  if (!haveSameRole) return members

  return Promise.all(members.map((member) => discardIfAlias(member, options)))
}

async function discardIfAlias(member: ObservedMember, options: ObserveOptions): Promise<ObservedMember> {
  const { address, answer } = member
  // An id of null means that the member has answered, but without its id.
  const mayBeAlias = address.guessed && answer?.id === null && !isKeeper(member)
  if (!mayBeAlias) return member

  const id = await trySession(address, options)
  // A session id holds only the lowest byte of the server id, so the expected id is reduced to match.
  if (!isServerId(id) || address.id === null || id === address.id % SESSION_SERVER_IDS) return member
  const message = `${addressKey(address)} answers as server ${id}`
  return { address, answer: null, failures: [{ source: 'client', code: 'server.other', message }] }
}

/** Two names may refer to one server that does not report its id. A session id then identifies the server. */
async function identifyDuplicates(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  return Promise.all(members.map((member) => identifyIfDuplicate(member, members, options)))
}

async function identifyIfDuplicate(
  member: ObservedMember,
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<ObservedMember> {
  const { address, answer } = member
  if (answer === null || answer.id !== null) return member
  const fitsSessionId = address.id !== null && address.id < SESSION_SERVER_IDS
  if (!fitsSessionId || isKeeper(member) || !isInQuorum(member)) return member

  const matches = await Promise.all(members.map((other) => sharesEndpoint(member, other, options)))
  if (!matches.includes(true)) return member
  const id = await trySession(address, options)
  return isServerId(id) ? { ...member, answer: { ...answer, id } } : member
}

/** Whether another member has answered at the same host and port. */
async function sharesEndpoint(
  member: ObservedMember,
  other: ObservedMember,
  { timeoutMs }: ObserveOptions,
): Promise<boolean> {
  if (other === member || other.answer === null) return false
  const portOf = ({ address }: ObservedMember): number | null => address.clientPort ?? address.securePort
  return portOf(member) === portOf(other) && sameHost(member.address.host, other.address.host, timeoutMs)
}

/** The diagnosis follows a failed query, so it gets only a part of the timeout. */
const TLS_TIMEOUT_DIVISOR = 3

/** Probes the members whose failure may be due to the TLS settings. */
export function markTlsProblems(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<ObservedMember[]> {
  const allSilent = members.every(({ answer }) => answer === null)
  return Promise.all(members.map((member) => markIfTlsProblem(member, allSilent, options)))
}

async function markIfTlsProblem(
  member: ObservedMember,
  allSilent: boolean,
  options: ObserveOptions,
): Promise<ObservedMember> {
  const { address, answer, failures } = member
  const endpoint = clientEndpoint({ address, tls: options.tls })
  const { code = '', stalled = false } = failures.at(-1) ?? {}
  // Some TLS servers wait for more input after a plaintext command, so a stalled plaintext query may indicate TLS.
  const mayAwaitHandshake = stalled && allSilent && endpoint?.tls === null
  const mayBeTlsFault = ['server.tls', 'server.answer'].includes(code) || mayAwaitHandshake
  if (answer !== null || endpoint === null || !mayBeTlsFault) return member

  const { diagnoseTls } = await import('../net/tls-diagnosis.ts')
  const timeoutMs = options.timeoutMs / TLS_TIMEOUT_DIVISOR
  const problem = await diagnoseTls({ host: address.host, ...endpoint }, { ...options, timeoutMs })
  if (problem === null) return member
  return {
    ...member,
    unreachable: 'tls',
    failures: [...failures, { source: '4lw', code: 'server.tls', ...problem }],
  }
}
