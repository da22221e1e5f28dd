/* Checks members' certificates against each other, the user's CA certificates and the members' own stores. */
import type { X509Certificate } from 'node:crypto'
import { DEFAULT_RELEASE_LINE, newestOf, releaseOf } from '../../../config/release.ts'
import {
  expiryOf,
  isTrusted,
  matchesHost,
  missingUsage,
  namesOf,
  oneLine,
  type Side,
} from '../../../config/security/certificate.ts'
import { BASIC_POLICY, judgePeer, tlsPolicy, type Verifier } from '../../../config/security/peer.ts'
import { storeFor } from '../../../config/security/store.ts'
import { withFlags } from '../../../config/security/verdict.ts'
import { hostKind } from '../../../config/topology.ts'
import { DAY_MS } from '../../../support/duration.ts'
import { bySeverity, type Finding } from '../../../support/finding.ts'
import { groupBy } from '../../../support/group.ts'
import { type CertificateCheckInput, type FoundChain, finding, isQuorum } from './found-chains.ts'

interface NamedVerifier extends Verifier {
  readonly name: string
  readonly member?: number | null
  readonly file?: string | undefined
}

/** Members verify their peers and the caller, and the caller verifies client ports with --tls-ca. */
function verifiersOf(input: CertificateCheckInput, found: FoundChain, side: Side): readonly NamedVerifier[] {
  const { members, release = releaseOf(DEFAULT_RELEASE_LINE)! } = input
  if (members.length === 0 || (!isQuorum(found) && side === 'server')) {
    const trusted = found.kind === 'client' && found.file === null && side === 'server' ? input.trusted : null
    return [{ name: '--tls-ca', policy: BASIC_POLICY, trusted, peer: undefined }]
  }
  const prefix = isQuorum(found) ? 'ssl.quorum.' : 'ssl.'
  const others = members.filter(({ id }) => id !== found.member || !isQuorum(found))
  // Without the files of its peers, they are assumed to have the member's own settings.
  return (others.length > 0 ? others : members).map(({ id, config, stores, peers }) => {
    const own = stores.filter((one) => one.prefix === prefix && others.length > 0)
    const store = storeFor(own, side === 'server' ? 'client' : 'server', 'trustStore')
    const [policy, trusted] = [tlsPolicy(config, release, prefix), store?.certificates ?? null]
    const peer = (others.length > 0 && peers.get(found.member ?? -1)) || (found.host ? { host: found.host } : undefined)
    return { name: `server ${id ?? '?'}`, member: id, file: store?.location.value, policy, trusted, peer }
  })
}

/** Reports each fault of a certificate once, and an untrusted one once per verifier. Dates are reported separately. */
export function rejections(input: CertificateCheckInput, foundChains: readonly FoundChain[]): readonly Finding[] {
  const all = foundChains.flatMap((found) =>
    [...rejectionsOf(input, found)].map((one) => ({ one, leaf: found.chain[0]!.fingerprint256 })),
  )
  const groups = groupBy(all, ({ one, leaf }) => `${one.code} ${one.member} ${leaf}`)
  return [...groups.values()].map((group) => group.map(({ one }) => one).sort(bySeverity)[0]!)
}

function* rejectionsOf(input: CertificateCheckInput, found: FoundChain): Generator<Finding> {
  const { member, where, file, chain, host, sides } = found
  const leaf = chain[0]!
  const evidence = {
    host: { host, names: namesOf(leaf) },
    usage: { lacks: sides.flatMap((side) => missingUsage(leaf, side) ?? []) },
    untrusted: { chain: chain.map(({ subject }) => oneLine(subject)), issuer: oneLine(chain.at(-1)!.issuer) },
  }
  const report = (fault: 'host' | 'usage', severity: Finding['severity'], why: string, remedy?: string): Finding => {
    const message = `the certificate of ${oneLine(leaf.subject)} ${why}${file === null ? ` (${where})` : ''}`
    return finding({
      code: `certs.${fault}` as const,
      severity,
      message,
      member,
      file,
      evidence: evidence[fault],
      remedy,
    })
  }
  for (const side of sides) {
    for (const verifier of verifiersOf(input, found, side)) {
      for (const { answer, fault, why, remedy } of judgePeer(chain, side, verifier, input.now)) {
        if (fault === 'usage') yield report(fault, 'error', why)
        if (fault === 'host' && remedy !== undefined) {
          const severity = input.release === undefined ? 'info' : answer === 'no' ? 'error' : 'warning'
          const assumption = input.release === undefined ? `, assuming ZooKeeper ${newestOf(DEFAULT_RELEASE_LINE)}` : ''
          yield report(fault, severity, why + assumption, withFlags(remedy, input.flags))
        }
        // Unlike a member, zkops also sends a certificate whose issuer the server does not name.
        if (fault !== 'untrusted' || (!isQuorum(found) && isTrusted(chain, verifier.trusted!))) continue
        const owner = member === null ? oneLine(leaf.subject) : `server ${member}`
        const message = `${verifier.name} does not trust the certificate of ${owner} (${where}): ${evidence[fault].issuer} is not trusted`
        yield finding({
          member,
          ...verifier,
          code: 'certs.untrusted',
          severity: 'error',
          message,
          evidence: evidence[fault],
        })
      }
    }
  }
  if (host === null || !sides.includes('server') || matchesHost(leaf, host)) return
  // Clients do not normally use the loopback name. If the client port was probed, its address counts.
  const isProbed = file !== null && input.ports.some((port) => port.member === member && port.kind === 'client')
  const isNote = !isQuorum(found) && (isProbed || (input.servername === null && hostKind(host) === 'loopback'))
  yield report('host', isNote ? 'info' : 'warning', `is not valid for ${host}`)
}

/** Reports a member that presents a different certificate than the one in its key store. */
export function* staleCertificates({ ports, members }: CertificateCheckInput): Generator<Finding> {
  for (const { member, kind, host, port, served } of ports) {
    const prefix = kind === 'client' ? 'ssl.' : 'ssl.quorum.'
    const store = members.find(({ id }) => id === member)?.stores.find(({ name }) => name === `${prefix}keyStore`)
    if (served.state !== 'tls' || store === undefined) continue
    const [presented, stored] = [served.chain[0], store.certificates?.[0]]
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

export function* badStores({ members }: CertificateCheckInput): Generator<Finding> {
  for (const { id: member, stores, isLocal } of members) {
    for (const { location, verdict } of stores) {
      if (verdict.answer === 'yes') continue
      const [{ key, value: file }, { answer, fault, why, remedy }] = [location, verdict]
      const code = answer === 'no' ? 'certs.store' : 'certs.store-unknown'
      const severity = answer === 'no' ? 'error' : remedy || (isLocal && fault !== 'format') ? 'warning' : 'info'
      yield finding({ code, severity, message: why.replace(file, key), member, file, evidence: { key }, remedy })
    }
  }
}

const HORIZON_MS = 90 * DAY_MS

export function* sameDayExpiries(now: number, foundChains: readonly FoundChain[]): Generator<Finding> {
  const expiries = new Map<number, number>()
  for (const { member, kind, chain, voter } of foundChains) {
    if (member === null || !voter || chain[0] === undefined || !isQuorum({ kind })) continue
    expiries.set(member, expiryOf(chain[0]))
  }
  const all = [...expiries.values()]
  const [first, last] = [Math.min(...all), Math.max(...all)]
  if (expiries.size < 2 || last - first >= DAY_MS || first - now > HORIZON_MS || last < now) return
  const message = `the certificates of servers ${[...expiries.keys()].join(', ')} expire on the same day, ${new Date(first).toISOString().slice(0, 10)}`
  yield finding({ code: 'certs.same-day', severity: 'info', message, member: null })
}
