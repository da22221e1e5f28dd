/* Collects certificate chains, with the ports and files in which they were found. */

import type { X509Certificate } from 'node:crypto'
import type { Release } from '../../../config/release.ts'
import type { Side } from '../../../config/security/certificate.ts'
import { ownHost } from '../../../config/security/peer.ts'
import type { MemberStore } from '../../../config/security/store.ts'
import type { Caller } from '../../../config/security/verifiers.ts'
import type { ProbedPort } from './check.ts'
import type { GivenStore } from './given-files.ts'
import type { MemberFiles, UnreadMember } from './sources.ts'

export interface CertificateCheckInput {
  readonly ports: readonly ProbedPort[]
  readonly members: readonly MemberFiles[]
  readonly unread: readonly UnreadMember[]
  readonly given: readonly GivenStore[]
  /** Undefined if neither the servers nor the inventory name it. */
  readonly release: Release | undefined
  readonly caller: Caller
  readonly now: number
  readonly warnMs: number
  readonly criticalMs: number
  /** The members whose quorum and election ports were not checked. */
  readonly unchecked: readonly number[]
  /** --quorum-tls was passed, but the quorum and election ports of some or all members are unknown. */
  readonly lacksPeerPorts: boolean
}

/** A certificate chain and where it was found. */
export interface FoundChain {
  readonly member: number | null
  /** `election port of server 1`, or a file. */
  readonly where: string
  readonly file: string | null
  readonly kind: ProbedPort['kind']
  /** The sides of a connection on which it is presented. */
  readonly sides: readonly Side[]
  /** The leaf certificate comes first. */
  readonly chain: readonly X509Certificate[]
  /** The chain as it is presented, if that may differ from `chain`. */
  readonly sent?: readonly X509Certificate[]
  /** The host name that is used to reach the member. */
  readonly host: string | null
  readonly voter: boolean
}

export const CALLER = 'client certificate of zkops'

export const isQuorum = ({ kind }: Pick<FoundChain, 'kind'>): boolean => kind === 'quorum' || kind === 'election'

/** Collects the chains from the probed ports, the members' key stores, the file arguments and zkops's own identity. */
export function allChains(input: CertificateCheckInput): readonly FoundChain[] {
  const foundChains = [
    ...portChains(input),
    ...input.members.flatMap(memberChains),
    ...input.given.map(argumentChain),
    callerChain(input.caller),
  ]
  return foundChains.filter(({ chain }) => chain.length > 0)
}

function portChains({ ports, members, caller }: CertificateCheckInput): readonly FoundChain[] {
  const hasClientKeys = members.flatMap(({ stores }) => stores).some(({ name }) => name.endsWith('client.keyStore'))
  // Without a separate client key store, a member also presents its quorum certificate when it connects to a peer.
  const quorumSides: readonly Side[] = hasClientKeys ? ['server'] : ['server', 'client']
  return ports.map(({ member, kind, host, port, served }) => ({
    member,
    where: `${kind} port ${host}:${port}`,
    file: null,
    kind,
    sides: isQuorum({ kind }) ? quorumSides : ['server'],
    chain: served.state === 'tls' ? served.chain : [],
    host: nameToVerify(kind, host, caller),
    voter: true,
  }))
}

function nameToVerify(kind: ProbedPort['kind'], host: string, { servername }: Caller): string | null {
  if (kind === 'admin') return null
  return kind === 'client' ? (servername ?? host) : host
}

function memberChains({ id, config, stores }: MemberFiles): readonly FoundChain[] {
  // A member without an id is looked up as -1, so that it matches no entry.
  const isVoter = config.ensemble.servers.get(BigInt(id ?? -1))?.role === 'participant'
  return chainsInStores(stores, id, ownHost(config), isVoter)
}

const WITHOUT_MEMBER = { member: null, kind: 'client', host: null, voter: false } as const

/** A file that no configuration names is presented on no side. */
function argumentChain({ file, outcome }: GivenStore): FoundChain {
  const chain = outcome.state === 'opened' ? outcome.certificates : []
  return { ...WITHOUT_MEMBER, where: file, file, sides: [], chain }
}

function callerChain({ chain }: Caller): FoundChain {
  return { ...WITHOUT_MEMBER, where: CALLER, file: null, sides: ['client'], chain }
}

/** Returns the chain of each key store that could be opened. */
export function chainsInStores(
  stores: readonly MemberStore[],
  member: number | null,
  host: string | null,
  voter: boolean,
): readonly FoundChain[] {
  return stores.flatMap(({ prefix, role, sides, location, outcome, certificates, isAdminOnly }) => {
    if (role !== 'keyStore' || outcome.state !== 'opened') return []
    const quorumKind = isAdminOnly ? 'admin' : 'quorum'
    const kind = prefix === 'ssl.' ? 'client' : quorumKind
    const file = location.value
    const { own: chain, sent } = outcome
    // `certificates` is null if it is unknown what the store presents, so the chain is then assigned to no side.
    return { member, where: file, file, kind, sides: certificates ? sides : [], chain, sent, host, voter }
  })
}

/** Groups the occurrences by member and certificate. */
export function byCertificate(
  foundChains: readonly FoundChain[],
): readonly { readonly certificate: X509Certificate; readonly at: FoundChain[] }[] {
  const occurrences = foundChains.flatMap((foundChain) =>
    foundChain.chain.map((certificate) => ({ certificate, foundChain })),
  )
  const groups = Map.groupBy(
    occurrences,
    ({ certificate, foundChain }) => `${foundChain.member} ${certificate.fingerprint256}`,
  )
  return [...groups.values()].map((group) => ({
    certificate: group[0]!.certificate,
    at: group.map(({ foundChain }) => foundChain),
  }))
}
