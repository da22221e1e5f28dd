/*
 * Collects the state that a membership change is planned on:
 *
 * 1. All members are queried. One session then syncs and reads the configuration, its version and ACL, the session's
 *    identities, and the lock.
 * 2. Joiners are queried separately, because one from another ensemble may have a higher configuration version.
 */

import { type LockHolder, lockHolder } from '../../../change/ensemble/lock-znode.ts'
import type { ServerLine } from '../../../config/ensemble.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { memberAddressesOf, targetName } from '../../../ensemble/observe-target.ts'
import { isCutOff, noAnswerError, noQuorumHint } from '../../../ensemble/outage.ts'
import { type Overview, overviewOf } from '../../../ensemble/overview.ts'
import { CONFIG } from '../../../net/client/config.ts'
import type { Acl, Identity, Session } from '../../../net/client/session.ts'
import { type ObservedEnsemble, observeEnsemble } from '../../../net/observe/ensemble.ts'
import { observeMember } from '../../../net/observe/member.ts'
import { membershipOf } from '../../../net/observe/membership.ts'
import { idOf, type ObservedMember, type ObserveOptions, stateOf } from '../../../net/observe/model.ts'
import { type ParsedMembership, parseMembership } from '../../../quorum/membership.ts'
import { ignoreCodes, isCode, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { inconclusive, probeReconfigEnabled, probeWriteAccess, type Sessions } from '../sessions.ts'
import { addressFromEntry } from './locate.ts'
import { configOf, type MemberConfig } from './member-configs.ts'

export interface CommittedConfig {
  readonly version: bigint
  readonly membership: ParsedMembership
  /** The membership as canonical text, which is equal for equal memberships. */
  readonly text: string
}

export interface Access {
  /** Null if there is no dynamic configuration. */
  readonly committed: CommittedConfig | null
  /** The ACL of /zookeeper/config, or null if it may not be read. */
  readonly acl: readonly Acl[] | null
  /** Null before 3.7, where servers do not report them. */
  readonly identities: readonly Identity[] | null
  readonly lock: LockHolder | 'unknown' | null
  /** Whether the session may write /zookeeper/config. Absent if not probed, and null if inconclusive. */
  readonly writable?: boolean | null
  /** Whether reconfig is enabled. Absent if not probed, and null if inconclusive. */
  readonly enabled?: boolean | null
}

export interface EnsembleObservation {
  readonly name: string
  readonly target: Target
  readonly sessions: Sessions
  readonly overview: Overview
  readonly access: Access
  /** Each member's own configuration. */
  readonly configs: readonly MemberConfig[]
  readonly findings: readonly Finding[]
}

export interface JoinerObservation {
  readonly id: number
  readonly line: ServerLine
  readonly member: ObservedMember
  /** The plan installs and starts it, and waits until it is in sync. */
  readonly isPending?: boolean
}

/** Throws `server.*` if no session can be opened. */
export async function observeReconfig(
  { target, findings }: FoundTarget,
  sessions: Sessions,
  signal: AbortSignal,
): Promise<EnsembleObservation> {
  const options = { ...sessions.access, signal }
  const observed = await observeEnsemble(memberAddressesOf(target), options)
  const access = await sessions
    .restrictedTo(observed.members)
    .with(readAccess)
    .catch((error) => {
      throw withOutage(error, observed, target)
    })
  const members = await membersOf(observed.members, access.committed, target, options)
  const overview = overviewOf({ ...observed, members })
  const configs = await Promise.all(members.map((member) => configOf(member, sessions.access, signal)))
  const memberSessions = sessions.restrictedTo(members)
  const identities = await identitiesOf(memberSessions, members)
  const { committed } = access
  const needsProbes = committed !== null && !identities?.some(isSuper)
  const probeResults = needsProbes ? await probeAccess(memberSessions, members, committed) : {}
  const fullAccess = { ...access, identities, ...probeResults }
  return { name: targetName(target), target, sessions: memberSessions, overview, access: fullAccess, configs, findings }
}

/** Extends a session error with the cause of the outage, as inferred from the members' responses. */
function withOutage(error: unknown, observed: ObservedEnsemble, target: Target): unknown {
  if (!isCode(error, 'server.refused', 'server.timeout', 'server.connection-loss')) return error
  if (isCutOff(observed)) {
    const { message, hint } = noAnswerError(targetName(target), observed)
    return new ZkopsError(error.code, message, { hint, cause: error })
  }
  const states = new Set(observed.members.map(stateOf))
  // Some members are down, and all others are waiting in an election.
  const lacksQuorum = states.size === 2 && states.has('looking') && states.has('down')
  if (!lacksQuorum) return error
  return new ZkopsError(error.code, `no quorum was found: ${error.message}`, {
    hint: noQuorumHint(observed),
    cause: error,
  })
}

/** Queries the members that a change was planned on. */
export function observeAgain(seen: EnsembleObservation, signal: AbortSignal): Promise<ObservedEnsemble> {
  const memberAddresses = seen.overview.members.map(({ address }) => address)
  return observeEnsemble(memberAddresses, { ...seen.sessions.access, discover: false, signal })
}

/**
 * Tests whether the login may write /zookeeper/config. Each member has its own superuser setting, and one that grants
 * access is enough. Only if none does is reconfigEnabled tested too.
 */
async function probeAccess(
  sessions: Sessions,
  members: readonly ObservedMember[],
  { version }: CommittedConfig,
): Promise<Pick<Access, 'writable' | 'enabled'>> {
  const writable = await sessions.with(probeWriteAccess)
  if (writable !== false) return { writable }
  const others = sessions.hasLogin ? members.filter(({ answer }) => answer !== null) : []
  const results = await Promise.all(others.map((member) => sessions.at(member, probeWriteAccess).catch(inconclusive)))
  if (results.includes(true)) return { writable: true }
  return { writable, enabled: await sessions.with((session) => probeReconfigEnabled(session, version)) }
}

/** Returns exactly the members of the committed configuration. */
async function membersOf(
  observed: readonly ObservedMember[],
  committed: CommittedConfig | null,
  target: Target,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  if (committed === null) return observed
  const { lines } = committed.membership
  const observedMembers = observed.filter((member) => lines.has(idOf(member) ?? -1))
  const missingLines = [...lines].filter(([id]) => !observedMembers.some((member) => idOf(member) === id))
  const discoveredMembers = await Promise.all(
    missingLines.map(([id, line]) => observeMember(addressFromEntry(id, line, target), options)),
  )
  return [...observedMembers, ...discoveredMembers].sort((a, b) => idOf(a)! - idOf(b)!)
}

async function readAccess(session: Session): Promise<Access> {
  const committed = await readCommittedConfig(session)
  const aclReply =
    committed === null ? undefined : await session.acl(CONFIG).catch(ignoreCodes('server.no-auth', 'server.no-node'))
  return { committed, acl: aclReply?.acl ?? null, identities: null, lock: await lockHolder(session) }
}

/** Syncs first, to see all earlier commits. Null if none is stored: 3.4, standalone, or reconfigEnabled=false. */
export async function readCommittedConfig(session: Session): Promise<CommittedConfig | null> {
  await session.sync('/')
  const config = await session.config().catch(ignoreCodes('server.no-node', 'server.answer'))
  if (config === undefined) return null
  const text = membershipOf(config.text.split('\n'), 'config-znode')?.text
  if (text === undefined) return null
  return { version: config.version, membership: parseMembership(text.split('\n')), text }
}

const RELEASES_WITHOUT_WHO_AM_I = /^3\.[456]\./

/** Each member has its own superuser, so prefer a member on which the login is the superuser. Null before 3.7. */
async function identitiesOf(sessions: Sessions, members: readonly ObservedMember[]): Promise<Access['identities']> {
  const answering = members.filter(({ answer }) => answer !== null)
  const versions = answering.flatMap(({ answer }) => answer!.version ?? [])
  if (versions.length === 0 || versions.some((version) => RELEASES_WITHOUT_WHO_AM_I.test(version))) return null
  const whoAmI = (session: Session) => session.whoAmI()
  const first = await sessions.with(whoAmI)
  if (!sessions.hasLogin || first.some(isSuper)) return first
  const others = await Promise.allSettled(answering.map((member) => sessions.at(member, whoAmI)))
  const reported = others.filter((result) => result.status === 'fulfilled').map(({ value }) => value)
  return reported.find((identities) => identities.some(isSuper)) ?? first
}

export const isSuper = ({ scheme }: Identity): boolean => scheme === 'super'
