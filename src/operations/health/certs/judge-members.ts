/* Checks members' certificates against each other, the user's CA certificates and the members' own stores. */
import type { X509Certificate } from 'node:crypto'
import { DAY_MS, expiryOf, isTrusted, oneLine } from '../../../ensemble/certificate.ts'
import type { Finding } from '../../../support/finding.ts'
import type { OwnStore } from './check.ts'
import { type CertificateCheckInput, type FoundChain, finding } from './found-chains.ts'

/** Verifies quorum certificates with the other members' trust stores, and client port certificates with --tls-ca. */
export function* trustFindings(
  { stores, trusted }: CertificateCheckInput,
  foundChains: readonly FoundChain[],
): Generator<Finding> {
  const reported = new Set<string>()
  for (const store of stores) {
    if (store.prefix !== 'ssl.quorum.' || store.role !== 'trustStore' || store.outcome.state !== 'opened') continue
    for (const { member, chain, kind, where } of foundChains) {
      const isPeerPort = kind === 'quorum' || kind === 'election'
      const key = `${store.member} ${chain[0]?.fingerprint256}`
      if (!isPeerPort || member === store.member || reported.has(key) || isTrusted(chain, store.outcome.trusted))
        continue
      reported.add(key)
      const message = `server ${store.member ?? '?'} does not trust the certificate of server ${member ?? '?'} (${where})`
      yield untrusted(message, chain, store.member, store.location.value)
    }
  }
  if (trusted === null) return
  for (const { member, chain, kind, where, file } of foundChains) {
    if (kind !== 'client' || file !== null || isTrusted(chain, trusted)) continue
    yield untrusted(`the certificate of the ${where} cannot be verified with --tls-ca`, chain, member, null)
  }
}

function untrusted(
  message: string,
  chain: readonly X509Certificate[],
  member: number | null,
  file: string | null,
): Finding {
  const evidence = { chain: chain.map(({ subject }) => oneLine(subject)), issuer: oneLine(chain.at(-1)?.issuer) }
  const fullMessage = `${message}: ${evidence.issuer} is not trusted`
  return finding({ code: 'certs.untrusted', severity: 'error', message: fullMessage, member, file, evidence })
}

/** Reports a member that presents a different certificate than the one in its key store. */
export function* staleCertificates({ ports, stores }: CertificateCheckInput): Generator<Finding> {
  for (const { member, kind, host, port, served } of ports) {
    const prefix = kind === 'client' ? 'ssl.' : 'ssl.quorum.'
    const store = stores.find((one) => one.member === member && one.prefix === prefix && one.role === 'keyStore')
    if (served.state !== 'tls' || store?.outcome.state !== 'opened') continue
    const [presented, stored] = [served.chain[0], store.outcome.own[0]]
    if (presented === undefined || stored === undefined || presented.fingerprint256 === stored.fingerprint256) continue
    const message = `the ${kind} port ${host}:${port} presents a different certificate than the one in its key store`
    const evidence = { served: summaryOf(presented), file: summaryOf(stored) }
    const file = store.location.value
    yield finding({ code: 'certs.served-differs', severity: 'warning', message, member, file, evidence })
  }
}

function summaryOf(certificate: X509Certificate) {
  return { subject: oneLine(certificate.subject), validTo: new Date(expiryOf(certificate)).toISOString() }
}

export function* badStores({ stores }: CertificateCheckInput): Generator<Finding> {
  for (const { member, role, location, outcome } of stores) {
    const { key, value: file } = location
    const problem = outcome.state === 'opened' ? contentProblem(outcome, role) : outcome.why
    if (problem === null) continue
    const unknown = outcome.state === 'unknown'
    const code = unknown ? 'certs.store-unknown' : 'certs.store'
    const severity = unknown ? 'info' : 'error'
    yield finding({ code, severity, message: `${key}: ${problem}`, member, file, evidence: { key } })
  }
}

function contentProblem(
  { hasKey, trusted }: { readonly hasKey: boolean; readonly trusted: readonly unknown[] },
  role: OwnStore['role'],
): string | null {
  if (role === 'keyStore') return hasKey ? null : 'the store contains no private key'
  return trusted.length > 0 ? null : 'the store contains no certificate that Java treats as trusted'
}

const HORIZON_MS = 90 * DAY_MS

export function* sameDayExpiries(
  { now }: CertificateCheckInput,
  foundChains: readonly FoundChain[],
): Generator<Finding> {
  const expiries = new Map<number, number>()
  for (const { member, kind, chain, voter } of foundChains) {
    if (member === null || !voter || chain[0] === undefined || (kind !== 'quorum' && kind !== 'election')) continue
    expiries.set(member, expiryOf(chain[0]))
  }
  const all = [...expiries.values()]
  const [first, last] = [Math.min(...all), Math.max(...all)]
  if (expiries.size < 2 || last - first >= DAY_MS || first - now > HORIZON_MS || last < now) return
  const message = `the certificates of servers ${[...expiries.keys()].join(', ')} expire on the same day, ${new Date(first).toISOString().slice(0, 10)}`
  yield finding({ code: 'certs.same-day', severity: 'info', message, member: null })
}
