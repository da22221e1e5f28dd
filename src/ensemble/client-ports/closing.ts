/* Decides which client ports a restart closes or moves, by comparing a member's current and next files. Pure. */

import { type Member, settingOf } from '../../config/member.ts'
import type { NextStart } from '../../hosts/survey/next-start.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { type ClientPortKind, PORT_KEYS, PORT_KINDS } from './configured.ts'

export type PortFiles = Pick<NextStart, 'config' | 'list'>

export interface PortChange extends Pick<ObservedMember, 'address' | 'answer'> {
  readonly id: number
  /** The files on disk, which may already differ from those that the server started with. */
  readonly current: PortFiles
  readonly next: PortFiles
}

interface ClosedPort {
  readonly kind: ClientPortKind
  readonly port: number
  /** zkops queries the member on this port. */
  readonly isQueried: boolean
}

function entryPort(kind: ClientPortKind, id: number, { list }: PortFiles): number | undefined {
  const entry = list?.servers.get(BigInt(id))
  return (kind === 'plain' ? entry?.client : entry?.secureClient)?.port
}

/** Either the member's entry or the setting opens a port. A setting of 0 opens none. */
export const portIn = (kind: ClientPortKind, id: number, files: PortFiles): number | undefined =>
  entryPort(kind, id, files) ?? (Number(settingOf(files.config, PORT_KEYS[kind])?.value) || undefined)

/** Whether the next start keeps a client port as it is. `current` is the configuration on disk before the change. */
export function keepsPort(kind: ClientPortKind, id: number, current: Member, next: PortFiles): boolean {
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
export function closedPorts(change: PortChange): readonly ClosedPort[] {
  const { id, address, answer, current, next } = change
  if (answer === null || next.list === undefined) return []
  // Files without any client port may be completed by a start script, so they prove nothing.
  if (PORT_KINDS.every((kind) => portIn(kind, id, current) === undefined)) return []

  const queriedKind = queriedKindOf(change)
  const closed: ClosedPort[] = []
  for (const kind of PORT_KINDS) {
    const port = openPort(kind, change)
    if (port === undefined || portIn(kind, id, next) !== undefined) continue
    // With client.portUnification, zkops may use TLS on the plaintext port.
    const isQueried = kind === queriedKind || (queriedKind === 'tls' && port === address.securePort)
    closed.push({ kind, port, isQueried })
  }
  return closed
}

const queriedKindOf = ({ address }: PortChange): ClientPortKind => (address.clientPort === null ? 'tls' : 'plain')

/** The server's own report outranks its files, which outrank the port on which it has answered. */
function openPort(kind: ClientPortKind, { id, address, answer, current }: PortChange): number | undefined {
  const answeringPort = kind === 'plain' && answer?.via !== 'admin' ? address.clientPort : null
  const port = Number(answer?.settings.get(PORT_KEYS[kind]) ?? portIn(kind, id, current) ?? answeringPort)
  // A port that is not open gives a number of zero or less.
  return port > 0 ? port : undefined
}

/** Whether the entry of a member with a TLS port opens the plaintext port, whatever `clientPort` says. */
export const entryOpensPlainPort = ({ id, next }: PortChange): boolean =>
  entryPort('plain', id, next) !== undefined && portIn('tls', id, next) !== undefined

/**
 * The ports that zkops uses and that the restart moves or closes. A roll polls the members, and holds its lock, on the
 * client ports that they had at its start.
 */
export function lostPorts(change: PortChange): readonly Omit<ClosedPort, 'isQueried'>[] {
  const { id, address, answer, current, next } = change
  const kind = queriedKindOf(change)
  const port = portIn(kind, id, current)
  const nextPort = portIn(kind, id, next) ?? port
  const isMoved = answer !== null && port === (address.clientPort ?? address.securePort) && nextPort !== port
  return isMoved ? [{ kind, port }] : closedPorts(change).filter(({ isQueried }) => isQueried)
}
