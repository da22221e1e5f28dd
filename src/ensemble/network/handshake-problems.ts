/*
 * Predicts one quorum connection between two members. They must agree on TLS or plaintext. With TLS, the certificate of
 * each end (its owner) must satisfy the other end (the verifier). Every problem is blamed on one of the two.
 */

import type { X509Certificate } from 'node:crypto'
import { oneLine, type Side } from '../../config/security/certificate.ts'
import { isTrusted } from '../../config/security/chain.ts'
import { judgePeer } from '../../config/security/peer.ts'
import { storeFor } from '../../config/security/store.ts'
import { BASIC_POLICY } from '../../config/security/tls-policy.ts'
import { allOf, type Problem, worstOf } from '../../config/security/verdict.ts'
import type { Endpoint } from './handshake-endpoint.ts'
import type { QuorumTls } from './quorum-tls.ts'

type Certificates = readonly X509Certificate[]

/** A problem with the connection to `peer`, for which `member` is blamed. */
export interface PairProblem extends Omit<Problem, 'fault'> {
  readonly member: number
  readonly peer: number
}

export function handshakeProblems(from: Endpoint, to: Endpoint, now: number): readonly PairProblem[] {
  if (from.dials !== null && to.accepts !== null && !to.accepts.includes(from.dials)) {
    // If only one end restarts, its new setting causes the mismatch. Otherwise the connecting end is blamed.
    return [to.restarted && !from.restarted ? protocolMismatch(to, from) : protocolMismatch(from, to)]
  }
  const requiresTlsAfterRestart = to.restarted && to.accepts?.includes('plaintext') === false
  const usesTls = from.dials === 'TLS' || (from.dials === null && requiresTlsAfterRestart)
  if (!usesTls) return []
  return [...certificateProblems(to, 'server', from, now), ...certificateProblems(from, 'client', to, now)]
}

function protocolMismatch(culprit: Endpoint, peer: Endpoint): PairProblem {
  const verb = culprit.restarted ? 'would use' : 'uses'
  return blame(culprit, peer, `${verb} ${culprit.dials} for quorum traffic, unlike its peers (sslQuorum)`)
}

/** The problems that `verifier` would find with the certificate that `owner` presents as the `side` of a handshake. */
function certificateProblems(owner: Endpoint, side: Side, verifier: Endpoint, now: number): readonly PairProblem[] {
  const storeProblems = storeLoadProblems(owner, verifier)
  if (storeProblems.some(({ answer }) => answer === 'no')) return storeProblems

  const keyStore = storeFor(owner.member.disk?.stores ?? [], side, 'keyStore')
  // A port does not present the separate certificate for outgoing connections.
  const currentChain = keyStore?.sides.includes('server') === false ? null : presentedChain(owner.member)
  const chain = owner.restarted ? keyStore?.certificates : currentChain
  if (chain?.[0] === undefined) return storeProblems

  const { disk } = verifier.member
  const trusted = trustedBy(verifier, side, currentChain)
  const view = { policy: disk?.policy ?? BASIC_POLICY, trusted, peer: disk?.peers.get(owner.member.id) }
  const problem = worstOf(judgePeer(chain, side, view, now))
  if (problem.answer === 'yes') return storeProblems
  // An untrusted certificate is blamed on the verifier if that is about to load another trust store.
  if (problem.fault === 'untrusted' && verifier.restarted) {
    return [
      blame(verifier, owner, `would load a trust store without the issuer ${oneLine(chain.at(-1)!.issuer)}`, problem),
    ]
  }
  const source = owner.restarted
    ? `would load a certificate from ${keyStore!.location.value}`
    : 'presents a certificate'
  return [...storeProblems, blame(owner, verifier, `${source} that ${problem.why}`, problem)]
}

/** The problem, certain or undecided, that a restarted `owner` would have with loading its stores. */
function storeLoadProblems(owner: Endpoint, peer: Endpoint): readonly PairProblem[] {
  if (!owner.restarted) return []
  const stores = owner.member.disk?.stores ?? []
  const storeVerdict = allOf(stores.map(({ verdict }) => verdict))
  if (storeVerdict.answer === 'yes') return []
  if (storeVerdict.answer === 'no') {
    return [blame(owner, peer, `could not load its TLS stores (${storeVerdict.why})`, storeVerdict)]
  }
  return [blame(owner, peer, `has an unverified store, ${storeVerdict.why}`, storeVerdict)]
}

const presentedChain = ({ port }: QuorumTls): Certificates | null =>
  port?.served?.state === 'tls' ? port.served.chain : null

/** The CA certificates with which `verifier` checks the `side` certificate of a peer that now presents `currentChain`. */
function trustedBy(verifier: Endpoint, side: Side, currentChain: Certificates | null): Certificates | null {
  const ownSide = side === 'server' ? 'client' : 'server'
  const storedIssuers = storeFor(verifier.member.disk?.stores ?? [], ownSide, 'trustStore')?.certificates ?? null
  if (verifier.restarted || storedIssuers === null || currentChain === null) return storedIssuers
  // If the store on disk rejects a running peer, it is probably not the store in memory.
  return isTrusted(currentChain, storedIssuers) ? storedIssuers : null
}

/** The problem is certain, unless its `cause` is undecided. The cause also supplies the remedy. */
function blame(culprit: Endpoint, peer: Endpoint, why: string, cause?: Problem): PairProblem {
  return { answer: 'no', ...cause, member: culprit.member.id, peer: peer.member.id, why }
}
