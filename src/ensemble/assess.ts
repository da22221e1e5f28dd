/*
 * Observes an ensemble for a report, and infers what it can about the members that do not respond.
 * Commands that change an ensemble must use observeFound instead: their safety checks accept direct evidence only.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { hasInventory } from '../config/inventory/target.ts'
import { SESSION_SERVER_IDS } from '../net/client/session-id.ts'
import { resample } from '../net/observe/ensemble.ts'
import { sameHost } from '../net/observe/identify.ts'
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
import { clientEndpoint, trySession } from '../net/observe/source.ts'
import { groupBy } from '../support/group.ts'
import { hostPort } from '../support/host-port.ts'
import { accessOf } from './access.ts'
import { orAtPlainPort } from './client-ports/plain-fallback.ts'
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
export async function assessEnsemble(found: FoundTarget, options: AssessOptions): Promise<ObservedTarget> {
  const { target } = found
  const { signal, server, polling = false, testLogin = true, readsFiles = !polling } = options
  const started = performance.now()
  const access = { ...(await accessOf(target)), signal }
  const depth = { thorough: true, ownLists: !polling && server === undefined }
  const observed = await observeFound(found, { login: () => storedLogin(target), ...options, access, ...depth })
  if (observed.writeHazard !== undefined) return observed

  const queried = await examineMembers(observed.overview.members, target, access, options)
  const reported = observed.overview.membership
  const hasOnlyInventory = hasInventory(target) && reported === null && !queried.some(isInQuorum)
  const needsStored = hasOnlyInventory && readsFiles && server === undefined && queried.some(isElecting)
  const stored = needsStored ? await readStoredMembership(queried, target, signal) : null

  const rules = stored ?? quorumRules(observed.overview, target)
  const sampled = markUnreachable(withMissingContainers(queried), rules, false)
  const checked = await checkQuorum(sampled, rules, access, options)
  const marked = markUnreachable(checked.members, rules, checked.confirmed)
  // The inventory may still list a server that a reconfig has removed. It is not a fault if that server is down.
  const current = marked.filter((member) => !isFormerMember(member, rules))
  const members = server === undefined ? markCutOff(current, rules) : marked
  const tookMs = performance.now() - started

  if (testLogin && (target.sasl ?? target.admin) !== undefined) {
    const { verifyLogins } = await import('./verify-login.ts')
    await verifyLogins(members, access)
  }

  const direct = overviewOf({ ...observed.overview, membership: reported ?? stored, members, tookMs })
  const votes = votesOf(members, rules, unlistedVoters(direct, rules, stored))
  const overview: Overview = {
    ...direct,
    ...votes,
    hasQuorum: checked.confirmed || votes.quorum.serving >= votes.quorum.needed,
    majorityAssumed: direct.isEnsemble && !areRulesKnown(rules, target),
    votersAssumed: hasOnlyInventory && stored === null,
  }
  return { ...observed, overview, tookMs }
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
function unlistedVoters({ quorum, members }: Overview, rules: Membership | null, stored: Membership | null): number {
  const isDiscovered = rules !== null && stored === null
  return isDiscovered ? 0 : Math.max(0, quorum.voters - votingMembers(members, rules).length)
}

/** A voting view has no groups or weights. */
function areRulesKnown(rules: Membership | null, { source }: Target): boolean {
  return source.kind === 'config' || (rules !== null && rules.from !== 'voting-view')
}

const isElecting = (member: ObservedMember): boolean =>
  ['looking', 'read-only'].includes(stateOf(member)) && !isKeeper(member)

/** Follows up on the first sample: finds addresses that lead to the same server, and failures that TLS explains. */
async function examineMembers(
  members: readonly ObservedMember[],
  target: Target,
  access: ObserveOptions,
  { polling, triesPlainPort }: AssessOptions,
): Promise<readonly ObservedMember[]> {
  const distinct = polling ? members : await identifyDuplicates(await dropAliases(members, access), access)
  const marked = await markTlsProblems(distinct, access)
  if (!triesPlainPort) return marked
  return Promise.all(marked.map((member) => orAtPlainPort(member, target, access)))
}

/** Checks run unattended, so they never prompt for a password. */
export async function storedLogin(target: Target): ReturnType<NonNullable<ObserveOptions['login']>> {
  if (target.auth === null || target.auth.password.kind === 'prompt') return null
  return (await import('./session.ts')).authOf(target, async () => '')
}

/** Falls back on the inventory or zoo.cfg where the servers do not report voters, groups or weights. */
function quorumRules({ membership, members }: Overview, { servers }: Target): Membership | null {
  if (membership !== null && membership.from !== 'voting-view') return membership
  const groups = groupBy(servers, ({ group }) => (group === null ? undefined : String(group)))
  if (groups.size === 0 && (membership !== null || !members.some(({ address }) => address.loopbackOnly))) {
    return membership
  }
  const entries = servers.map(
    ({ id, host, ports, role }) => `server.${id}=${hostPort({ host, port: ports.quorum })}:${ports.election}:${role}`,
  )
  const lines = [
    ...(membership?.text.split('\n') ?? entries),
    ...[...groups].map(([group, all]) => `group.${group}=${all.map(({ id }) => id).join(':')}`),
    ...servers.flatMap(({ id, weight }) => (weight === null ? [] : [`weight.${id}=${weight}`])),
  ]
  return membershipOf(lines, 'file')
}

/** Guessed client ports may all belong to one server. If all report the same role, session ids identify them. */
async function dropAliases(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  if (!['leading', 'following'].some((state) => members.every((member) => stateOf(member) === state))) return members
  return Promise.all(
    members.map(async (member): Promise<ObservedMember> => {
      const { address, answer } = member
      const mayBeAlias = address.guessed && answer?.id === null && !isKeeper(member)
      if (!mayBeAlias) return member

      const id = await trySession(address, options)
      if (typeof id !== 'number' || address.id === null || id === address.id % SESSION_SERVER_IDS) return member
      const message = `${addressKey(address)} answers as server ${id}`
      return { address, answer: null, failures: [{ source: 'client', code: 'server.other', message }] }
    }),
  )
}

/** Two names may refer to one server that does not report its id. A session id then identifies the server. */
async function identifyDuplicates(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const isSameServer = async (a: ObservedMember, b: ObservedMember): Promise<boolean> =>
    a !== b &&
    b.answer !== null &&
    (a.address.clientPort ?? a.address.securePort) === (b.address.clientPort ?? b.address.securePort) &&
    sameHost(a.address.host, b.address.host, options.timeoutMs)
  return Promise.all(
    members.map(async (member): Promise<ObservedMember> => {
      const { address, answer } = member
      if (answer?.id !== null) return member
      const fitsSessionId = address.id !== null && address.id < SESSION_SERVER_IDS
      if (!fitsSessionId || isKeeper(member) || !isInQuorum(member)) return member

      const matches = await Promise.all(members.map((other) => isSameServer(member, other)))
      if (!matches.includes(true)) return member
      const id = await trySession(address, options)
      return typeof id === 'number' ? { ...member, answer: { ...answer, id } } : member
    }),
  )
}

/** Probes the members whose failure may be due to the TLS settings. */
export function markTlsProblems(
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<ObservedMember[]> {
  const allSilent = members.every(({ answer }) => answer === null)
  return Promise.all(
    members.map(async (member): Promise<ObservedMember> => {
      const { address, answer, failures } = member
      const endpoint = clientEndpoint({ address, tls: options.tls })
      const { code = '', stalled = false } = failures.at(-1) ?? {}
      // Some TLS servers wait for more input after a plaintext four-letter command.
      const mayAwaitHandshake = stalled && allSilent && endpoint?.tls === null
      const suspect = ['server.tls', 'server.answer'].includes(code) || mayAwaitHandshake
      if (answer !== null || endpoint === null || !suspect) return member
      const { diagnoseTls } = await import('../net/tls-diagnosis.ts')
      const timeoutMs = options.timeoutMs / 3
      const problem = await diagnoseTls({ host: address.host, ...endpoint }, { ...options, timeoutMs })
      if (problem === null) return member
      return {
        ...member,
        unreachable: 'tls',
        failures: [...failures, { source: '4lw', code: 'server.tls', ...problem }],
      }
    }),
  )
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

/** A member keeps its role for a short time after the quorum is lost, so one response is not enough. */
async function confirmQuorum(
  witness: ObservedMember,
  members: readonly ObservedMember[],
  rules: Membership | null,
  options: ObserveOptions,
): Promise<QuorumCheck> {
  if (sessionTimeoutOf(witness) !== undefined) return { members, confirmed: false }
  const session = await trySession(witness.address, options)
  if (typeof session === 'number') return { members, confirmed: true }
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
  const later = await resample(members, options)
  return { members: later, confirmed: quorumWitness(later, rules) !== undefined }
}
