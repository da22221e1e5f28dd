/* The observed state of a member, independent of its release and of the source of the data. */

import type { Role } from '../../config/verdict/server-line.ts'
import type { ZkopsError } from '../../support/errors.ts'
import type { AdminAccess } from '../admin/admin-server.ts'
import type { SaslMechanism, SessionOptions } from '../client/types.ts'
import type { ConnectFault } from '../connect-failure.ts'
import type { TlsMaterial } from '../exchange.ts'
import type { PlatformState } from '../platform/model.ts'
import type { Routes } from '../transport.ts'
import type { Membership } from './membership.ts'

export type Source = 'admin' | '4lw' | 'client'

/** The addresses at which a member can be queried. A field is null if it is unknown or does not exist. */
export interface MemberAddress {
  readonly id: number | null
  readonly host: string
  readonly clientPort: number | null
  /** The TLS client port. It is queried if there is no plaintext port. */
  readonly securePort: number | null
  /** The client port was copied from another member, so the responding server must not report a different id. */
  readonly guessed?: boolean
  /** The configured addresses are not routed from this host. */
  readonly unroutable?: boolean
  /** `host` is one of several addresses that the user-specified name resolves to. */
  readonly expanded?: boolean
  /** The host of the `server.N` entry. It is set only while `host` is a loopback address that several members share. */
  readonly peerHost?: string | undefined
  /** The member's plaintext client port is bound to the loopback interface of another host. */
  readonly loopbackOnly?: boolean
  /** The quorum port in the member's entry. It identifies an AdminServer if no client port is known. */
  readonly quorumPort?: number | undefined
  /** The port is a guess unless it is configured, so the responding server must identify itself as this member. */
  readonly admin: { readonly host: string; readonly port: number } | null
  readonly role: Role | null
}

/** The default AdminServer port. On a host with several servers, it can belong to any of them. */
export const GUESSED_ADMIN_PORT = 8080

/** An address of a connect string, about which nothing else is known. */
export function seedAddress(host: string, port: number, isSecure: boolean): MemberAddress {
  const ports = { clientPort: isSecure ? null : port, securePort: isSecure ? port : null }
  return { id: null, host, role: null, ...ports, admin: { host, port: GUESSED_ADMIN_PORT } }
}

export const addressKey = ({ host, clientPort, securePort }: MemberAddress): string =>
  `${host}:${clientPort ?? securePort}`

export interface ObserveOptions {
  /** The total timeout for one member, across all its sources. */
  readonly timeoutMs: number
  readonly tls: TlsMaterial | null
  readonly routes: Routes | null
  /** Every session logs in with this mechanism. */
  readonly sasl?: SaslMechanism | null | undefined
  readonly admin?: AdminAccess | null | undefined
  /** The caller supports ClickHouse Keeper. Otherwise such a member is refused before anything else is done. */
  readonly keeper?: boolean | undefined
  /** If false, only the specified members are queried, and no others are discovered. */
  readonly discover?: boolean
  /** Opens a session to find the observers, which the AdminServer's voting view omits. */
  readonly observers?: boolean | undefined
  /** Reads groups and weights where the voting view omits them, and samples again after opening a session. */
  readonly thorough?: boolean | undefined
  /** Opens a session with each member that does not report its static server list in another way. */
  readonly ownLists?: boolean | undefined
  /** Supplies credentials if the server denies anonymous access to /zookeeper/config. */
  readonly login?: (() => Promise<SessionOptions['auth']>) | undefined
  /** The members that an earlier run found, by `addressKey`. */
  readonly knownMembers?: Readonly<Record<string, Pick<MemberAddress, 'id' | 'role'>>> | undefined
  readonly signal?: AbortSignal | undefined
  /** Returns a reason not to open a session with these members. No others are then discovered. */
  readonly writeHazard?: ((members: readonly ObservedMember[]) => Promise<string | undefined>) | undefined
  /** Replaces the function that queries one member. */
  readonly query?: ((address: MemberAddress, options: ObserveOptions) => Promise<ObservedMember>) | undefined
}

/**
 * `looking`: the member responds but does not serve (no leader, still syncing, or starting). `serving`: it serves, but
 * no available query reports its role. `unknown`: it responds but allows no query, or its address is unknown. `down`:
 * there is no valid response.
 * @description looking: responds but does not serve. serving: serves in an unknown role. unknown: allows no query or is
 * unreachable from this host. down: does not respond.
 */
export type MemberState =
  'leading' | 'following' | 'observing' | 'standalone' | 'read-only' | 'looking' | 'serving' | 'unknown' | 'down'

/** Keyed by the mntr names of the newest release, without `zk_`. Other releases and sources are mapped to these. */
export type Metrics = ReadonlyMap<string, number>

/** Those of the named metrics that the response has. */
export function selectMetrics(answer: MemberResponse | null, names: readonly string[]): Record<string, number> {
  if (answer === null) return {}
  const { metrics } = answer
  return Object.fromEntries(names.filter((name) => metrics.has(name)).map((name) => [name, metrics.get(name)!]))
}

/** Data that could not be collected, and the setting that would make it available. */
export interface MissingData {
  readonly what: string
  /** Replaces `what` in a sentence about several members. */
  readonly whatOfSeveral?: string
  readonly why: string
  readonly setting: string
  /** Replaces the default advice, which is to apply `setting`. */
  readonly remedy?: string
}

export type DataName = Pick<MissingData, 'what' | 'whatOfSeveral'>

/** Names data that belongs to a member, both for one member and for several. */
export function ownData(describe: (possessive: string) => string): DataName {
  return { what: describe('its'), whatOfSeveral: describe('their') }
}

export interface MemberResponse {
  readonly via: Source
  /** Absent for Apache ZooKeeper. */
  readonly product?: 'ClickHouse Keeper'
  readonly state: Exclude<MemberState, 'down'>
  /** Whether the member leads with leaderServes=no, so that its client port accepts no sessions. */
  readonly refusesClients?: boolean
  /** The AdminServer supplied this response, and the client port replied too. */
  readonly clientPortAnswered?: boolean
  /** The query of the AdminServer had timed out, or was still open, when the client port supplied this response. */
  readonly isAdminLate?: boolean
  /** The AdminServer refuses direct connections, and was queried through the member's `exec`. */
  readonly isAdminRelayed?: boolean
  /** The error of the `exec` that should have reached such an AdminServer. */
  readonly adminRelayFault?: string
  /** The id that the server itself reports. */
  readonly id: number | null
  readonly version: string | null
  readonly zxid: bigint | null
  /** The Zab phase: election, discovery, synchronization or broadcast. Available from 3.6 on. */
  readonly zabState: string | null
  /** Whether the member votes according to its own configuration. Only the AdminServer reports this. */
  readonly voting: boolean | null
  readonly metrics: Metrics
  /** The running limits and timeouts, by their names in zoo.cfg. */
  readonly settings: ReadonlyMap<string, string>
  readonly membership: Membership | null
  readonly missingData: readonly MissingData[]
  /** The time from the first query to the last response. */
  readonly answerMs: number
  /** Set if the member was queried through its `exec`. `isFallback` means that its host name does not resolve. */
  readonly relay?: { readonly isFallback: boolean; readonly delayMs: number }
}

/** The fields of a response that reports nothing about the server. */
export function nothingReported(): Omit<MemberResponse, 'via' | 'state' | 'missingData' | 'answerMs'> {
  return {
    id: null,
    version: null,
    zxid: null,
    zabState: null,
    voting: null,
    metrics: new Map(),
    settings: new Map(),
    membership: null,
  }
}

export interface SourceFailure {
  readonly source: Source
  /** The error code. */
  readonly code: string
  readonly message: string
  readonly hint?: string
  /** The port accepted the connection and then timed out, which is typical of a frozen process. */
  readonly stalled?: boolean
  /** The host did not respond at all, so a host failure cannot be distinguished from a network failure. */
  readonly unreached?: boolean
  /** The member's `exec` failed, which says nothing about the server. */
  readonly relayFailed?: boolean
  /** The address and the error of the failed `exec`. */
  readonly relay?: { readonly where: string; readonly why: string }
  readonly connectFault?: ConnectFault | undefined
  /** The state of the member's pod or container. Only the last failure has it. */
  readonly platform?: PlatformState
}

/** The result of a SASL login. It is `untested` if the member has granted no session. */
export type LoginTest =
  { readonly outcome: 'accepted' } | { readonly outcome: 'rejected' | 'untested'; readonly error: ZkopsError }

export interface ObservedMember {
  readonly address: MemberAddress
  readonly answer: MemberResponse | null
  readonly failures: readonly SourceFailure[]
  /** Only reports test the login, and only one that the user has specified. */
  readonly login?: LoginTest | undefined
  /** The planned change installs another server in its place. */
  readonly hasSuccessor?: boolean
  /** Why an unresponsive member is not considered down. Only reports infer this; safety checks never use it. */
  readonly unreachable?: 'network' | 'tls' | 'cut-off'
}

/** Why the TLS handshake with a member that gave no answer failed. Its server is running, and may be serving. */
export function tlsFailureOf({ answer, failures }: Pick<ObservedMember, 'answer' | 'failures'>): string | undefined {
  return answer === null ? failures.find(({ code }) => code === 'server.tls')?.message : undefined
}

/** The state that the member reports. Without a response it is `down`, or `unknown` if that is inconclusive. */
export function stateOf(member: ObservedMember): MemberState {
  const state = member.answer?.state
  if (state !== undefined) return state
  return member.unreachable === undefined && hasKnownAddress(member) ? 'down' : 'unknown'
}

/** The error of the member's `exec`, if that is why there is no response. */
export function routeFailureOf({ answer, failures }: ObservedMember): string | undefined {
  const lastFailure = failures.at(-1)
  return answer === null && lastFailure?.relayFailed ? lastFailure.message : undefined
}

/** What Kubernetes or the container engine reports about a member that does not respond. */
export const platformOf = ({ answer, failures }: ObservedMember): PlatformState | undefined =>
  answer === null ? failures.at(-1)?.platform : undefined

export interface ReportedState {
  readonly state: MemberState
  /** @description The member is unknown because its exec failed. */
  readonly unreachable?: 'cut-off'
}

/** The state for a report. Safety checks use `stateOf`, for which a member behind a failed `exec` does not serve. */
export const reportedState = (member: ObservedMember): ReportedState =>
  routeFailureOf(member) === undefined ? { state: stateOf(member) } : { state: 'unknown', unreachable: 'cut-off' }

/** Whether the member reports that it is leading, following or observing. */
export const isInQuorum = ({ answer }: Pick<ObservedMember, 'answer'>): boolean =>
  ['leading', 'following', 'observing'].includes(answer?.state ?? '')

/** Whether a member in this state serves as part of an ensemble, also if its role is unknown. */
export const servesInEnsemble = (state: string | undefined): boolean =>
  ['leading', 'following', 'observing', 'serving'].includes(state ?? '')

/** Whether a server in this state accepts writes. */
export const acceptsWrites = (state: string): boolean => state === 'standalone' || servesInEnsemble(state)

/** Whether the member was queried at its real address. If its client port is unknown, a failure is inconclusive. */
function hasKnownAddress({ address, failures }: ObservedMember): boolean {
  const { clientPort, securePort, guessed = false, unroutable = false } = address
  if (unroutable || (clientPort === null && securePort === null)) return false
  // If another server responded on a guessed port, the guess was wrong.
  return !(guessed && hasWrongServerFailure(failures))
}

/** The failure that shows that a member did not grant a session in time. */
export const sessionTimeoutOf = ({ failures }: ObservedMember): SourceFailure | undefined =>
  failures.find(({ source, code, relayFailed }) => source === 'client' && code === 'server.timeout' && !relayFailed)

const hasWrongServerFailure = (failures: readonly SourceFailure[]): boolean =>
  failures.some(({ source, code }) => source !== 'admin' && code === 'server.other')

/** Whether another server responds at the member's address, or is about to. */
export function isReplaced({ address, answer, failures, hasSuccessor = false }: ObservedMember): boolean {
  const reportedId = answer?.id ?? null
  return answer === null
    ? hasSuccessor || hasWrongServerFailure(failures)
    : reportedId !== null && address.id !== null && reportedId !== address.id
}

/** The configured id, or else the one that the server reports. */
export function idOf({ address, answer }: ObservedMember): number | null {
  return address.id ?? answer?.id ?? null
}

/** True in the broadcast phase. If the release does not report the phase, true while the member is serving. */
export function isSynced({ answer }: ObservedMember): boolean {
  // `== null` covers both a member without a response and a response without a phase.
  return answer?.zabState == null ? isInQuorum({ answer }) : answer.zabState.toLowerCase() === 'broadcast'
}

/** The growth of a counter between two samples. Null if either sample lacks it, or if it was reset. */
export function counterIncrease(before: Metrics, after: Metrics, name: string): number | null {
  const previous = before.get(name)
  const current = after.get(name)
  return previous === undefined || current === undefined || current < previous ? null : current - previous
}
