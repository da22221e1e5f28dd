/* Converts the servers of an inventory ensemble to the input of config generate. */

import { basename, dirname } from 'node:path'
import type { TargetBase } from '../../../config/inventory/build-target.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { clientBindHost, serverLineOf } from '../../../config/inventory/server-line.ts'
import type { MemberSpec } from '../../../config/profiles/members.ts'
import type { SavedEnsemble } from '../../../ensemble/inventory/saved.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'

export interface InventoryMembers {
  readonly members: readonly MemberSpec[]
  /** `group.N=…`, `weight.N=…`. */
  readonly settings: readonly string[]
  readonly zookeeper: string | null
  readonly findings: readonly Finding[]
  /** The ensemble, with absolute paths. */
  readonly inventory?: TargetBase
  readonly hasOtherEnsembles?: boolean
}

/** Throws `usage`. */
export function inventoryMembers({ file, base, findings, hasOtherEnsembles }: SavedEnsemble): InventoryMembers {
  const { ensemble: ensembleName, servers, zookeeper } = base
  if (servers.length === 0) {
    throw new ZkopsError('usage', `${file} lists no servers for ensemble ${ensembleName}`, {
      file,
      hint: 'List the members under "servers".',
    })
  }
  return { ...foundMembers(base), hasOtherEnsembles, zookeeper, findings }
}

/** The members that an address has led to. */
export function foundMembers(inventory: TargetBase): InventoryMembers {
  const { servers } = inventory
  return { inventory, members: servers.map(memberOf), settings: groupsOf(servers), zookeeper: null, findings: [] }
}

function memberOf(server: InventoryServer): MemberSpec {
  const { id, ports, dataDir, dataLogDir, config, clientAddress } = server
  const host = clientAddress === undefined ? clientBindHost(server) : null
  const hasPlainPort = clientAddress != null || ports.client !== null
  // An empty client part keeps the entry from getting the default port.
  const clientPart = hasPlainPort ? '' : ';'
  return {
    server: `${id}=${serverLineOf(server)}${clientPart}`,
    adminPort: ports.admin ?? null,
    // With client.portUnification, one port serves both protocols.
    secure: ports.secure === null || ports.secure === ports.client ? undefined : { host, port: ports.secure },
    zone: server.zone,
    own: {
      ...(dataDir === null ? {} : { dataDir }),
      ...(dataLogDir === null ? {} : { logDir: dataLogDir }),
      ...(config !== null && basename(config) === 'zoo.cfg' ? { confDir: dirname(config) } : {}),
    },
  }
}

function groupsOf(servers: readonly InventoryServer[]): readonly string[] {
  const groups = [...Map.groupBy(servers, ({ group }) => group)].filter(([group]) => group !== null)
  const weightedServers = servers.filter(({ weight }) => weight !== null)
  return [
    ...groups.map(([group, members]) => `group.${group}=${members.map(({ id }) => id).join(':')}`),
    ...weightedServers.map(({ id, weight }) => `weight.${id}=${weight}`),
  ]
}
