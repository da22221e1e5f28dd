/*
 * Observes an ensemble for a report, and infers what it can about the members that do not respond.
 * Commands that change an ensemble must use observeFound instead: their safety checks accept direct evidence only.
 */

import { hasInventory } from '../config/inventory/target.ts'
import { isKeeper } from '../net/observe/keeper.ts'
import type { Membership } from '../net/observe/membership.ts'
import { isInQuorum, type ObservedMember, type ObserveOptions, stateOf } from '../net/observe/model.ts'
import { withoutDoubtfulList } from '../net/observe/server-lists.ts'
import { accessOf } from './access.ts'
import { examineMembers } from './examine-members.ts'
import { inferStates } from './infer-states.ts'
import { noteFirstUse } from './inventory/first-scope.ts'
import type { FoundTarget, Target } from './inventory/target.ts'
import { type FoundOptions, type ObservedTarget, observeFound } from './observe-target.ts'
import { type Overview, overviewOf } from './overview.ts'
import { areRulesKnown, quorumRules } from './quorum-rules.ts'
import { votesOf, votingMembers } from './votes.ts'

export interface AssessOptions extends FoundOptions {
  /** Treats a serving member as proof of a quorum unless another hangs. The next sample corrects a stale response. */
  readonly polling?: boolean
  /** Opens a session with each member to test a SASL login (default: true). */
  readonly testLogin?: boolean
  /** Reads the membership through `exec` if there is no leader (default: true, unless polling). */
  readonly readsFiles?: boolean
  /** Uses the plaintext port of a member whose TLS port fails. The caller must then report that failure itself. */
  readonly triesPlainPort?: boolean
}

/** Throws `input.*`, and if all members reject a login. Members that do not respond are part of the result. */
export async function assessEnsemble(foundTarget: FoundTarget, options: AssessOptions): Promise<ObservedTarget> {
  const { target } = foundTarget
  const { signal, server, polling = false, testLogin = true } = options
  const startedMs = performance.now()
  const access = { ...(await accessOf(target)), signal }
  const depth = { thorough: true, ownLists: !polling && server === undefined }
  const observed = await observeFound(foundTarget, { login: () => storedLogin(target), ...options, access, ...depth })
  if (observed.writeHazard !== undefined) return observed

  const reportedList = observed.overview.membership
  const observedMembers = observed.overview.members.map((member) => withoutDoubtfulList(member, reportedList))
  const queriedMembers = await examineMembers(observedMembers, target, access, options)
  if (queriedMembers.some(({ answer }) => answer !== null)) await noteFirstUse(target, reportedList)
  const hasOnlyInventory = hasInventory(target) && reportedList === null && !queriedMembers.some(isInQuorum)
  const storedList = hasOnlyInventory ? await readStoredMembership(queriedMembers, target, options) : null

  const rules = storedList ?? quorumRules(observed.overview, target)
  const { members: inferredMembers, confirmed } = await inferStates(queriedMembers, rules, access, options)
  const tookMs = performance.now() - startedMs

  let members = inferredMembers
  if (testLogin && (access.sasl !== null || target.admin !== undefined)) {
    const { verifyLogins } = await import('./verify-login.ts')
    members = await verifyLogins(inferredMembers, access)
  }

  // The overview counts what was observed. Its quorum is then replaced by the one that was inferred.
  const directOverview = overviewOf({ ...observed.overview, membership: reportedList ?? storedList, members, tookMs })
  const votes = votesOf(members, rules, unlistedVoters(directOverview, rules, storedList))
  const overview: Overview = {
    ...directOverview,
    ...votes,
    hasQuorum: confirmed || votes.quorum.serving >= votes.quorum.needed,
    majorityAssumed: directOverview.isEnsemble && !areRulesKnown(rules, target),
    votersAssumed: hasOnlyInventory && storedList === null,
  }
  return { ...observed, overview, tookMs }
}

/** The inventory can be out of date, so during an election the membership is read from the members' files, if allowed. */
async function readStoredMembership(
  members: readonly ObservedMember[],
  target: Target,
  options: AssessOptions,
): Promise<Membership | null> {
  const { signal, server, polling = false, readsFiles = !polling } = options
  if (!readsFiles || server !== undefined || !members.some(isElecting)) return null
  const { storedMembership } = await import('./stored-membership.ts')
  return storedMembership(members, target, signal)
}

/** The number of voters that were not queried. Discovery queries all those of a membership that a server reports. */
function unlistedVoters(
  { quorum, members }: Overview,
  rules: Membership | null,
  storedList: Membership | null,
): number {
  const isDiscovered = rules !== null && storedList === null
  return isDiscovered ? 0 : Math.max(0, quorum.voters - votingMembers(members, rules).length)
}

const isElecting = (member: ObservedMember): boolean =>
  ['looking', 'read-only'].includes(stateOf(member)) && !isKeeper(member)

/** Checks run unattended, so they never prompt for a password. */
export async function storedLogin(target: Target): ReturnType<NonNullable<ObserveOptions['login']>> {
  if (target.auth === null || target.auth.password.kind === 'prompt') return null
  const { authOf } = await import('./session.ts')
  return authOf(target, async () => '')
}
