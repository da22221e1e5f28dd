/* Lists a member's client ports from every source, and says how certain it is that this machine should reach each. Pure. */
import { DEFAULT_PORTS, type ServerPorts } from '../../config/inventory/inventory.ts'
import { hostKind } from '../../config/topology.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import { portFrom } from '../../net/observe/query.ts'

export type ClientPortKind = 'plain' | 'tls'

/**
 * `required`: any failure to connect is a fault. `expected`: the port may be unpublished or bound to another address, so
 * a refusal is inconclusive. `possible`: so is a timeout. `none`: the port has no known address for this machine.
 */
export type Exposure = 'required' | 'expected' | 'possible' | 'none'

export interface ClientPort {
  readonly kind: ClientPortKind
  readonly host: string
  readonly port: number
  readonly exposure: Exposure
}

export interface PortSources {
  readonly member: ObservedMember
  readonly inventory?: Pick<ServerPorts, 'client' | 'secure'> | undefined
  readonly membership?: Pick<Membership, 'servers'> | null | undefined
  /** Looks up a setting in the member's zoo.cfg. Undefined if that file was not read. */
  readonly fileSetting?: ((key: string) => string | undefined) | undefined
  /** The process may run with other settings than those in the file. */
  readonly isFileUncertain?: boolean | undefined
  readonly isContainer?: boolean | undefined
}

export const PORT_KEYS = { plain: 'clientPort', tls: 'secureClientPort' } as const
export const PORT_KINDS: readonly ClientPortKind[] = ['plain', 'tls']

type ExposedPort = Pick<ClientPort, 'port' | 'exposure'>

/** The port on which zkops has queried the member. */
interface QueriedPort {
  readonly kind: ClientPortKind
  readonly port: number | null
  /** The number was guessed, and no reply has confirmed it. */
  readonly isGuess: boolean
}

export function configuredPorts(sources: PortSources): readonly ClientPort[] {
  const { host } = sources.member.address
  return PORT_KINDS.flatMap((kind) => {
    if (kind === 'plain' && sources.inventory?.client === null) return []
    const exposed = confirmedOrListedPort(kind, sources) ?? inferredPort(kind, sources)
    return exposed === undefined ? [] : [{ kind, host, ...exposed }]
  })
}

function queriedPortOf(member: ObservedMember): QueriedPort {
  const { clientPort, securePort, guessed } = member.address
  return {
    kind: clientPort === null ? 'tls' : 'plain',
    port: clientPort ?? securePort,
    isGuess: guessed === true && !hasAnswered(member),
  }
}

/** The number in the member's address, or else in the inventory. */
function givenPort(kind: ClientPortKind, { member, inventory }: PortSources): number | null | undefined {
  const queried = queriedPortOf(member)
  if (kind === queried.kind && !queried.isGuess) return queried.port
  return kind === 'plain' ? inventory?.client : inventory?.secure
}

/** A port that has replied or that the user named. Undefined if the server's settings have to decide. */
function confirmedOrListedPort(kind: ClientPortKind, sources: PortSources): ExposedPort | undefined {
  const { member, inventory } = sources
  const port = givenPort(kind, sources)
  if (port == null) return undefined
  if (kind === queriedPortOf(member).kind && hasAnswered(member)) return { port, exposure: 'required' }

  // An inventory that names only a TLS port still has the default plaintext port.
  const isDefault = kind === 'plain' && inventory?.client === DEFAULT_PORTS.client && inventory.secure != null
  if (isDefault || member.address.loopbackOnly) return undefined
  return { port, exposure: isBehindContainer(sources) ? 'expected' : 'required' }
}

/** The port that the server is configured with, or else one that it has not ruled out. */
function inferredPort(kind: ClientPortKind, sources: PortSources): ExposedPort | undefined {
  const listener = listenerOf(kind, sources)
  if (listener !== undefined) return { port: listener.port, exposure: exposureOf(listener, kind, sources) }

  const queried = queriedPortOf(sources.member)
  const port = givenPort(kind, sources) ?? (kind === queried.kind ? queried.port : null)
  // There is no listener at this point, so a reported setting can only say that the port is closed.
  const isReportedClosed = sources.member.answer?.settings.has(PORT_KEYS[kind])
  return port === null || isReportedClosed ? undefined : { port, exposure: 'possible' }
}

function exposureOf(listener: Listener, kind: ClientPortKind, sources: PortSources): Exposure {
  const { member } = sources
  const { host } = member.address
  // For this machine, a bind to the very address that it connects to is as good as a wildcard.
  const binding = listener.host === undefined || listener.host === host ? 'wildcard' : hostKind(listener.host)
  const isRemoteLoopback = binding === 'loopback' && hostKind(host) !== 'loopback' && !isRelayed(member)
  if (isMapped(sources) || isRemoteLoopback) return 'none'

  const isQueried = kind === queriedPortOf(member).kind
  if (isBehindContainer(sources)) return isQueried ? 'expected' : 'possible'
  // The bind address of a port that was not queried may be set in zoo.cfg, so that file must have been read.
  const isBindingKnown = !listener.isUncertain && (isQueried || sources.fileSetting !== undefined)
  return isBindingKnown && binding === 'wildcard' ? 'required' : 'expected'
}

/** Whether zkops reaches the member on a port number that the server itself does not listen on. */
function isMapped(sources: PortSources): boolean {
  const queried = queriedPortOf(sources.member)
  if (queried.isGuess || listenerOf(queried.kind, sources) === undefined) return false
  return PORT_KINDS.every((kind) => listenerOf(kind, sources)?.port !== queried.port)
}

const isRelayed = ({ answer }: ObservedMember): boolean => answer?.relay !== undefined

/** Whether a relay has reached a port that other hosts should reach at the same address. */
export function bypassesFirewall({ kind, host }: ClientPort, sources: PortSources): boolean {
  const { member, isContainer, fileSetting } = sources
  if (!isRelayed(member) || isContainer || fileSetting === undefined || hostKind(host) === 'loopback') return false
  const listener = listenerOf(kind, sources)
  if (listener === undefined || listener.isUncertain) return false
  return listener.host === undefined || listener.host === host || hostKind(listener.host) === 'wildcard'
}

/** A container need not publish its ports. That does not matter to a relay, which connects from inside it. */
const isBehindContainer = ({ member, isContainer = false }: PortSources): boolean => isContainer && !isRelayed(member)

/** Whether the client port at which the member was queried has replied. */
export const hasAnswered = ({ answer }: ObservedMember): boolean =>
  answer !== null && (answer.via !== 'admin' || answer.clientPortAnswered === true)

interface Listener {
  readonly port: number
  /** The bind address, if one is known. */
  readonly host: string | undefined
  readonly isUncertain: boolean
}

/** The port as the server knows it. Its own report outranks the membership, which outranks the file. */
function listenerOf(kind: ClientPortKind, sources: PortSources): Listener | undefined {
  const { member, membership, fileSetting, isFileUncertain = false } = sources
  const entry = membership?.servers.get(BigInt(idOf(member) ?? -1))
  const inEntry = kind === 'plain' ? entry?.client : entry?.secureClient
  const running = member.answer?.settings.get(PORT_KEYS[kind]) ?? inEntry?.port.toString()
  const port = portFrom(running ?? fileSetting?.(PORT_KEYS[kind]))
  if (port === null) return undefined
  const host = fileSetting?.(`${PORT_KEYS[kind]}Address`) ?? inEntry?.host
  return { port, host, isUncertain: running === undefined && isFileUncertain }
}
