/* The reasons not to install servers: their platform, the state of their hosts, and the network between them. */

import { posix } from 'node:path'
import { type ServerWork, serviceRefusal } from '../../change/install/servers.ts'
import { siteName } from '../../change/install/site.ts'
import { UNREACHED } from '../../change/restart/state-text.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { entersContainer } from '../../ensemble/command-routes.ts'
import type { PathMember } from '../../ensemble/network/model.ts'
import { faultsText, probePaths, uncheckedText } from '../../ensemble/network/paths.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import { type HostNeeds, newHostRefusal, type Occupancy } from '../../ensemble/preflight/new-host.ts'
import { NEEDS_HOSTS } from '../../support/advice.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { PASSED_NOTE, UNCHECKED_NOTE } from '../../support/plan-phrases.ts'
import { CONFIG_NAME } from '../config/generate/service.ts'
import { hostMembersOf } from './hardware.ts'
import { factsOf, type NewServer } from './hosts.ts'

const POD_PLACEHOLDER = /\{(pod|ordinal)\}/
const KUBERNETES_EXEC = /\b(kubectl|oc) |\{pod\}/

/** Refuses servers that zkops cannot create. */
export function platformRefusal(servers: readonly InventoryServer[]): Refusal | null {
  const containerServer = servers.find(({ exec }) => entersContainer(exec) || POD_PLACEHOLDER.test(exec ?? ''))
  if (containerServer !== undefined) return containerRefusal(KUBERNETES_EXEC.test(containerServer.exec!))
  const executor = servers.find(({ exec }) => exec === null)
  if (executor === undefined) return null
  return refusal('no-executor', `there is no access to the host of ${siteName({ executor })}. ${NEEDS_HOSTS}`)
}

export function containerRefusal(isPod: boolean): Refusal {
  const platform = isPod ? 'Kubernetes' : 'Compose or Docker'
  const guide = isPod ? 'kubernetes' : 'compose'
  return refusal('other-command', `${platform} creates the members, so --install cannot. See: zkops help ${guide}`)
}

/** Names every host that fails. */
export function hostsRefusal(
  servers: readonly NewServer[],
  wanted: Pick<HostNeeds, 'releases' | 'snapshotBytes' | 'heapAdvice'>,
  expected: (server: NewServer) => Occupancy,
): Refusal | null {
  // The server id stands in for an unknown host identity, so that such a host matches no other.
  const placeOf = (server: NewServer): string => `${factsOf(server)?.identity || server.executor.id} ${server.dataDir}`
  const refusalOf = (server: NewServer): Refusal | null => {
    const { name } = server.needs
    const firstAtPlace = servers.find((other) => placeOf(other) === placeOf(server))!
    if (firstAtPlace !== server) {
      return refusal(
        'wrong-member',
        `exec reaches the same host and dataDir for ${firstAtPlace.needs.name} and ${name}`,
      )
    }
    const needs = { ...server.needs, ...wanted, hostMembers: hostMembersOf(server, servers) }
    const hostRefusal = serviceRefusal(server) ?? newHostRefusal(needs, server.host, expected(server))
    if (hostRefusal) return hostRefusal
    if (!isUnreached(server.observed)) return null
    return refusal(
      'unreachable',
      `the client port of ${name} is ${UNREACHED}. Open it, or set "via: exec" in zkops.yaml`,
    )
  }
  const refusals = servers.map(refusalOf).filter((refused) => refused !== null)
  return refusals.length === 0 ? null : { ...refusals[0]!, why: refusals.map(({ why }) => why).join('; ') }
}

/**
 * Refuses a host whose existing unit or command would read the members' `config`, while install.sh writes a file named
 * zoo.cfg. A unit that install.sh creates refers to the right file.
 */
export function configNameRefusal(servers: readonly NewServer[], config: string): Refusal | null {
  const writesOtherName = ({ installer }: NewServer): boolean =>
    installer.origin === undefined && installer.configName === CONFIG_NAME && posix.basename(config) !== CONFIG_NAME
  const other = servers.filter(writesOtherName).find((server) => server.needs.unit === null || factsOf(server)?.hasUnit)
  if (other === undefined) return null
  const advice =
    'Eject the install templates again if they are from an earlier release, or install the files without --install'
  return refusal('host', `${other.needs.name} would start with ${config}, but install.sh writes zoo.cfg. ${advice}`)
}

/** Probes the paths between the servers of a new ensemble. Their ports may be closed, but must not be filtered. */
export async function checkPaths(
  servers: readonly NewServer[],
  { target: { timeoutMs }, signal }: ServerWork,
): Promise<{ readonly refused: Refusal | null; readonly notes: readonly string[] }> {
  const members = servers.map(
    ({ executor, installer: { id, line, files } }): PathMember => ({
      id,
      votes: line.role === 'participant',
      listening: [],
      electionPort: undefined,
      assumed: false,
      executor,
      addressesOf: (other) => servers.find(({ installer }) => installer.id === other)!.installer.line.addresses,
      hasChanged: () => false,
      nextConfig: async () =>
        line.role === 'participant' ? files.find(({ name }) => name === 'zoo.cfg')!.bytes : null,
    }),
  )
  const { faults, unchecked } = await probePaths(members, {
    needs: (from, to) => from.votes || to.votes,
    timeoutMs,
    signal,
  })
  const note =
    unchecked.size === 0
      ? `${PASSED_NOTE}the paths between the members`
      : `${UNCHECKED_NOTE}the paths from ${uncheckedText(unchecked)}`
  return { refused: faults.length === 0 ? null : refusal('blocked-path', faultsText(faults)), notes: [note] }
}
