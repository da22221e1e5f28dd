/*
 * What members speak with each other, as their election ports show it. A port is asked for TLS only when the member's
 * file says that it takes TLS: one that does not would take a handshake for the id of a server.
 */
import { takesPlain } from '../../net/plain-port.ts'
import { type ServedChain, servedChain } from '../../net/served-chain.ts'
import type { AskedPort } from '../health/certs/check.ts'
import type { RollMember, RollView } from './view.ts'

export interface MemberPort {
  readonly member: RollMember
  /** Null: nobody tells where it is. */
  readonly host: string | null
  readonly port: number | null
  /** `both`: TLS and plain; `unseen`: it cannot be reached from here. */
  readonly speaks: 'plain' | 'both' | 'tls' | 'unseen'
  /** Null: it was not asked for TLS. */
  readonly served: ServedChain | null
}

export interface AskPorts {
  readonly timeoutMs: number
  readonly signal: AbortSignal
  /** Whether the member's file says so. */
  readonly takesTls: (member: RollMember) => boolean
  /** A silence of this length means that a port takes plain; null: it is not asked, and TLS is all there is to see. */
  readonly silenceMs: number | null
}

export function memberPorts(
  { membership }: RollView,
  members: readonly RollMember[],
  asking: AskPorts,
): Promise<readonly MemberPort[]> {
  return Promise.all(
    members.map(async (member): Promise<MemberPort> => {
      const address = membership?.servers.get(BigInt(member.id))?.addresses[0]
      if (address?.electionPort == null) {
        return { member, host: null, port: null, speaks: 'unseen', served: null }
      }
      // its own line may hold the address on which it listens
      const host = /^(0\.0\.0\.0|\[?::\]?)$/.test(address.host) ? member.place.host : address.host
      return askPort({ member, host, port: address.electionPort }, asking)
    }),
  )
}

async function askPort(
  place: { readonly member: RollMember; readonly host: string; readonly port: number },
  { timeoutMs, signal, takesTls, silenceMs }: AskPorts,
): Promise<MemberPort> {
  const probePlain = async (): Promise<boolean | null> =>
    silenceMs !== null && takesPlain(place, { timeoutMs: silenceMs, signal })
  const plain = await probePlain()
  if (plain === null) return { ...place, speaks: 'unseen', served: null }
  if (plain && !takesTls(place.member)) return { ...place, speaks: 'plain', served: null }
  const served = await servedChain(place, { timeoutMs, signal })
  if (served.state !== 'tls') return { ...place, speaks: served.state === 'plain' ? 'plain' : 'unseen', served }
  // A stalled server is silent too, so the probe is repeated now that the handshake has shown it to be responsive.
  const both = plain && (await probePlain()) !== false
  return { ...place, speaks: both ? 'both' : 'tls', served }
}

/** As health certs judges them. */
export function askedPorts(ports: readonly MemberPort[]): readonly AskedPort[] {
  return ports.flatMap(({ member, host, port, served }) =>
    served === null ? [] : [{ member: member.id, kind: 'election', host: host!, port: port!, certain: true, served }],
  )
}
