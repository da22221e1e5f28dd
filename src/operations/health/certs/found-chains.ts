/* Certificates with the ports and files in which they were found, and a helper for their findings. */

import type { X509Certificate } from 'node:crypto'
import type { Finding } from '../../../support/finding.ts'
import { groupBy } from '../../../support/group.ts'
import type { OwnStore, ProbedPort } from './check.ts'
import { type CERTS_FINDINGS, certsFinding } from './findings.ts'

export interface CertificateCheckInput {
  readonly ports: readonly ProbedPort[]
  readonly stores: readonly OwnStore[]
  readonly now: number
  readonly warnMs: number
  readonly criticalMs: number
  /** The user's CA certificates. Null if none were specified. */
  readonly trusted: readonly X509Certificate[] | null
  /** The name that the user expects instead of the host. */
  readonly servername: string | null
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
  /** The leaf certificate comes first. */
  readonly chain: readonly X509Certificate[]
  /** The host name that is used to reach the member. */
  readonly host: string | null
  readonly voter: boolean
}

type Report = Pick<Finding, 'severity' | 'message'> & {
  readonly code: keyof typeof CERTS_FINDINGS
  readonly member: number | null
  readonly file?: string | null
  readonly evidence?: Finding['evidence']
}

export function finding({ code, severity, message, member, file, evidence }: Report): Finding {
  return certsFinding(code, severity, message, { file: file ?? undefined, member: member?.toString(), evidence })
}

export function chainAtPort({ member, kind, host, port, served }: ProbedPort): readonly FoundChain[] {
  if (served.state !== 'tls') return []
  const where = `${kind} port ${host}:${port}`
  return [{ member, where, file: null, kind, chain: served.chain, host, voter: true }]
}

export function chainInStore(store: OwnStore): readonly FoundChain[] {
  const { member, prefix, role, location, outcome, host, voter } = store
  if (role !== 'keyStore' || outcome.state !== 'opened' || outcome.own.length === 0) return []
  const kind = prefix === 'ssl.' ? 'client' : 'quorum'
  return [{ member, where: location.value, file: location.value, kind, chain: outcome.own, host, voter }]
}

/** Groups the occurrences by member and certificate. */
export function byCertificate(
  foundChains: readonly FoundChain[],
): readonly { readonly certificate: X509Certificate; readonly at: FoundChain[] }[] {
  const occurrences = foundChains.flatMap((found) => found.chain.map((certificate) => ({ certificate, found })))
  const groups = groupBy(occurrences, ({ certificate, found }) => `${found.member} ${certificate.fingerprint256}`)
  return [...groups.values()].map((group) => ({
    certificate: group[0]!.certificate,
    at: group.map(({ found }) => found),
  }))
}
