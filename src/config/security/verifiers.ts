/* Who verifies a certificate, and with which settings. Every command takes its verifiers from here. Pure. */

import type { X509Certificate } from 'node:crypto'
import { type Member, UNSET_SERVER_ID } from '../member.ts'
import type { Release } from '../release.ts'
import type { Side } from './certificate.ts'
import type { StorePrefix } from './configured-stores.ts'
import type { PeerHost, Verifier } from './peer.ts'
import { type MemberStore, storeFor } from './store.ts'
import { BASIC_POLICY, tlsPolicy } from './tls-policy.ts'

/** The TLS settings of zkops, which stand for those of the other clients. */
export interface Caller {
  /** Null if no CA certificates were specified. */
  readonly trusted: readonly X509Certificate[] | null
  /** The client certificate and its issuers. Empty without one. */
  readonly chain: readonly X509Certificate[]
  /** The name that is expected instead of the host. */
  readonly servername: string | null
  readonly verifiesHost: boolean
}

export const NO_CALLER: Caller = { trusted: null, chain: [], servername: null, verifiesHost: false }

/** zkops verifies a client port at `host`. Without a host, names are not judged. */
export function callerVerifier({ trusted, servername, verifiesHost }: Caller, host: string | null): Verifier {
  if (host === null || !verifiesHost) return { policy: BASIC_POLICY, trusted, peer: undefined }
  // Node matches names as Java does in fips-mode.
  const policy = { ...BASIC_POLICY, verifiesNames: ['server'] as const, isFips: true }
  return { policy, trusted, peer: { host: servername ?? host } }
}

export interface StoredMember {
  readonly id: number | null
  readonly config: Member
  readonly stores: readonly MemberStore[]
  readonly peers?: ReadonlyMap<number, PeerHost>
}

export interface MemberVerifier extends Verifier {
  readonly member: number | null
  /** The path of the trust store. */
  readonly file: string | undefined
}

/** `side` is the role of the certificate's owner. */
function memberVerifier(
  { id, config, stores }: StoredMember,
  prefix: StorePrefix,
  side: Side,
  release: Release,
): Omit<MemberVerifier, 'peer'> {
  const portStores = stores.filter((store) => store.prefix === prefix)
  const verifierSide = side === 'server' ? 'client' : 'server'
  const trustStore = storeFor(portStores, verifierSide, 'trustStore')
  const policy = tlsPolicy(config, release, prefix)
  return { member: id, file: trustStore?.location.value, policy, trusted: trustStore?.certificates ?? null }
}

/** The member verifies the client certificate of zkops. */
export function verifierOfCaller(member: StoredMember, release: Release): MemberVerifier {
  return { ...memberVerifier(member, 'ssl.', 'client', release), verifiesCaller: true, peer: undefined }
}

/** The peers verify a quorum certificate. Without their files, they are assumed to have the owner's settings. */
export function quorumVerifiers(
  owner: { readonly id: number | null; readonly host: string | null },
  side: Side,
  members: readonly StoredMember[],
  release: Release,
): readonly MemberVerifier[] {
  const others = members.filter(({ id }) => id !== owner.id)
  const isTrustAssumed = others.length === 0
  const unresolvedHost = owner.host === null ? undefined : { host: owner.host }
  const ownerAsSeenBy = ({ peers }: StoredMember) => peers?.get(owner.id ?? Number(UNSET_SERVER_ID)) ?? unresolvedHost
  const verifyingMembers = isTrustAssumed ? members : others
  return verifyingMembers.map((member) => ({
    ...memberVerifier(member, 'ssl.quorum.', side, release),
    isTrustAssumed,
    peer: isTrustAssumed ? unresolvedHost : ownerAsSeenBy(member),
  }))
}
