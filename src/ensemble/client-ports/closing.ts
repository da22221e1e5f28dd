/* Decides which client ports a restart closes, and whether zkops can still reach the member afterwards. Pure. */

import { type Member, settingOf } from '../../config/member.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { NextStart } from '../preflight/next-start.ts'
import { type ClientPortKind, PORT_KEYS, PORT_KINDS } from './configured.ts'

type Files = Pick<NextStart, 'config' | 'list'>

export interface PortChange extends Pick<ObservedMember, 'address' | 'answer'> {
  readonly id: number
  /** The files on disk, which may already differ from those that the server started with. */
  readonly current: Files
  readonly next: Files
}

interface ClosedPort {
  readonly kind: ClientPortKind
  readonly port: number
  /** zkops queries the member on this port. */
  readonly isQueried: boolean
}

function entryPort(kind: ClientPortKind, id: number, { list }: Files): number | undefined {
  const entry = list?.servers.get(BigInt(id))
  return (kind === 'plain' ? entry?.client : entry?.secureClient)?.port
}

/** Either the member's entry or the setting opens a port. A setting of 0 opens none. */
const portIn = (kind: ClientPortKind, id: number, files: Files): number | undefined =>
  entryPort(kind, id, files) ?? (Number(settingOf(files.config, PORT_KEYS[kind])?.value) || undefined)

/** Whether the next start keeps a client port as it is. `current` is the configuration on disk before the change. */
export function keepsPort(kind: ClientPortKind, id: number, current: Member, next: Files): boolean {
  const key = PORT_KEYS[kind]
  if (entryPort(kind, id, next) !== undefined) return true
  const isChanged = [key, `${key}Address`].some(
    (setting) => settingOf(current, setting)?.value !== settingOf(next.config, setting)?.value,
  )
  if (isChanged) return false
  // If the server list is unknown, its entry may still open the port. Otherwise only the setting can.
  return next.list === undefined || settingOf(next.config, key) !== undefined
}

/** Omits a port unless it is known to be open now and closed after the restart. */
export function closedPorts({ id, address, answer, current, next }: PortChange): readonly ClosedPort[] {
  if (answer === null || next.list === undefined) return []
  const queriedKind = address.clientPort === null ? 'tls' : 'plain'
  // Files without any client port may be completed by a start script.
  const isComplete = PORT_KINDS.some((kind) => portIn(kind, id, current) !== undefined)
  return PORT_KINDS.flatMap((kind) => {
    const answeringPort = kind === 'plain' && answer.via !== 'admin' ? address.clientPort : null
    // The server's own report outranks its files. A port that is not open gives a number of zero or less.
    const port = Number(answer.settings.get(PORT_KEYS[kind]) ?? portIn(kind, id, current) ?? answeringPort)
    const isClosed = isComplete && port > 0 && portIn(kind, id, next) === undefined
    // With client.portUnification, zkops may use TLS on the plaintext port.
    const isQueried = kind === queriedKind || (queriedKind === 'tls' && port === address.securePort)
    return isClosed ? [{ kind, port, isQueried }] : []
  })
}

/** Whether the entry of a member with a TLS port opens the plaintext port, whatever `clientPort` says. */
export const entryOpensPlainPort = ({ id, next }: PortChange): boolean =>
  entryPort('plain', id, next) !== undefined && portIn('tls', id, next) !== undefined

/**
 * The ports that zkops uses and that the restart moves or closes. A roll polls the members, and holds its lock, on the
 * client ports that they had at its start.
 */
function lostPorts(change: PortChange): readonly Omit<ClosedPort, 'isQueried'>[] {
  const { id, address, answer, current, next } = change
  const kind = address.clientPort === null ? 'tls' : 'plain'
  const port = portIn(kind, id, current)
  const nextPort = portIn(kind, id, next) ?? port
  const isMoved = answer !== null && port === (address.clientPort ?? address.securePort) && nextPort !== port
  return isMoved ? [{ kind, port }] : closedPorts(change).filter(({ isQueried }) => isQueried)
}

/**
 * Refuses to close or move the port that zkops uses. A member that is polled through its AdminServer is exempt, as long
 * as another member keeps a client port on which the roll can hold its lock.
 */
export function closingRefusal(changes: readonly PortChange[], memberCount: number): Refusal | null {
  const losses = changes.flatMap((change) => lostPorts(change).map((closed) => ({ ...change, ...closed })))
  const leavesNoPortForLock = losses.length === memberCount
  const blockingLoss = losses.find(({ answer }) => answer?.via !== 'admin' || leavesNoPortForLock)
  if (blockingLoss === undefined) return null

  const { id, kind, port, next } = blockingLoss
  const evidence = { server: id, file: next.config.file }
  if (portIn(kind, id, next) === undefined) {
    const remedy = closedPortRemedy(kind, id, next)
    const why = `the restart would close port ${port} of server ${id}, on which zkops reaches it. ${remedy}. See: zkops help secure-an-ensemble`
    return refusal('config', why, evidence)
  }

  const field = kind === 'plain' ? 'client' : 'secure'
  const why = `zkops cannot follow server ${id} to another client port. Give the clients both ports, then go one member at a time: edit its zoo.cfg, restart it, set its ports.${field} in zkops.yaml, and wait until zkops health check passes`
  return refusal('config', why, evidence)
}

function closedPortRemedy(kind: ClientPortKind, id: number, next: Files): string {
  const otherPort = portIn(kind === 'plain' ? 'tls' : 'plain', id, next)
  if (otherPort === undefined) return 'The server would have no client port left. Open another one first'
  if (kind === 'tls') return `Once port ${otherPort} is open, connect to it without the TLS settings`
  return `Once its TLS port is open, set tls and "ports: {secure: ${otherPort}}" in zkops.yaml, or connect to that port with --tls-ca, --tls-cert and --tls-key`
}
