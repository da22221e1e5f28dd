/*
 * Decides whether the certificate of a peer passes host name verification. A server must match the host that was
 * dialed, and a client the address from which it connects. Each reason completes the phrase "a certificate that". Pure.
 */

import type { X509Certificate } from 'node:crypto'
import type { Side } from './certificate.ts'
import { addressesIn, addressOf, matchesHost, mistypedText } from './certificate-names.ts'
import type { PeerHost, Verifier } from './peer.ts'
import type { TlsPolicy } from './tls-policy.ts'
import { fails, undecided, type Verdict, WORKS } from './verdict.ts'

export function judgeName(leaf: X509Certificate, side: Side, { policy, peer }: Verifier): Verdict {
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
