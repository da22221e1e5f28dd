/* The stages between plaintext and quorum TLS, and the stage that a member is in. */
import type { RollMember, RollView } from '../../change/restart/view.ts'
import { enables } from '../../config/file-membership.ts'
import { type ElectionPort, probeElectionPort } from '../../ensemble/network/election-port.ts'
import type { ReachOptions } from '../../net/reach.ts'

export type Stage = 0 | 1 | 2 | 3

const PLAIN_ONLY = 0
/** In the two middle stages, a member accepts both protocols. */
export const SENDS_PLAIN = 1
export const SENDS_TLS = 2
const TLS_ONLY = 3

export const SETTINGS: Readonly<Record<Stage, Readonly<Record<string, string | null>>>> = {
  [PLAIN_ONLY]: { sslQuorum: null, portUnification: null },
  [SENDS_PLAIN]: { sslQuorum: 'false', portUnification: 'true' },
  [SENDS_TLS]: { sslQuorum: 'true', portUnification: 'true' },
  [TLS_ONLY]: { sslQuorum: 'true', portUnification: 'false' },
}

export const STAGE_NAMES: Readonly<Record<Stage, string>> = {
  [PLAIN_ONLY]: 'plain only',
  [SENDS_PLAIN]: 'speak plain, take both',
  [SENDS_TLS]: 'speak TLS, take both',
  [TLS_ONLY]: 'TLS only',
}

export const targetStage = ({ off }: { readonly off: boolean }): Stage => (off ? PLAIN_ONLY : TLS_ONLY)

export function acceptsTls(file: Uint8Array): boolean {
  return fileStage(file) !== PLAIN_ONLY
}

function fileStage(file: Uint8Array): Stage {
  const acceptsBoth = enables(file, 'portUnification')
  if (enables(file, 'sslQuorum')) return acceptsBoth ? SENDS_TLS : TLS_ONLY
  return acceptsBoth ? SENDS_PLAIN : PLAIN_ONLY
}

/** If the probe is inconclusive, assumes the stage with more steps left, because the file may not be in effect yet. */
export function currentStage({ protocol }: MemberPort, file: Uint8Array, off: boolean): Stage {
  if (protocol === 'plain') return PLAIN_ONLY
  if (protocol === 'tls') return TLS_ONLY
  if (protocol === 'both') return off ? SENDS_TLS : SENDS_PLAIN
  const stage = fileStage(file)
  if (stage === targetStage({ off })) return stage
  return off ? TLS_ONLY : PLAIN_ONLY
}

export function stagesFrom(present: readonly Stage[], off: boolean): readonly Stage[] {
  const all: readonly Stage[] = off ? [SENDS_TLS, SENDS_PLAIN, PLAIN_ONLY] : [SENDS_PLAIN, SENDS_TLS, TLS_ONLY]
  return all.filter((stage) => present.some((current) => isBefore(current, stage, off)))
}

export const isBefore = (current: Stage, stage: Stage, off: boolean): boolean =>
  off ? current > stage : current < stage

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

const WILDCARD_HOST = /^(0\.0\.0\.0|\[?::\]?)$/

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
      const host = WILDCARD_HOST.test(address.host) ? member.address.host : address.host
      const endpoint = { host, port: address.electionPort }
      const probed = await probeElectionPort(endpoint, { ...options, expectsTls: options.acceptsTls(member.id) })
      return { member, ...endpoint, ...probed }
    }),
  )
}
