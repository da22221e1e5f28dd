/* Names a target in plans and prompts. Pure. */

import type { HostSource, TargetServer } from '../config/inventory/target.ts'
import { hostAddressText, serverSelectorOf } from '../support/host-address.ts'
import { hostPort } from '../support/host-port.ts'
import type { FoundBase } from './sources.ts'

export interface ShownTarget {
  /** The name of the ensemble, or else its client addresses. It has the port if the address selects a server. */
  readonly name: string
  /** The name, the servers and the source, as in "prod (zk1, zk2, zk3) from ~/.config/zkops/zkops.yaml". */
  readonly text: string
}

export function describeTarget(found: FoundBase, home: string): ShownTarget {
  const { ensemble, servers, connect, chroot, scope } = found.base
  const addresses = connect.map(hostPort).join(',') + (chroot ?? '')
  const name = ensemble ?? addresses
  const members = servers.length > 0 ? serversText(servers) : addresses
  const details = ensemble === null ? '' : ` (${members})`
  const text = `${name}${details}${scope === undefined ? '' : ` in ${scope}`} from ${originOf(found, home)}`
  return { name: name + selectedPort(found.base), text }
}

/** The ensembles of one host have the same name, so prompts add the client port. */
function selectedPort({ source, servers }: FoundBase['base']): string {
  if (source.kind !== 'host') return ''
  const { config, clientPort } = serverSelectorOf(source.address)
  const ports = config === undefined ? undefined : servers.find(({ id }) => id === source.ownId)?.ports
  const port = clientPort ?? ports?.client ?? ports?.secure
  return port == null ? '' : `:${port}`
}

function serversText(servers: readonly TargetServer[]): string {
  const placeOf = ({ pod, host }: TargetServer): string => pod ?? host
  const sharesHost = new Set(servers.map(placeOf)).size < servers.length
  const nameOf = (server: TargetServer): string => {
    const port = server.ports.client ?? server.ports.secure
    return sharesHost && port !== null ? hostPort({ host: server.host, port }) : placeOf(server)
  }
  const reached = servers.filter(({ execProblem }) => execProblem === undefined).map(nameOf)
  const unreached = servers.filter(({ execProblem }) => execProblem !== undefined).map(nameOf)
  return reached.join(', ') + (unreached.length === 0 ? '' : `; not reached: ${unreached.join(', ')}`)
}

function originOf({ base: { source, servers }, connect, variable, isSandbox }: FoundBase, home: string): string {
  const shortPath = (file: string): string => (file.startsWith(`${home}/`) ? `~${file.slice(home.length)}` : file)
  if (source.kind === 'connect') return variable ?? (connect === undefined ? 'this host' : '--connect')
  if (source.kind === 'config') return shortPath(source.file)
  if (source.kind === 'host') return hostOrigin(source, servers) + (variable === undefined ? '' : ` in ${variable}`)
  const file = isSandbox ? 'a sandbox' : shortPath(source.file)
  return variable === undefined ? file : `${variable} and ${file}`
}

function hostOrigin({ address, typedAddress = address, ownId }: HostSource, servers: readonly TargetServer[]): string {
  if (address.scheme !== 'local') return hostAddressText(typedAddress)
  const config = servers.find(({ id }) => id === ownId)?.config
  return config ? `${config} on this host` : 'this host'
}
