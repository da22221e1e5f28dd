/*
 * Collects the state that a membership change is planned on:
 *
 * 1. All members are queried. One session then syncs and reads the configuration, its version and ACL, the session's
 *    identities, and the lock.
 * 2. Joiners are queried separately, because one from another ensemble may have a higher configuration version.
 * 3. The journals on this machine supply the ids that earlier changes removed.
 */

import { journalsOf } from '../../change/ensemble/find.ts'
import { filterByKind, progressOf } from '../../change/ensemble/journal.ts'
import { type LockHolder, lockHolder } from '../../change/ensemble/lock-znode.ts'
import { canonicalServer, type ServerLine } from '../../config/ensemble.ts'
import { type EnsembleName, ensembleName } from '../../ensemble/identity.ts'
import type { FoundTarget, Target } from '../../ensemble/inventory/target.ts'
import { memberAddressesOf, targetName } from '../../ensemble/observe-target.ts'
import { isCutOff, noAnswerError, noQuorumHint } from '../../ensemble/outage.ts'
import { type Overview, overviewOf } from '../../ensemble/overview.ts'
import { CONFIG } from '../../net/client/config.ts'
import type { Acl, Identity, Session } from '../../net/client/session.ts'
import { type ObservedEnsemble, observeEnsemble } from '../../net/observe/ensemble.ts'
import { observeMember } from '../../net/observe/member.ts'
import { membershipOf } from '../../net/observe/membership.ts'
import {
  idOf,
  isSynced,
  type MemberState,
  type ObservedMember,
  type ObserveOptions,
  stateOf,
} from '../../net/observe/model.ts'
import { type ParsedMembership, parseMembership } from '../../quorum/membership.ts'
import { ignoreCodes, isCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { type CurrentState, linesOf, type MemberObservation } from './current-state.ts'
import { addressFromEntry } from './locate.ts'
import { configOf, type MemberConfig } from './member-configs.ts'
import { type ReconfigJournal, requestNumbers } from './plan.ts'
import { inconclusive, probeReconfigEnabled, probeWriteAccess, type Sessions } from './sessions.ts'
import { isMoved } from './wanted.ts'

/** The committed configuration. */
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
  /** The results of the probes. They are absent if not needed, and null if inconclusive. */
  readonly writable?: boolean | null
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
  const known = sessions.restrictedTo(members)
  const identities = await identitiesOf(known, members)
  const { committed } = access
  const probed = committed === null || identities?.some(isSuper) ? {} : await probe(known, members, committed)
  const fullAccess = { ...access, identities, ...probed }
  return { name: targetName(target), target, sessions: known, overview, access: fullAccess, configs, findings }
}

/** Extends a session error with the cause of the outage, as inferred from the members' responses. */
function withOutage(error: unknown, observed: ObservedEnsemble, target: Target): unknown {
  if (!isCode(error, 'server.refused', 'server.timeout', 'server.connection-loss')) return error
  if (isCutOff(observed)) {
    const { message, hint } = noAnswerError(targetName(target), observed, target.flags)
    return new ZkopsError(error.code, message, { hint, cause: error })
  }
  const states = new Set(observed.members.map(stateOf))
  if (states.size !== 2 || !states.has('looking') || !states.has('down')) return error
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

/** Each member has its own superuser setting, and one that grants access is enough. */
async function probe(
  sessions: Sessions,
  members: readonly ObservedMember[],
  { version }: CommittedConfig,
): Promise<Pick<Access, 'writable' | 'enabled'>> {
  const writable = await sessions.with(probeWriteAccess)
  if (writable !== false) return { writable }
  const others = !sessions.hasLogin ? [] : members.filter(({ answer }) => answer !== null)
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
  const known = observed.filter((member) => lines.has(idOf(member) ?? -1))
  const missing = [...lines].filter(([id]) => !known.some((member) => idOf(member) === id))
  const found = await Promise.all(
    missing.map(([id, line]) => observeMember(addressFromEntry(id, line, target), options)),
  )
  return [...known, ...found].sort((a, b) => idOf(a)! - idOf(b)!)
}

async function readAccess(session: Session): Promise<Access> {
  const committed = await readCommittedConfig(session)
  const read = committed && (await session.acl(CONFIG).catch(ignoreCodes('server.no-auth', 'server.no-node')))
  return { committed, acl: read?.acl ?? null, identities: null, lock: await lockHolder(session) }
}

/** Syncs first, to see all earlier commits. Null if none is stored: 3.4, standalone, or reconfigEnabled=false. */
export async function readCommittedConfig(session: Session): Promise<CommittedConfig | null> {
  await session.sync('/')
  const config = await session.config().catch(ignoreCodes('server.no-node', 'server.answer'))
  const text = config && membershipOf(config.text.split('\n'), 'config-znode')?.text
  if (config === undefined || text === undefined) return null
  return { version: config.version, membership: parseMembership(text.split('\n')), text }
}

/** Each member has its own superuser, so prefer a member on which the login is the superuser. Null before 3.7. */
async function identitiesOf(sessions: Sessions, members: readonly ObservedMember[]): Promise<Access['identities']> {
  const answering = members.filter(({ answer }) => answer !== null)
  const versions = answering.flatMap(({ answer }) => answer!.version ?? [])
  if (versions.length === 0 || versions.some((version) => /^3\.[456]\./.test(version))) return null
  const whoAmI = (session: Session) => session.whoAmI()
  const first = await sessions.with(whoAmI)
  if (!sessions.hasLogin || first.some(isSuper)) return first
  const others = await Promise.allSettled(answering.map((member) => sessions.at(member, whoAmI)))
  const reported = others.filter((result) => result.status === 'fulfilled').map(({ value }) => value)
  return reported.find((identities) => identities.some(isSuper)) ?? first
}

export const isSuper = ({ scheme }: Identity): boolean => scheme === 'super'

/** The lag allowed for a joiner, which is queried slightly later than the leader. */
const MAX_JOINER_LAG_TXNS = 1000n

/** Builds the planner's input. */
export async function currentStateOf(
  { name, target, overview, sessions }: EnsembleObservation,
  committed: CommittedConfig,
  joiners: readonly JoinerObservation[],
): Promise<CurrentState> {
  const { version, membership, text } = committed
  const leader = overview.leader?.answer?.zxid ?? null
  const members = overview.members.map((member) => [idOf(member)!, toMemberObservation(member)] as const)
  const joining = joiners.map(({ id, member, isPending }): [number, MemberObservation] => {
    if (isPending) return [id, { runs: true, synced: true, connectedAs: 'follower' }]
    const seen = toMemberObservation(member)
    const zxid = member.answer?.zxid ?? null
    const behind = leader !== null && zxid !== null && leader - zxid > MAX_JOINER_LAG_TXNS
    const hasSameConfig = member.answer?.membership?.text === text || member.answer?.membership == null
    return [id, { ...seen, synced: seen.synced && hasSameConfig && !behind }]
  })
  return {
    ensemble: name,
    version,
    membership,
    seen: new Map([...members, ...joining]),
    ...(await historyOf(ensembleName(target, sessions.addresses), joiners)),
    tlsOnly:
      sessions.access.tls !== null &&
      [...membership.lines.values()].every((line) => !line.client && !line.secureClient),
    flags: target.flags,
  }
}

const CONNECTED_AS: Readonly<Partial<Record<MemberState, MemberObservation['connectedAs']>>> = {
  leading: 'leader',
  following: 'follower',
  serving: 'follower',
  observing: 'observer',
}

function toMemberObservation(member: ObservedMember): MemberObservation {
  const state = stateOf(member)
  const connectedAs = CONNECTED_AS[state] ?? null
  return {
    runs: state !== 'down',
    synced: connectedAs !== null && (isSynced(member) || state === 'serving'),
    connectedAs,
  }
}

/** Finds the joiners that are former members, according to the journals on this machine. */
async function historyOf(
  ensemble: EnsembleName,
  joiners: readonly JoinerObservation[],
): Promise<Pick<CurrentState, 'retired' | 'returning'>> {
  if (joiners.length === 0) return { retired: new Set() }
  const journals = filterByKind<ReconfigJournal>('reconfig', await journalsOf(ensemble))
  const pastEntries = journals.flatMap((journal) => {
    const { done } = progressOf(journal)
    const [initial = [], ...later] = journal.plan.base.memberships
    const requests = requestNumbers(journal)
    return [...initial, ...later.filter((_, i) => done.has(requests[i]!)).flat()]
  })
  const retired = new Set<number>()
  const returning = new Set<number>()
  for (const { id, line } of joiners) {
    const former = pastEntries.flatMap((entry) =>
      entry.startsWith(`server.${id}=`) ? [...linesOf([entry]).values()] : [],
    )
    if (former.some((old) => peersOf(old) !== peersOf(line))) retired.add(id)
    if (former.length > 0 && !isMoved(former.at(-1), line)) returning.add(id)
  }
  return { retired, returning }
}

const peersOf = (line: ServerLine): string => canonicalServer({ ...line, role: 'participant', client: null })
