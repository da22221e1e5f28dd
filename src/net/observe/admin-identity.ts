/*
 * Checks that an AdminServer belongs to the intended member. Its port is often a guess, and another server on the same
 * host may respond there.
 */

import { ZkopsError } from '../../support/errors.ts'
import type { AdminReply } from '../admin/admin-server.ts'
import { asString, bodyOf } from './admin-replies.ts'
import { idFrom } from './keys.ts'
import { GUESSED_ADMIN_PORT, type MemberAddress } from './model.ts'

interface Identity {
  readonly id: number | null
  readonly clientPort: number | null
  /** Available from 3.6 on. */
  readonly quorumPorts?: readonly number[]
}

/** configuration requires a serving member. zabstate does not, and identifies the member from 3.6 on. */
export function identityOf(configuration: AdminReply, zab: AdminReply | undefined): Identity {
  const { server_id: id, client_port: port } = bodyOf(configuration)
  const { myid, client_address: address, quorum_address: quorum } = bodyOf(zab)
  const digits = /:(\d+)$/.exec(asString(address) ?? '')?.[1]
  const zabPort = digits === undefined ? null : Number(digits)
  return {
    id: idFrom(id) ?? idFrom(myid),
    clientPort: typeof port === 'number' && port > 0 ? port : zabPort,
    quorumPorts: portsIn(quorum),
  }
}

/** Extracts the ports from addresses in the format of any release. */
function portsIn(value: unknown): readonly number[] {
  return [...(JSON.stringify(value) ?? '').matchAll(/:(\d{1,5})"/g)].map(([, port]) => Number(port))
}

/**
 * Whether the identity that an AdminServer reports matches the intended member. The same client port is sufficient.
 * Otherwise the ids must match. On the guessed port 8080, the client ports must also not differ, and a member without a
 * known client port must have the same quorum port.
 */
export function isMember(endpoint: MemberAddress, { id, clientPort, quorumPorts = [] }: Identity): boolean {
  if (endpoint.clientPort !== null && endpoint.clientPort === clientPort) return true
  if (endpoint.admin?.port === GUESSED_ADMIN_PORT) {
    // Another ensemble on this host may have a server with the same id.
    if (endpoint.clientPort !== null && clientPort !== null) return false
    const hasNoClientPort = endpoint.clientPort === null && endpoint.securePort === null
    if (hasNoClientPort && !quorumPorts.some((port) => port === endpoint.quorumPort)) return false
  }
  return endpoint.id !== null && endpoint.id === id
}

export function wrongServerError(where: string, { id, clientPort }: Identity): ZkopsError {
  const serverName = id === null && clientPort === null ? 'an unidentified server' : `server ${id ?? '?'}`
  return new ZkopsError(
    'server.other',
    `${where} is the AdminServer of ${serverName} (client port ${clientPort ?? 'unknown'})`,
  )
}
