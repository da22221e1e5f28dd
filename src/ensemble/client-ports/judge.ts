/* Decides whether clients can use a client port now. Pure. */
import { hostPort } from '../../support/host-port.ts'
import type { ClientPort } from './configured.ts'
import type { Probe } from './probe.ts'

/** `handshake`: the server presents no certificate. `mismatch`: the fault may be in the TLS settings of zkops. */
export type PortFault = 'unreachable' | 'handshake' | 'mismatch'

/** `why` is a sentence that names the port. */
export type PortVerdict =
  | { readonly answer: 'yes' }
  | { readonly answer: 'no'; readonly fault: PortFault; readonly why: string }
  | { readonly answer: 'unknown'; readonly why: string }

/** What the member reports after a failed probe. */
export interface ServerLoad {
  readonly isServing: boolean
  /** The growth of connection_rejected during the probe. Available from 3.6 on. */
  readonly rejected?: number | undefined
  readonly connections?: number | undefined
  /** The lower of maxClientCnxns and maxCnxns. */
  readonly limit: number
}

export const portName = (port: ClientPort): string =>
  `${port.kind === 'tls' ? 'TLS client' : 'client'} port ${hostPort(port)}`

export const hasSucceeded = ({ outcome }: Pick<Probe, 'outcome'>): boolean =>
  outcome === 'answered' || outcome === 'presented'

export function judgePort(port: ClientPort, probe: Probe, load: ServerLoad): PortVerdict {
  const { outcome, detail } = probe
  const sentence = (text: string): string => `${portName(port)} ${text}${detail === undefined ? '' : `: ${detail}`}`
  const unknown = (text: string): PortVerdict => ({ answer: 'unknown', why: sentence(text) })
  const no = (fault: PortFault, text: string): PortVerdict => ({ answer: 'no', fault, why: sentence(text) })
  if (hasSucceeded(probe)) return { answer: 'yes' }
  if (outcome === 'untested') return unknown('was not tested')
  if (!load.isServing) return unknown('belongs to a server that has stopped serving')
  if (outcome === 'mismatch') return no('mismatch', 'does not work with the TLS settings of zkops')
  if (outcome === 'closed') {
    if (mayBeAtLimit(load)) return unknown('closed the connection, and may be at its connection limit')
    return port.kind === 'tls'
      ? no('handshake', 'fails the TLS handshake without presenting a certificate')
      : no('unreachable', 'closes connections without a reply')
  }
  const isConclusive = port.exposure === 'required' || (port.exposure === 'expected' && outcome === 'silent')
  if (!isConclusive) return unknown('cannot be reached, and may not be published at this address')
  if (outcome === 'silent') return no('unreachable', 'does not respond')
  return no('unreachable', outcome === 'refused' ? 'refuses connections' : 'is answered by another service')
}

/** A server at its limit closes a connection just like one that cannot load its key store. */
function mayBeAtLimit({ rejected, connections = Infinity, limit }: ServerLoad): boolean {
  return rejected === undefined ? limit < Infinity && connections >= limit : rejected > 0
}
