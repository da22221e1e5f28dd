/* Collects the evidence on quorum TLS: what each member presents now, and what it would load at its next start. */

import type { ServerLine } from '../../config/ensemble.ts'
import type { Member } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import type { PeerHost } from '../../config/security/peer.ts'
import type { MemberStore } from '../../config/security/store.ts'
import { type TlsPolicy, tlsPolicy } from '../../config/security/tls-policy.ts'
import type { MemberHost } from '../../hosts/member-host.ts'
import type { ReachOptions } from '../../net/reach.ts'
import type { Executor } from '../../net/remote/command.ts'
import { interrupted } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { resolvePeers } from '../security/peer-hosts.ts'
import { readStores, remoteHost } from '../security/stores.ts'
import { type ElectionPort, probeElectionPort, relayedChain } from './election-port.ts'
import { type HandshakeReport, judgeHandshakes } from './handshakes.ts'
import { isEnabled } from './member-config.ts'

export interface TlsMember {
  readonly id: number
  /** Default: true. */
  readonly votes?: boolean
  /** The zoo.cfg for the member's next start, with the JVM flags if they are known. Null if it cannot be read. */
  readonly config: Member | null
  readonly release: Release
  /** Null if the member is not running, or the address is unknown. */
  readonly election: HostPort | null
  /** The member's entry after a membership change. */
  readonly entry?: ServerLine | undefined
  /** Null if its files are on this machine. */
  readonly executor: Executor | null
}

export interface TlsOnDisk {
  readonly sslQuorum: boolean
  readonly portUnification: boolean
  readonly policy: TlsPolicy
  readonly stores: readonly MemberStore[]
  readonly peers: ReadonlyMap<number, PeerHost>
}

export interface QuorumTls {
  readonly id: number
  readonly votes: boolean
  /** Null if it was not probed. */
  readonly port: ElectionPort | null
  /** Null if its zoo.cfg cannot be read. */
  readonly disk: TlsOnDisk | null
}

/** A TLS-only port rejects plaintext at once. A port that has not done so after this time may accept both. */
const SILENCE_MS = 700

/** Returns an empty list, without any probe, unless a zoo.cfg has sslQuorum=true. Throws `interrupted`. */
export async function observeQuorumTls(members: readonly TlsMember[], options: ReachOptions): Promise<QuorumTls[]> {
  if (!members.some(({ config }) => isEnabled(config, 'sslQuorum'))) return []
  const evidence = await Promise.all(
    members.map(async (member): Promise<QuorumTls> => {
      const { id, votes = true, executor } = member
      const host = remoteHost(executor, options.signal)
      const [port, disk] = await Promise.all([portOf(member, host, options), diskOf(member, members, host, options)])
      return { id, votes, port, disk }
    }),
  )
  if (options.signal.aborted) throw interrupted()
  return evidence
}

async function portOf(member: TlsMember, host: MemberHost | null, options: ReachOptions): Promise<ElectionPort | null> {
  const { election, config } = member
  if (election === null) return null
  const unified = isEnabled(config, 'portUnification')
  // Another member has sslQuorum=true, so a member whose zoo.cfg is unknown is expected to accept TLS.
  const expectsTls = config === null || unified || isEnabled(config, 'sslQuorum')
  const direct = await probeElectionPort(election, { ...options, expectsTls, silenceMs: SILENCE_MS })
  if (direct.protocol !== 'unseen' || host === null || !expectsTls) return direct
  const served = await relayedChain(election, host, options)
  if (served.state !== 'tls') return direct
  return { protocol: unified ? 'both' : 'tls', served }
}

async function diskOf(
  { config, release }: TlsMember,
  members: readonly TlsMember[],
  host: MemberHost | null,
  { signal }: ReachOptions,
): Promise<TlsOnDisk | null> {
  if (config === null) return null
  const planned = members.flatMap(({ entry }) => entry ?? [])
  const [stores, peers] = await Promise.all([
    readStores(config, release, host, 'ssl.quorum.'),
    resolvePeers([config, ...members.flatMap((member) => member.config ?? [])], host, signal, planned),
  ])
  const sslQuorum = isEnabled(config, 'sslQuorum')
  const portUnification = isEnabled(config, 'portUnification')
  return { sslQuorum, portUnification, policy: tlsPolicy(config, release), stores, peers }
}

/** Judges the handshakes after a restart of all members. Without `election`, no port is probed. */
export async function judgeStoresOnDisk(
  members: readonly TlsMember[],
  signal: AbortSignal,
): Promise<HandshakeReport & { readonly evidence: readonly QuorumTls[] }> {
  const evidence = await observeQuorumTls(members, { timeoutMs: 0, routes: null, signal })
  const ids = members.map(({ id }) => id)
  return { ...judgeHandshakes(evidence, ids), evidence }
}
