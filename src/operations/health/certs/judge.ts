/* Finds certificate problems: per certificate, per member, and between members. */

import type { X509Certificate } from 'node:crypto'
import { dateProblem, expiryOf, oneLine, startOf } from '../../../config/security/certificate.ts'
import { DAY_MS, HOUR_MS } from '../../../support/duration.ts'
import { bySeverity, type Finding } from '../../../support/finding.ts'
import { plural } from '../../../support/plural.ts'
import { certsFinding } from './findings.ts'
import {
  allChains,
  byCertificate,
  CALLER,
  type CertificateCheckInput,
  type FoundChain,
  finding,
} from './found-chains.ts'
import { givenFindings } from './judge-given.ts'
import { badStores, rejections, sameDayExpiries, staleCertificates } from './judge-members.ts'

export function judgeCertificates(input: CertificateCheckInput): readonly Finding[] {
  const foundChains = allChains(input)
  const faults = [
    ...renewalFindings(input, foundChains),
    ...expiredAuthorities(input),
    ...rejections(input, foundChains),
    ...badStores(input),
    ...givenFindings(input),
  ]
  // A member that serves an outdated certificate needs a restart, which loads its stores. Only faults in files speak
  // against that restart; a fault in the served certificate is repaired by it.
  const fileFaults = faults.filter(({ file }) => file !== undefined)
  const portFindings = [...staleCertificates(input, fileFaults), ...failedPorts(input), ...refusedHandshakes(input)]
  return [...faults, ...portFindings, ...uncheckedPorts(input)].sort(bySeverity)
}

type Thresholds = Pick<CertificateCheckInput, 'now' | 'warnMs' | 'criticalMs'>

/** The reasons to replace a certificate that do not depend on who verifies it. */
export function renewalFindings(thresholds: Thresholds, chains: readonly FoundChain[]): readonly Finding[] {
  return [...expiries(thresholds, chains), ...weakKeys(chains), ...sameDayExpiries(thresholds.now, chains)]
}

/** A finding about a file already names that file. */
const locationText = (where: string, file: string | null): string => (file === null ? ` (${where})` : '')

function* expiries(thresholds: Thresholds, foundChains: readonly FoundChain[]): Generator<Finding> {
  for (const { certificate, at: occurrences } of byCertificate(foundChains)) {
    const issue = validityIssue(certificate, thresholds)
    if (issue === undefined) continue
    const locations = [...new Set(occurrences.map(({ where }) => where))]
    const { member, file } = occurrences[0]!
    const isOnlyInFile = file !== null && locations.length === 1
    const evidence = { ...issue.evidence, places: locations }
    yield finding({
      ...issue,
      message: isOnlyInFile ? issue.message : `${issue.message} (${locations.join(', ')})`,
      member,
      file,
      evidence,
      remedy: locations[0] === CALLER ? 'Renew the certificate: monitoring and rolls depend on it' : undefined,
    })
  }
}

function* expiredAuthorities({ members, now }: CertificateCheckInput): Generator<Finding> {
  const memberStores = members.flatMap(({ id, stores }) => stores.map((store) => ({ ...store, member: id })))
  for (const { member, role, location, outcome } of memberStores) {
    if (role !== 'trustStore' || outcome.state !== 'opened') continue
    for (const certificate of outcome.trusted) {
      // Thresholds of zero report only the certificates that are invalid now.
      const issue = validityIssue(certificate, { now, warnMs: 0, criticalMs: 0 })
      if (issue === undefined) continue
      const message = `${issue.message}, but Java does not check the dates of certificates in a trust store`
      yield finding({ ...issue, severity: 'info', message, member, file: location.value })
    }
  }
}

function validityIssue(certificate: X509Certificate, { now, warnMs, criticalMs }: Thresholds) {
  const from = startOf(certificate)
  const to = expiryOf(certificate)
  const subject = oneLine(certificate.subject)
  const evidence = { subject, validFrom: new Date(from).toISOString(), validTo: new Date(to).toISOString() }
  const remainingMs = to - now
  const problem = dateProblem(certificate, now)
  if (problem !== undefined) {
    const message = `the certificate of ${subject} ${problem}`
    return { code: 'certs.expired', severity: 'error', message, evidence } as const
  }
  if (remainingMs >= warnMs) return undefined
  const severity = remainingMs < criticalMs ? 'error' : 'warning'
  const message = `the certificate of ${subject} expires in ${daysText(remainingMs)}, on ${evidence.validTo}`
  return { code: 'certs.expires', severity, message, evidence } as const
}

function daysText(ms: number): string {
  const days = Math.floor(ms / DAY_MS)
  return days > 0 ? plural(days, 'day') : `${Math.max(1, Math.floor(ms / HOUR_MS))} h`
}

const MIN_KEY_BITS: Readonly<Record<string, number>> = { rsa: 2048, dsa: 2048 }

function* weakKeys(foundChains: readonly FoundChain[]): Generator<Finding> {
  for (const { certificate, at: occurrences } of byCertificate(foundChains)) {
    const { asymmetricKeyType: kind = '', asymmetricKeyDetails } = certificate.publicKey
    const bits = asymmetricKeyDetails?.modulusLength
    if (bits === undefined || bits >= (MIN_KEY_BITS[kind] ?? 0)) continue
    const { member, file, where } = occurrences[0]!
    const message = `the key of ${oneLine(certificate.subject)} has only ${bits} bits${locationText(where, file)}`
    yield finding({ code: 'certs.weak', severity: 'warning', message, member, file, evidence: { kind, bits } })
  }
}

function* failedPorts({ ports }: CertificateCheckInput): Generator<Finding> {
  for (const { member, kind, host, port, served } of ports) {
    // Only the leader listens on its quorum port.
    if (served.state === 'tls' || (kind === 'quorum' && served.state === 'closed')) continue
    const isPlaintext = served.state === 'plain'
    const description = isPlaintext ? 'does not use TLS' : 'is not reachable'
    yield finding({
      code: isPlaintext ? 'certs.plain' : 'certs.unreachable',
      severity: 'warning',
      message: `the ${kind} port ${host}:${port} ${description}: ${served.why}`,
      member,
      remedy: isPlaintext && kind === 'client' ? PLAIN_CLIENT_PORT : undefined,
    })
  }
}

const PLAIN_CLIENT_PORT =
  'Check that this is the secureClientPort. A server that cannot load its stores also closes every connection: search its log for "Failed to initialize a channel"'

/** The other ports expect the certificate of a member, so they may refuse that of a client. */
function* refusedHandshakes({ ports, caller }: CertificateCheckInput): Generator<Finding> {
  if (caller.chain.length === 0) return
  const subject = oneLine(caller.chain[0]!.subject)
  const issuer = oneLine(caller.chain.at(-1)!.issuer)
  for (const { member, kind, host, port, served } of ports) {
    if (kind !== 'client' || served.state !== 'tls' || !served.refusedUs) continue
    yield finding({
      code: 'certs.rejected',
      severity: 'error',
      message: `the client port ${host}:${port} rejects the client certificate of ${subject}`,
      member,
      evidence: { subject, issuer },
      remedy: `If ${issuer} is an intermediate CA, append its certificate to the client certificate. Otherwise check the certificate's dates and usage, and ssl.trustStore of the server`,
    })
  }
}

function* uncheckedPorts({ unchecked: ids, ports, members, given }: CertificateCheckInput): Generator<Finding> {
  if (ports.length === 0 && given.length === 0 && members.every(({ stores }) => stores.length === 0)) {
    yield certsFinding('certs.none', 'info', 'no port or store is known to use TLS')
  }
  if (ids.length === 0) return
  const message = `the quorum and election ports of server ${ids.join(', ')} were not checked: they are not known to use TLS`
  yield finding({ code: 'certs.not-asked', severity: 'info', message, member: null, evidence: { members: ids } })
}
