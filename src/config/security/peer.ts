/*
 * Decides whether a member accepts the certificate of a peer (PKIXValidator, ZKTrustManager). The owner presents the
 * certificate, and the verifier checks its chain, key usage and host. Each reason completes the phrase "a certificate
 * that". Revocation is not judged. Pure.
 */

import type { X509Certificate } from 'node:crypto'
import { type Member, serverEntryOf } from '../member.ts'
import { hostKind } from '../topology.ts'
import { missingUsage, oneLine, type Side } from './certificate.ts'
import { judgeChain } from './chain.ts'
import { isSelfIssued, namesIssuer } from './issuers.ts'
import { judgeName } from './peer-name.ts'
import type { TlsPolicy } from './tls-policy.ts'
import { asLikely, fails, type Problem, type Verdict } from './verdict.ts'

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

/** The host in the member's own `server.N` entry, unless that is a wildcard address. */
export function ownHost(member: Member): string | null {
  const host = serverEntryOf(member)?.addresses[0]?.host
  return host === undefined || hostKind(host) === 'wildcard' ? null : host
}

/** `side` is the role of the chain's owner in the connection. */
export function judgePeer(
  chain: readonly X509Certificate[],
  side: Side,
  verifier: Verifier,
  now: number,
): readonly Problem[] {
  if (side === 'client' && !checksClientCertificate(chain, verifier)) return []

  const problems = trustProblems(chain, side, verifier, now)
  const verdicts: Verdict[] = verifier.isTrustAssumed ? problems.map(underAssumedTrust) : [...problems]

  const leaf = chain[0]!
  const usage = missingUsage(leaf, side)
  if (usage !== undefined) verdicts.push(fails('usage', `lacks the key usage ${usage}`))
  if (verifier.policy.verifiesNames.includes(side)) verdicts.push(judgeName(leaf, side, verifier))
  return verdicts.filter((verdict) => verdict.answer !== 'yes')
}

function checksClientCertificate(chain: readonly X509Certificate[], verifier: Verifier): boolean {
  const { clientAuth } = verifier.policy
  if (clientAuth === 'want') return isSentByClient(chain, verifier)
  return clientAuth !== 'none'
}

/** A Java client sends a certificate only if the server names one of its issuers. */
function isSentByClient(chain: readonly X509Certificate[], verifier: Verifier): boolean {
  const anchors = anchorsFor(chain[0]!, verifier)
  if (verifier.verifiesCaller || anchors === null) return true
  return anchors.some((anchor) => chain.some((certificate) => namesIssuer(certificate, anchor)))
}

/** A member with a self-signed certificate may trust only those of its peers, so its own store is no evidence. */
function anchorsFor(leaf: X509Certificate, { trusted, isTrustAssumed }: Verifier): Verifier['trusted'] {
  return isTrustAssumed && isSelfIssued(leaf) ? null : trusted
}

function trustProblems(
  chain: readonly X509Certificate[],
  side: Side,
  verifier: Verifier,
  now: number,
): readonly Problem[] {
  const problems = judgeChain(chain, anchorsFor(chain[0]!, verifier), now)
  if (problems.length > 0) return problems
  if (side === 'server' || isSentByClient(chain, verifier)) return []
  return [fails('untrusted', `cannot be verified: ${oneLine(chain.at(-1)!.issuer)} is not trusted`)]
}

/** Only an expiry is certain without the real trust store. */
function underAssumedTrust(problem: Problem): Problem {
  return problem.fault === 'expired' ? problem : asLikely(problem)
}
