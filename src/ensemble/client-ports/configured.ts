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

export function configuredPorts(sources: PortSources): readonly ClientPort[] {
  const { member, inventory, isContainer = false } = sources
  const { host, clientPort, securePort, guessed, loopbackOnly } = member.address
  const isRelayed = member.answer?.relay !== undefined
  const isBehindContainer = isContainer && !isRelayed
  const own = { plain: listenerOf('plain', sources), tls: listenerOf('tls', sources) }
  const queried: ClientPortKind = clientPort === null ? 'tls' : 'plain'
  const queriedPort = clientPort ?? securePort
  const isGuess = guessed === true && !hasAnswered(member)
  const isMapped = !isGuess && own[queried] !== undefined && PORT_KINDS.every((kind) => own[kind]?.port !== queriedPort)
  return PORT_KINDS.flatMap((kind): readonly ClientPort[] => {
    const at = (port: number, exposure: Exposure): readonly ClientPort[] => [{ kind, host, port, exposure }]
    const listener = own[kind]
    const listed = kind === 'plain' ? inventory?.client : inventory?.secure
    if (kind === 'plain' && listed === null) return []
    // An inventory that names only a TLS port still has the default plaintext port.
    const isDefault = kind === 'plain' && listed === DEFAULT_PORTS.client && inventory?.secure != null
    const given = kind === queried && !isGuess ? queriedPort : listed
    if (kind === queried && given != null && hasAnswered(member)) return at(given, 'required')
    if (given != null && !isDefault && !loopbackOnly) return at(given, isBehindContainer ? 'expected' : 'required')
    if (listener === undefined) {
      const presumed = given ?? (kind === queried ? queriedPort : null)
      return presumed === null || member.answer?.settings.has(PORT_KEYS[kind]) ? [] : at(presumed, 'possible')
    }
    const binding = listener.host === undefined || listener.host === host ? 'wildcard' : hostKind(listener.host)
    if (isMapped || (binding === 'loopback' && hostKind(host) !== 'loopback' && !isRelayed)) {
      return at(listener.port, 'none')
    }
    if (isBehindContainer) return at(listener.port, kind === queried ? 'expected' : 'possible')
    const isBindingKnown = !listener.isUncertain && (kind === queried || sources.fileSetting !== undefined)
    return at(listener.port, isBindingKnown && binding === 'wildcard' ? 'required' : 'expected')
  })
}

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
