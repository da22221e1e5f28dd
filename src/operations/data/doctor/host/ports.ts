/* Decides whether the ports of a stopped server are free. Pure; host-ports.ts gathers the evidence. */
import { type ListeningPort, type PortKind, portsConflict } from '../../../../config/listening-ports.ts'
import { type Finding, makeFinding } from '../../../../support/finding.ts'
import type { HostPort } from '../../../../support/host-port.ts'
import type { Port } from '../../../../support/json-types.ts'

export interface PortCheck {
  /** @description The ports that were compared with the listening sockets of the server's host. */
  readonly checked: readonly { readonly kind: PortKind; readonly port: Port; readonly inUse: boolean }[]
  /** @description Why some or all ports were not checked; null if all were. */
  readonly unchecked: string | null
}

export interface PortVerdict {
  readonly ports: PortCheck
  readonly findings: readonly Finding[]
  /** A port is in use without which the server exits. */
  readonly preventsStart: boolean
}

export interface Listener extends HostPort {
  /** The process, for a message. */
  readonly owner?: string | undefined
}

export interface PortEvidence {
  readonly wanted: readonly ListeningPort[]
  readonly listeners: readonly Listener[]
  readonly isMember: boolean
  readonly config: string
}

export const PORT_IN_USE = 'diagnose.port-in-use'

const SETTINGS: Readonly<Record<PortKind, string>> = {
  client: 'the client port',
  'secure client': 'secureClientPort',
  quorum: 'the server.N entry on all members',
  election: 'the server.N entry on all members',
  metrics: 'the port of the metrics provider',
  AdminServer:
    'admin.serverPort, or set admin.enableServer=false. If the release is 3.4, or 3.10 with its default, pass --zookeeper',
}

export function uncheckedPorts(why: string): PortVerdict {
  return { ports: { checked: [], unchecked: why }, findings: [], preventsStart: false }
}

export function judgePorts({ wanted, listeners, isMember, config }: PortEvidence): PortVerdict {
  if (wanted.length === 0) return uncheckedPorts('the configuration names no port')
  const portStates = wanted.map((wantedPort) => {
    const holder = listeners.find((listener) => portsConflict(listener, wantedPort))
    const isUnknown = !holder && listeners.some((listener) => portsConflict(listener, wantedPort) === undefined)
    return { ...wantedPort, holder, isUnknown }
  })

  const portsInUse = portStates.filter(({ holder }) => holder !== undefined)
  const findings = portsInUse.map(({ kind, port, holder }) => {
    const problem = `the ${kind} port ${port} is in use${holder?.owner ? ` by ${holder.owner}` : ''}`
    const remedy = `Free the port ("ss -ltnp" shows its process), or change ${SETTINGS[kind]}.`
    const details = { file: config, evidence: { kind, port }, remedy }
    if (isMember && kind === 'AdminServer') {
      return makeFinding('diagnose.admin-port-in-use', 'warning', `${problem}, so the member runs without it`, details)
    }
    const effect = kind === 'quorum' ? ', so the member cannot lead' : ''
    return makeFinding(PORT_IN_USE, 'error', problem + effect, details)
  })

  const undecidedPort = portStates.find(({ isUnknown }) => isUnknown)
  const decidedPorts = portStates.filter(({ isUnknown }) => !isUnknown)
  return {
    ports: {
      checked: decidedPorts.map(({ kind, port, holder }) => ({ kind, port, inUse: holder !== undefined })),
      unchecked: undecidedPort
        ? `port ${undecidedPort.port} is in use on an address that may be that of ${undecidedPort.host}`
        : null,
    },
    findings,
    preventsStart: portsInUse.some(({ kind }) => isNeededAtStart(kind, isMember)),
  }
}

/** A member binds its quorum port only when it leads, and runs without its AdminServer. */
function isNeededAtStart(kind: PortKind, isMember: boolean): boolean {
  if (kind === 'AdminServer') return !isMember
  return kind !== 'quorum'
}
