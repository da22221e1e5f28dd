/* The stages between plaintext and quorum TLS, and the stage that a member is in. */
import type { RollMember, RollView } from '../../change/restart/view.ts'
import { enables } from '../../config/file-membership.ts'
import { type ElectionPort, probeElectionPort } from '../../ensemble/network/election-port.ts'
import type { ReachOptions } from '../../net/reach.ts'

export type Stage = 0 | 1 | 2 | 3

export const SETTINGS: Readonly<Record<Stage, Readonly<Record<string, string | null>>>> = {
  0: { sslQuorum: null, portUnification: null },
  1: { sslQuorum: 'false', portUnification: 'true' },
  2: { sslQuorum: 'true', portUnification: 'true' },
  3: { sslQuorum: 'true', portUnification: 'false' },
}

export const STAGE_NAMES: Readonly<Record<Stage, string>> = {
  0: 'plain only',
  1: 'speak plain, take both',
  2: 'speak TLS, take both',
  3: 'TLS only',
}

export const targetStage = ({ off }: { readonly off: boolean }): Stage => (off ? 0 : 3)

export function acceptsTls(file: Uint8Array): boolean {
  return fileStage(file) > 0
}

function fileStage(file: Uint8Array): Stage {
  const both = enables(file, 'portUnification')
  return enables(file, 'sslQuorum') ? (both ? 2 : 3) : both ? 1 : 0
}

/** If the probe is inconclusive, assumes the stage with more steps left, because the file may not be in effect yet. */
export function currentStage({ protocol }: MemberPort, file: Uint8Array, off: boolean): Stage {
  if (protocol === 'plain') return 0
  if (protocol === 'tls') return 3
  if (protocol === 'both') return off ? 2 : 1
  const stage = fileStage(file)
  return stage === targetStage({ off }) ? stage : off ? 3 : 0
}

export function stagesFrom(present: readonly Stage[], off: boolean): readonly Stage[] {
  const all = (off ? [2, 1, 0] : [1, 2, 3]) as readonly Stage[]
  return all.filter((stage) => present.some((one) => isBefore(one, stage, off)))
}

export const isBefore = (one: Stage, stage: Stage, off: boolean): boolean => (off ? one > stage : one < stage)

export interface MemberPort extends ElectionPort {
  readonly member: RollMember
  /** Null if no member reports the address. */
  readonly host: string | null
  readonly port: number | null
}

export interface PortProbeOptions extends ReachOptions {
  /** Whether the member's file enables TLS on the port. */
  readonly acceptsTls: (id: number) => boolean
  /** A port that keeps the connection open for this long accepts plaintext. If null, only TLS is probed. */
  readonly silenceMs: number | null
}

/**
 * Determines from the election ports whether members use TLS. A TLS handshake is sent only if the member's file enables
 * TLS, because a plaintext port would read the handshake as a server id.
 */
export function memberPorts(
  { membership, members }: RollView,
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
      const probed = await probeElectionPort(endpoint, { ...options, expectsTls: options.acceptsTls(member.id) })
      return { member, ...endpoint, ...probed }
    }),
  )
}
