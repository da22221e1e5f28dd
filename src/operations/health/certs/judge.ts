/* Finds certificate problems: per certificate, per member, and between members. */
import type { X509Certificate } from 'node:crypto'
import { matchesHost } from '../../../config/files/member-store.ts'
import {
  DAY_MS,
  dateProblem,
  expiryOf,
  isValidForRole,
  namesOf,
  oneLine,
  startOf,
} from '../../../ensemble/certificate.ts'
import { bySeverity, type Finding } from '../../../support/finding.ts'
import { certsFinding } from './findings.ts'
import {
  byCertificate,
  type CertificateCheckInput,
  chainAtPort,
  chainInStore,
  type FoundChain,
  finding,
} from './found-chains.ts'
import { badStores, sameDayExpiries, staleCertificates, trustFindings } from './judge-members.ts'

export function judgeCertificates(one: CertificateCheckInput): readonly Finding[] {
  const foundChains = [...one.ports.flatMap(chainAtPort), ...one.stores.flatMap(chainInStore)]
  const findings = [
    ...expiries(one, foundChains),
    ...names(one, foundChains),
    ...usages(foundChains),
    ...weakKeys(foundChains),
    ...trustFindings(one, foundChains),
    ...staleCertificates(one),
    ...badStores(one),
    ...failedPorts(one),
    ...sameDayExpiries(one, foundChains),
    ...uncheckedPorts(one, foundChains),
  ]
  return findings.sort(bySeverity)
}

/** A finding about a file already names that file. */
const locationText = (where: string, file: string | null): string => (file === null ? ` (${where})` : '')

function* expiries(
  { stores, now, warnMs, criticalMs }: CertificateCheckInput,
  foundChains: readonly FoundChain[],
): Generator<Finding> {
  for (const { certificate, at } of byCertificate(foundChains)) {
    const issue = validity(certificate, now, warnMs, criticalMs)
    if (issue === undefined) continue
    const locations = [...new Set(at.map(({ where }) => where))]
    const [{ member, file }] = at as [FoundChain]
    const evidence = { ...issue.evidence, places: locations }
    yield finding({
      ...issue,
      message: `${issue.message}${file !== null && locations.length === 1 ? '' : ` (${locations.join(', ')})`}`,
      member,
      file,
      evidence,
    })
  }
  for (const { member, role, location, outcome } of stores) {
    if (role !== 'trustStore' || outcome.state !== 'opened') continue
    for (const certificate of outcome.trusted) {
      const issue = validity(certificate, now, warnMs, criticalMs)
      if (issue?.code !== 'certs.expired') continue
      const message = `${issue.message}, but Java does not check the dates of certificates in a trust store`
      yield finding({ ...issue, severity: 'info', message, member, file: location.value })
    }
  }
}

function validity(certificate: X509Certificate, now: number, warnMs: number, criticalMs: number) {
  const [from, to] = [startOf(certificate), expiryOf(certificate)]
  const subject = oneLine(certificate.subject)
  const evidence = { subject, validFrom: new Date(from).toISOString(), validTo: new Date(to).toISOString() }
  const left = to - now
  const problem = dateProblem(certificate, now)
  if (problem !== undefined) {
    const message = `the certificate of ${subject} ${problem}`
    return { code: 'certs.expired', severity: 'error', message, evidence } as const
  }
  if (left >= warnMs) return undefined
  const severity = left < criticalMs ? 'error' : 'warning'
  const message = `the certificate of ${subject} expires in ${daysText(left)}, on ${evidence.validTo}`
  return { code: 'certs.expires', severity, message, evidence } as const
}

function daysText(ms: number): string {
  const days = Math.floor(ms / DAY_MS)
  return days === 1 ? '1 day' : days > 0 ? `${days} days` : `${Math.max(1, Math.floor(ms / 3_600_000))} h`
}

function* names({ servername }: CertificateCheckInput, foundChains: readonly FoundChain[]): Generator<Finding> {
  const reported = new Set<string>()
  for (const { member, where, file, kind, chain, host } of foundChains) {
    const wanted = kind === 'client' && file === null ? (servername ?? host) : host
    const [own] = chain
    if (kind === 'admin' || wanted === null || own === undefined || matchesHost(own, wanted)) continue
    const key = `${member} ${wanted} ${own.fingerprint256}`
    if (reported.has(key)) continue
    reported.add(key)
    // Clients do not normally connect through the loopback name.
    const severity = kind === 'client' && servername === null && isLoopback(wanted) ? 'info' : 'warning'
    const message = `the certificate of ${oneLine(own.subject)} is not valid for ${wanted}${locationText(where, file)}`
    const evidence = { host: wanted, names: namesOf(own) }
    yield finding({ code: 'certs.host', severity, message, member, file, evidence })
  }
}

const isLoopback = (host: string): boolean => /^(localhost|127\.[\d.]+|\[?::1\]?)$/.test(host)

function* usages(foundChains: readonly FoundChain[]): Generator<Finding> {
  for (const { certificate, at } of byCertificate(
    foundChains.map((one) => ({ ...one, chain: one.chain.slice(0, 1) })),
  )) {
    const peers = at.some(({ kind }) => kind === 'quorum' || kind === 'election')
    const missing = [
      ...(isValidForRole(certificate, 'server') ? [] : ['serverAuth']),
      ...(!peers || isValidForRole(certificate, 'client') ? [] : ['clientAuth']),
    ]
    if (missing.length === 0) continue
    const [{ member, file, where }] = at as [FoundChain]
    const message = `the certificate of ${oneLine(certificate.subject)} lacks the extended key usage ${missing.join(' and ')}${locationText(where, file)}`
    yield finding({ code: 'certs.usage', severity: 'error', message, member, file, evidence: { lacks: missing } })
  }
}

const MIN_KEY_BITS: Readonly<Record<string, number>> = { rsa: 2048, dsa: 2048 }

function* weakKeys(foundChains: readonly FoundChain[]): Generator<Finding> {
  for (const { certificate, at } of byCertificate(foundChains)) {
    const { asymmetricKeyType: kind = '', asymmetricKeyDetails } = certificate.publicKey
    const bits = asymmetricKeyDetails?.modulusLength
    if (bits === undefined || bits >= (MIN_KEY_BITS[kind] ?? 0)) continue
    const [{ member, file, where }] = at as [FoundChain]
    const message = `the key of ${oneLine(certificate.subject)} has only ${bits} bits${locationText(where, file)}`
    yield finding({ code: 'certs.weak', severity: 'warning', message, member, file, evidence: { kind, bits } })
  }
}

function* failedPorts({ ports }: CertificateCheckInput): Generator<Finding> {
  for (const { member, kind, host, port, served } of ports) {
    // Only the leader listens on its quorum port.
    if (served.state === 'tls' || (kind === 'quorum' && served.state === 'closed')) continue
    const plain = served.state === 'plain'
    const description = plain ? 'does not use TLS' : 'is not reachable'
    yield finding({
      code: plain ? 'certs.plain' : 'certs.unreachable',
      severity: 'warning',
      message: `the ${kind} port ${host}:${port} ${description}: ${served.why}`,
      member,
    })
  }
}

function* uncheckedPorts(
  { unchecked: ids, ports, stores }: CertificateCheckInput,
  foundChains: readonly FoundChain[],
): Generator<Finding> {
  if (foundChains.length === 0 && stores.length === 0 && ports.length === 0) {
    yield certsFinding('certs.none', 'info', 'no port or store is known to use TLS')
  }
  if (ids.length === 0) return
  const message = `the quorum and election ports of server ${ids.join(', ')} were not checked: they are not known to use TLS`
  yield finding({ code: 'certs.not-asked', severity: 'info', message, member: null, evidence: { members: ids } })
}
