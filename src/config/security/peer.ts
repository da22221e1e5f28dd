/* Decides whether a member accepts the certificate of a peer (PKIXValidator, ZKTrustManager). Pure. */

import type { X509Certificate } from 'node:crypto'
import { isOn, type Member, serverEntryOf, settingOf } from '../member.ts'
import { isSince, type Release } from '../release.ts'
import { hostKind } from '../topology.ts'
import {
  addressesIn,
  addressOf,
  isSelfIssued,
  matchesHost,
  missingUsage,
  mistypedText,
  namesIssuer,
  oneLine,
  type Side,
} from './certificate.ts'
import { judgeChain } from './chain.ts'
import { fipsEffects } from './fips.ts'
import type { StorePrefix } from './store.ts'
import { asLikely, fails, type Problem, undecided, type Verdict, WORKS } from './verdict.ts'

export interface TlsPolicy {
  readonly clientAuth: string
  /** The sides of a connection whose host names are verified. */
  readonly verifiesNames: readonly Side[]
  /** In fips-mode, Java verifies the names instead of ZooKeeper. */
  readonly isFips: boolean
  readonly usesReverseDns: boolean
}

/** The host in a peer's `server.N` entry, with the results of the verifying member's forward and reverse lookup. */
export interface PeerHost {
  readonly host: string
  readonly address?: string | undefined
  readonly reverseName?: string | undefined
}

export interface Verifier {
  readonly policy: TlsPolicy
  /** If null, the issuer is not judged. */
  readonly trusted: readonly X509Certificate[] | null
  /** `trusted` is the owner's own trust store, in place of those of its peers. */
  readonly isTrustAssumed?: boolean
  /** The owner is zkops. Unlike Java, it also sends a certificate whose issuer the server does not name. */
  readonly verifiesCaller?: boolean
  readonly peer: PeerHost | undefined
}

/** What can be assumed about a client, or about a member whose configuration is unknown. */
export const BASIC_POLICY: TlsPolicy = { clientAuth: 'need', verifiesNames: [], isFips: false, usesReverseDns: false }

/** The host in the member's own `server.N` entry, unless that is a wildcard address. */
export function ownHost(member: Member): string | null {
  const host = serverEntryOf(member)?.addresses[0]?.host
  return host === undefined || hostKind(host) === 'wildcard' ? null : host
}

export function tlsPolicy(config: Member, release: Release, prefix: StorePrefix = 'ssl.quorum.'): TlsPolicy {
  const setting = (key: string): string | undefined => settingOf(config, prefix + key)?.value.toLowerCase()
  const { isFips, skipsHosts } = fipsEffects(settingOf(config, 'fips-mode')?.value, release)
  const usesQuorumTls = prefix !== 'ssl.' && ['sslQuorum', 'portUnification'].some((key) => isOn(config, key, release))
  // A custom SSL context replaces the trust manager that verifies the names.
  const hasCustomContext = setting('context.supplier.class') !== undefined
  const canVerifyNames = usesQuorumTls && !hasCustomContext && !skipsHosts
  const skipsClients = isSince(release, '3.9.4') && setting('clientHostnameVerification') === 'false'
  const verifiesNames: Side[] = []
  if (canVerifyNames && setting('hostnameVerification') !== 'false') {
    verifiesNames.push('server')
    if (!skipsClients) verifiesNames.push('client')
  }

  // The setting exists from 3.8.6 and 3.9.5 on. Without it, reverse lookups are allowed before 3.10.
  const reverseDns = isSince(release, '3.8.6 3.9.5') ? setting('allowReverseDnsLookup') : undefined
  const allowsReverseDns = reverseDns === undefined ? release.minor < 10 : reverseDns === 'true'
  return {
    clientAuth: setting('clientAuth') ?? 'need',
    verifiesNames,
    isFips,
    usesReverseDns: !isFips && allowsReverseDns,
  }
}

/** `side` is the role of the chain's owner. Each reason continues "a certificate that". Revocation is not judged. */
export function judgePeer(
  chain: readonly X509Certificate[],
  side: Side,
  verifier: Verifier,
  now: number,
): readonly Problem[] {
  const { policy, isTrustAssumed, verifiesCaller } = verifier
  const leaf = chain[0]!
  // A member with a self-signed certificate may trust only those of its peers.
  const anchors = isTrustAssumed && isSelfIssued(leaf) ? null : verifier.trusted
  // A Java client sends a certificate only if the server names one of its issuers.
  const isIssuerNamed = anchors?.some((anchor) => chain.some((certificate) => namesIssuer(certificate, anchor))) ?? true
  const isSent = side === 'server' || verifiesCaller || isIssuerNamed
  const isOptionalAndUnsent = policy.clientAuth === 'want' && !isSent
  if (side === 'client' && (policy.clientAuth === 'none' || isOptionalAndUnsent)) return []

  let chainProblems = judgeChain(chain, anchors, now)
  if (!isSent && chainProblems.length === 0) {
    chainProblems = [fails('untrusted', `cannot be verified: ${oneLine(chain.at(-1)!.issuer)} is not trusted`)]
  }
  if (isTrustAssumed) {
    // Only an expiry is certain without the real trust store.
    chainProblems = chainProblems.map((problem) => (problem.fault === 'expired' ? problem : asLikely(problem)))
  }

  const verdicts: Verdict[] = [...chainProblems]
  const usage = missingUsage(leaf, side)
  if (usage !== undefined) verdicts.push(fails('usage', `lacks the key usage ${usage}`))
  if (policy.verifiesNames.includes(side)) verdicts.push(judgeName(leaf, side, verifier))
  return verdicts.filter((verdict) => verdict.answer !== 'yes')
}

function judgeName(leaf: X509Certificate, side: Side, { policy, peer }: Verifier): Verdict {
  const { isFips, usesReverseDns } = policy
  if (side === 'client' && !usesReverseDns && addressesIn(leaf, isFips).length === 0) {
    const remedy =
      'Add the address as a subject alternative name, or first run "zkops roll config --set ssl.quorum.clientHostnameVerification=false" (3.9.4 and later)'
    const why = `lists no IP address${mistypedText(leaf)}, although peers verify the address from which a member connects`
    return fails('host', why, remedy)
  }
  if (peer === undefined) return undecided('host', 'could not be compared with a server.N entry')

  // Connections to every loopback address come from the first one.
  const isLoopback = side === 'client' && (peer.address ?? addressOf(peer.host))?.startsWith('127.')
  const apparentPeer = isLoopback ? asFirstLoopback(peer) : peer
  const { host, address } = apparentPeer
  const candidates = comparedNames(apparentPeer, side, policy)
  if (candidates.some((name) => name !== undefined && matchesHost(leaf, name, isFips))) return WORKS
  if (address === undefined && candidates.includes(undefined)) {
    return undecided('host', `could not be compared with ${host}, which was not resolved`)
  }

  const expectedName = candidates[0]!
  const why = `is not valid for ${expectedName}${mistypedText(leaf)}`
  const remedy = `Add ${expectedName} to the certificate as a subject alternative name`
  // A host with several addresses may connect from another one than that of its entry.
  const isCertain = side === 'server' || isLoopback
  return isCertain ? fails('host', why, remedy) : undecided('host', why, remedy)
}

function asFirstLoopback({ host, address, reverseName }: PeerHost): PeerHost {
  const knownName = address === '127.0.0.1' ? reverseName : undefined
  return { host, address: '127.0.0.1', reverseName: knownName || 'localhost' }
}

/** The names and addresses that the verifier looks for in a certificate. An entry is undefined if it was not resolved. */
function comparedNames(
  { host, address, reverseName }: PeerHost,
  side: Side,
  { isFips, usesReverseDns }: TlsPolicy,
): readonly (string | undefined)[] {
  const reverseNames = usesReverseDns ? [reverseName] : []
  if (side === 'client') return [address ?? addressOf(host), ...reverseNames]
  const dialedNames = isFips ? [host] : [host, address]
  return addressOf(host) ? [...dialedNames, ...reverseNames] : dialedNames
}
