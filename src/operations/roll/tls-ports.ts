/*
 * Determines from the election ports whether members use TLS. A TLS handshake is sent only if the member's file enables
 * TLS, because a plaintext port would read the handshake as a server id.
 */

import type { RollMember, RollView } from '../../change/restart/view.ts'
import { type ElectionPort, probeElectionPort } from '../../ensemble/network/election-port.ts'
import type { ReachOptions } from '../../net/reach.ts'

export interface MemberPort extends ElectionPort {
  readonly member: RollMember
  /** Null if no member reports the address. */
  readonly host: string | null
  readonly port: number | null
}

export interface PortProbeOptions extends ReachOptions {
  /** Whether the member's file enables TLS on the port. */
  readonly acceptsTls: (member: RollMember) => boolean
  /** A port that keeps the connection open for this long accepts plaintext. If null, only TLS is probed. */
  readonly silenceMs: number | null
}

export function memberPorts(
  { membership }: RollView,
  members: readonly RollMember[],
  options: PortProbeOptions,
): Promise<readonly MemberPort[]> {
  return Promise.all(
    members.map(async (member): Promise<MemberPort> => {
      const address = membership?.servers.get(BigInt(member.id))?.addresses[0]
      if (address?.electionPort == null) {
        return { member, host: null, port: null, protocol: 'unseen', served: null }
      }
      // The member's own entry may have a wildcard address.
      const host = /^(0\.0\.0\.0|\[?::\]?)$/.test(address.host) ? member.address.host : address.host
      const endpoint = { host, port: address.electionPort }
      return {
        member,
        ...endpoint,
        ...(await probeElectionPort(endpoint, { ...options, expectsTls: options.acceptsTls(member) })),
      }
    }),
  )
}
