/*
 * Describes how a member takes part in quorum connections. A member that is going to be restarted is described by its
 * files on disk. One that keeps running is described by a probe of its election port.
 */

import { type MemberStore, storeFor } from '../../config/security/store.ts'
import { undecided, worstOf } from '../../config/security/verdict.ts'
import type { QuorumTls } from './quorum-tls.ts'

type Protocol = 'TLS' | 'plaintext'

/** One end of a connection. Null fields are unknown. */
export interface Endpoint {
  readonly member: QuorumTls
  readonly restarted: boolean
  /** The protocol of its outgoing connections. */
  readonly dials: Protocol | null
  readonly accepts: readonly Protocol[] | null
  /** Why this end cannot be fully checked. */
  readonly unknown: string | undefined
}

const AMBIGUOUS_PROTOCOL_REASON = 'with portUnification, a probe does not show whether it connects with TLS'
const UNKNOWN_ENDPOINT = { dials: null, accepts: null }

export function restartedEndpoint(member: QuorumTls): Endpoint {
  const { disk } = member
  if (disk === null) return { ...UNKNOWN_ENDPOINT, member, restarted: true, unknown: 'its zoo.cfg cannot be read' }
  const { sslQuorum, portUnification } = disk
  const dials = sslQuorum ? 'TLS' : 'plaintext'
  const storeVerdict = worstOf(
    storesOf(member).map((store) => store?.verdict ?? undecided('missing', 'a store is not set')),
  )
  const unknown = storeVerdict.answer === 'yes' ? undefined : storeVerdict.why
  return { member, restarted: true, dials, unknown, accepts: portUnification ? ['TLS', 'plaintext'] : [dials] }
}

/** The trust store in memory cannot be inspected, so the one on disk is used instead. */
export function runningEndpoint(member: QuorumTls): Endpoint {
  const { port, disk } = member
  const defaults = { ...UNKNOWN_ENDPOINT, member, restarted: false }
  if (port === null) return { ...defaults, unknown: 'it does not answer, or its election port is unknown' }
  const trusted = storeFor(disk?.stores ?? [], 'server', 'trustStore')?.certificates ?? null
  if (port.protocol === 'unseen') return { ...defaults, unknown: 'its election port did not answer a handshake' }
  if (port.protocol === 'plain') return { ...defaults, dials: 'plaintext', accepts: ['plaintext'], unknown: undefined }

  const unknown = trusted === null ? 'its trust store cannot be read' : undefined
  if (port.protocol === 'tls') return { ...defaults, dials: 'TLS', accepts: ['TLS'], unknown }
  // If a port accepts both TLS and plaintext, the protocol of the server's outgoing connections is unknown.
  return { ...defaults, dials: null, accepts: ['TLS', 'plaintext'], unknown: unknown ?? AMBIGUOUS_PROTOCOL_REASON }
}

/** The key store and trust store that a member with quorum TLS needs. */
export function storesOf({ disk }: QuorumTls): readonly (MemberStore | undefined)[] {
  if (disk !== null && !disk.sslQuorum && !disk.portUnification) return []
  const stores = disk?.stores ?? []
  return [storeFor(stores, 'server', 'keyStore'), storeFor(stores, 'server', 'trustStore')]
}
