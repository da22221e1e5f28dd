/* Decides which containers of an ssh host an address means, and words the choice between several. Pure. */

import { ZkopsError } from '../../support/errors.ts'
import { bareAddress, hostAddressText, type SshAddress } from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { placeOf } from './choose.ts'
import { clientPortsOf } from './client-port.ts'
import { confirmPeer, hasList } from './confirm-peer.ts'
import { type ListedContainer, nameOf } from './container-names.ts'
import { memberIdOf, type Sighted } from './member-id.ts'
import type { Way } from './model.ts'

export interface Candidate {
  readonly tool: 'docker' | 'podman'
  readonly container: ListedContainer
  /** All containers of its engine. */
  readonly containers: readonly ListedContainer[]
  readonly way: Way
  /** Undefined if the container was not asked, or cannot be, such as a paused one. */
  readonly sighted?: Sighted | undefined
}

/** The ports of the host that lead to a client port. A stopped container has only those that it was created with. */
function publishedPorts({ container: { HostConfig, NetworkSettings }, sighted }: Candidate): readonly number[] {
  const bindings = (sighted === undefined ? [] : clientPortsOf(sighted)).flatMap((port) => [
    ...(NetworkSettings?.Ports?.[`${port}/tcp`] ?? []),
    ...(HostConfig?.PortBindings?.[`${port}/tcp`] ?? []),
  ])
  return bindings.flatMap(({ HostPort }) => Number(HostPort) || [])
}

/** Containers usually have the same port inside, so a published one comes first. */
function withPort(candidates: readonly Candidate[], port: number): readonly Candidate[] {
  const publishing = candidates.filter((candidate) => publishedPorts(candidate).includes(port))
  if (publishing.length > 0) return publishing
  return candidates.filter(({ sighted }) => sighted === undefined || clientPortsOf(sighted).includes(port))
}

/**
 * The containers that an address with this port may mean, given with the running ones first. A stopped one counts too,
 * because it may be the operator's reason. The first of the result is the same whichever of them run, so that every
 * command reads the same server list.
 */
export function selectContainers(candidates: readonly Candidate[], port: number | undefined): readonly Candidate[] {
  const selected = port === undefined ? candidates : withPort(candidates, port)
  const rankOf = ({ sighted }: Candidate): number =>
    (sighted !== undefined && hasList(sighted.server) ? memberIdOf(sighted) : undefined) ?? Number.MAX_SAFE_INTEGER
  return selected
    .filter(({ sighted }) => !isReplacedBy(selected[0]!.sighted, sighted))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
}

/** Whether `other` is a stopped container of the member that `running` has, as an upgrade by hand leaves it. */
function isReplacedBy(running: Sighted | undefined, other: Sighted | undefined): boolean {
  if (running?.server.process === undefined || other === undefined || other.server.process !== undefined) return false
  const id = memberIdOf(running)
  return id !== undefined && typeof confirmPeer(id, other.report, running.server) !== 'string'
}

/** Lists an address for each of `selected`, which tells it from `all` containers with servers on the host. */
export function severalContainers(
  selected: readonly Candidate[],
  all: readonly Candidate[],
  address: SshAddress,
): ZkopsError {
  const lines = selected.map((candidate) => {
    const { tool, container, sighted } = candidate
    const name = nameOf(container)
    const line = (text: string, ...notes: readonly string[]): string =>
      `  --connect ${quoted(text)}  (${[name, container.State?.Status, ...notes].join(', ')})`

    const ports = [...publishedPorts(candidate), ...(sighted === undefined ? [] : clientPortsOf(sighted))]
    const clientPort = ports.find((port) => withPort(all, port).every((match) => match === candidate))
    if (clientPort !== undefined) return line(hostAddressText({ ...address, clientPort }))
    if (tool === 'podman') return line(hostAddressText({ scheme: tool, name }), 'on that host')
    const host = hostAddressText(bareAddress(address))
    return line(hostAddressText({ scheme: tool, name, host }), 'needs docker on this machine')
  })
  return new ZkopsError('usage', `there are ${selected.length} containers with servers ${placeOf(address)}`, {
    hint: ['Pass one of these:', ...lines].join('\n'),
    hasExample: true,
  })
}
