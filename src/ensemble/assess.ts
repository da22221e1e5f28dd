/*
 * Observes an ensemble for a report, and infers what it can about the members that do not respond.
 * Commands that change an ensemble must use observeFound instead: their safety checks accept direct evidence only.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { hasInventory } from '../config/inventory/target.ts'
import { resample } from '../net/observe/ensemble.ts'
import { isKeeper } from '../net/observe/keeper.ts'
import { type Membership, membershipOf } from '../net/observe/membership.ts'
import {
  addressKey,
  isInQuorum,
  type ObservedMember,
  type ObserveOptions,
  sessionTimeoutOf,
  stateOf,
} from '../net/observe/model.ts'
import { withMissingContainers } from '../net/observe/platform-state.ts'
import { trySession } from '../net/observe/source.ts'
import { groupBy } from '../support/group.ts'
import { hostPort } from '../support/host-port.ts'
import { accessOf } from './access.ts'
import { examineMembers, isServerId } from './examine-members.ts'
import type { FoundTarget, Target } from './inventory/target.ts'
import { type FoundOptions, type ObservedTarget, observeFound } from './observe-target.ts'
import { isFormerMember, type Overview, overviewOf, votesOf, votingMembers } from './overview.ts'
import { isStalled, markCutOff, markUnreachable, quorumWitness } from './reachability.ts'

export interface AssessOptions extends FoundOptions {
  /** Treats a serving member as proof of a quorum unless another hangs. The next sample corrects a stale response. */
  readonly polling?: boolean
  /** Opens a session to test a SASL login (default: true). */
  readonly testLogin?: boolean
  /** Reads the membership through `exec` if there is no leader (default: true, unless polling). */
  readonly readsFiles?: boolean
  /** Uses the plaintext port of a member whose TLS port fails. The caller must then report that failure itself. */
  readonly triesPlainPort?: boolean
}

const ASSUMED_TICK_MS = 2000

/** Throws `input.*`, and if a login fails. Members that do not respond are part of the result. */
export async function assessEnsemble(foundTarget: FoundTarget, options: AssessOptions): Promise<ObservedTarget> {
  const { target } = foundTarget
  const { signal, server, polling = false, testLogin = true, readsFiles = !polling } = options
  const startedMs = performance.now()
  const access = { ...(await accessOf(target)), signal }
  const depth = { thorough: true, ownLists: !polling && server === undefined }
  const observed = await observeFound(foundTarget, { login: () => storedLogin(target), ...options, access, ...depth })
  if (observed.writeHazard !== undefined) return observed

  const queriedMembers = await examineMembers(observed.overview.members, target, access, options)
  const reportedList = observed.overview.membership
  // If there is no quorum and no server reports the membership, it is read from the members' files, because the
  // inventory can be out of date.
  const hasOnlyInventory = hasInventory(target) && reportedList === null && !queriedMembers.some(isInQuorum)
  const needsStored = hasOnlyInventory && readsFiles && server === undefined && queriedMembers.some(isElecting)
  const storedList = needsStored ? await readStoredMembership(queriedMembers, target, signal) : null

  const rules = storedList ?? quorumRules(observed.overview, target)
  const { members, confirmed } = await inferStates(queriedMembers, rules, access, options)
  const tookMs = performance.now() - startedMs

  if (testLogin && (target.sasl !== undefined || target.admin !== undefined)) {
    const { verifyLogins } = await import('./verify-login.ts')
    await verifyLogins(members, access)
  }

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

/** Checks for a quorum, and marks the unresponsive members that may only be unreachable from this machine. */
async function inferStates(
  queriedMembers: readonly ObservedMember[],
  rules: Membership | null,
  access: ObserveOptions,
  options: AssessOptions,
): Promise<QuorumCheck> {
  // Members are marked twice: first without a confirmed quorum, and then with the result of the check.
  const sampledMembers = markUnreachable(withMissingContainers(queriedMembers), rules, false)
  const quorumCheck = await checkQuorum(sampledMembers, rules, access, options)
  const markedMembers = markUnreachable(quorumCheck.members, rules, quorumCheck.confirmed)
  // The inventory may still list a server that a reconfig has removed. It is not a fault if that server is down.
  const currentMembers = markedMembers.filter((member) => !isFormerMember(member, rules))
  const members = options.server === undefined ? markCutOff(currentMembers, rules) : markedMembers
  return { members, confirmed: quorumCheck.confirmed }
}

async function readStoredMembership(
  members: readonly ObservedMember[],
  target: Target,
  signal: AbortSignal,
): Promise<Membership | null> {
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

/** A voting view has no groups or weights. */
function areRulesKnown(rules: Membership | null, { source }: Target): boolean {
  return source.kind === 'config' || (rules !== null && rules.from !== 'voting-view')
}

const isElecting = (member: ObservedMember): boolean =>
  ['looking', 'read-only'].includes(stateOf(member)) && !isKeeper(member)

/** Checks run unattended, so they never prompt for a password. */
export async function storedLogin(target: Target): ReturnType<NonNullable<ObserveOptions['login']>> {
  if (target.auth === null || target.auth.password.kind === 'prompt') return null
  const { authOf } = await import('./session.ts')
  return authOf(target, async () => '')
}

/** Falls back on the inventory or zoo.cfg where the servers do not report voters, groups or weights. */
function quorumRules({ membership, members }: Overview, { servers }: Target): Membership | null {
  if (membership !== null && membership.from !== 'voting-view') return membership
  const groups = groupBy(servers, ({ group }) => (group === null ? undefined : String(group)))
  const needsListedVoters = membership === null && members.some(({ address }) => address.loopbackOnly)
  if (groups.size === 0 && !needsListedVoters) return membership

  // The rules are written as lines of a zoo.cfg, so that the usual parser builds the membership.
  const entries = servers.map(
    ({ id, host, ports, role }) => `server.${id}=${hostPort({ host, port: ports.quorum })}:${ports.election}:${role}`,
  )
  const lines = [
    ...(membership?.text.split('\n') ?? entries),
    ...[...groups].map(([group, groupServers]) => `group.${group}=${groupServers.map(({ id }) => id).join(':')}`),
    ...servers.flatMap(({ id, weight }) => (weight === null ? [] : [`weight.${id}=${weight}`])),
  ]
  return membershipOf(lines, 'file')
}

interface QuorumCheck {
  readonly members: readonly ObservedMember[]
  readonly confirmed: boolean
}

async function checkQuorum(
  members: readonly ObservedMember[],
  rules: Membership | null,
  access: ObserveOptions,
  { server, polling }: AssessOptions,
): Promise<QuorumCheck> {
  const witness = server === undefined ? quorumWitness(members, rules) : undefined
  if (witness === undefined) return { members, confirmed: false }
  if (polling) return { members, confirmed: !members.some(isStalled) }
  return confirmQuorum(witness, members, rules, access)
}

/**
 * A member keeps its role for a short time after the quorum is lost, so one response is not enough. A new session on
 * the serving member (`witness`) confirms the quorum. A timeout leaves it unconfirmed, unless the witness was queried
 * through its AdminServer. In every other case, the members are sampled again one tick later.
 */
async function confirmQuorum(
  witness: ObservedMember,
  members: readonly ObservedMember[],
  rules: Membership | null,
  options: ObserveOptions,
): Promise<QuorumCheck> {
  if (sessionTimeoutOf(witness) !== undefined) return { members, confirmed: false }
  const session = await trySession(witness.address, options)
  if (isServerId(session)) return { members, confirmed: true }
  if (session === 'timeout' && witness.answer?.via !== 'admin') {
    const message = `${addressKey(witness.address)} did not accept a session within ${options.timeoutMs} ms`
    const failures = [...witness.failures, { source: 'client', code: 'server.timeout', message } as const]
    return {
      members: members.map((member) => (member === witness ? { ...member, failures } : member)),
      confirmed: false,
    }
  }
  // The leader checks its quorum once per tick.
  const tickMs = Number(witness.answer?.settings.get('tickTime')) || ASSUMED_TICK_MS
  await sleep(Math.min(tickMs, options.timeoutMs), undefined, { signal: options.signal })
  const laterSample = await resample(members, options)
  return { members: laterSample, confirmed: quorumWitness(laterSample, rules) !== undefined }
}
