/* Certificates with the ports and files in which they were found, and a helper for their findings. */

import type { X509Certificate } from 'node:crypto'
import type { Release } from '../../../config/release.ts'
import type { Side } from '../../../config/security/certificate.ts'
import { ownHost } from '../../../config/security/peer.ts'
import type { MemberStore } from '../../../config/security/store.ts'
import type { Problem } from '../../../config/security/verdict.ts'
import type { Caller } from '../../../config/security/verifiers.ts'
import type { Finding } from '../../../support/finding.ts'
import { groupBy } from '../../../support/group.ts'
import type { ProbedPort } from './check.ts'
import { type CERTS_FINDINGS, certsFinding } from './findings.ts'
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
  /** The flags that select the ensemble. */
  readonly flags: string | undefined
  readonly now: number
  readonly warnMs: number
  readonly criticalMs: number
  /** The members whose quorum and election ports were not checked. */
  readonly unchecked: readonly number[]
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

type Report = Pick<Finding, 'severity' | 'message'> & {
  readonly code: keyof typeof CERTS_FINDINGS
  readonly member: number | null
  readonly file?: string | null | undefined
  readonly evidence?: Finding['evidence']
  readonly remedy?: string | undefined
}

export function finding({ code, severity, message, member, file, evidence, remedy }: Report): Finding {
  const details = { file: file ?? undefined, member: member?.toString(), evidence }
  return certsFinding(code, severity, message, remedy ? { ...details, remedy: `${remedy}.` } : details)
}

/**
 * Converts a problem of `judgeChain` to a finding. A certain failure is an error. An unknown answer has a remedy only
 * if a failure is likely, and is then a warning. Otherwise the chain counts as not checked.
 */
export function chainFinding(
  { answer, remedy }: Problem,
  message: string,
  place: Pick<Report, 'member' | 'file' | 'evidence'>,
): Finding {
  const report = { ...place, message, remedy }
  if (answer === 'no') return finding({ ...report, code: 'certs.untrusted', severity: 'error' })
  if (remedy !== undefined) return finding({ ...report, code: 'certs.untrusted', severity: 'warning' })
  return finding({ ...report, code: 'certs.not-checked', severity: 'info' })
}

export const CALLER = 'client certificate of zkops'

export const isQuorum = ({ kind }: Pick<FoundChain, 'kind'>): boolean => kind === 'quorum' || kind === 'election'

/** Collects the chains from the probed ports, the members' key stores, the file arguments and zkops's own identity. */
export function allChains({
  ports,
  members,
  given: givenStores,
  caller,
}: CertificateCheckInput): readonly FoundChain[] {
  const hasClientKeys = members.some(({ stores }) => stores.some(({ name }) => name.endsWith('client.keyStore')))
  const portChains = ports.map(({ member, kind, host, port, served }): FoundChain => {
    // Without a separate client key store, a member also presents its quorum certificate when it connects to a peer.
    const sides: Side[] = isQuorum({ kind }) && !hasClientKeys ? ['server', 'client'] : ['server']
    const chain = served.state === 'tls' ? served.chain : []
    const dialedName = kind === 'client' ? (caller.servername ?? host) : host
    const nameToVerify = kind === 'admin' ? null : dialedName
    return {
      member,
      where: `${kind} port ${host}:${port}`,
      file: null,
      kind,
      sides,
      chain,
      host: nameToVerify,
      voter: true,
    }
  })
  const storeChains = members.flatMap(({ id, config, stores }) => {
    // A member without an id is looked up as -1, so that it matches no entry.
    const isVoter = config.ensemble.servers.get(BigInt(id ?? -1))?.role === 'participant'
    return chainsInStores(stores, id, ownHost(config), isVoter)
  })

  const withoutMember = { member: null, kind: 'client', host: null, voter: false } as const
  // A file that no configuration names is presented on no side.
  const argumentChains = givenStores.map(({ file, outcome }): FoundChain => {
    const chain = outcome.state === 'opened' ? outcome.certificates : []
    return { ...withoutMember, where: file, file, sides: [], chain }
  })
  const callerChain: FoundChain = {
    ...withoutMember,
    where: CALLER,
    file: null,
    sides: ['client'],
    chain: caller.chain,
  }
  return [...portChains, ...storeChains, ...argumentChains, callerChain].filter(({ chain }) => chain.length > 0)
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
  const groups = groupBy(
    occurrences,
    ({ certificate, foundChain }) => `${foundChain.member} ${certificate.fingerprint256}`,
  )
  return [...groups.values()].map((group) => ({
    certificate: group[0]!.certificate,
    at: group.map(({ foundChain }) => foundChain),
  }))
}
