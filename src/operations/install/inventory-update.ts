/* Derives the changes to zkops.yaml from the installers of a new ensemble. */

import { resolve } from 'node:path'
import type { InventoryUpdate } from '../../change/install/inventory.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import type { Release } from '../../config/release.ts'
import type { Installer } from '../config/generate/service.ts'
import type { Superuser } from '../config/generate/superuser.ts'

/** Adds what later commands need and the inventory lacks, as far as it is the same for all servers. */
export function inventoryUpdate(
  { servers, auth, zookeeper }: Target,
  installers: readonly Installer[],
  release: Release,
  superuser: Superuser | undefined,
): InventoryUpdate {
  const fields: Record<string, unknown> = zookeeper === null ? { zookeeper: release.line } : {}
  const add = (key: keyof InventoryServer, valueFor: (installer: Installer) => string): void => {
    const patterns = installers.map((installer) => withIdPlaceholder(valueFor(installer), installer.id))
    const uniformValues = [installers.map(valueFor), patterns].find((values) => new Set(values).size === 1)
    if (uniformValues !== undefined && servers.some((server) => server[key] === null)) fields[key] = uniformValues[0]
  }
  add('config', ({ confDir }) => `${confDir}/zoo.cfg`)
  add('dataDir', ({ dataDir }) => dataDir)
  add('dataLogDir', ({ logDir }) => logDir)
  if (servers.every(({ restart, start }) => restart === null && start === null)) {
    for (const verb of ['restart', 'stop', 'start', 'disable'] as const) {
      add(verb, ({ unit }) => `systemctl ${verb} ${unit}`)
    }
  }
  if (auth === null && superuser?.file !== undefined) {
    fields.auth = { user: superuser.user, passwordFile: resolve(superuser.file) }
  }
  const tlsOnlyServers = servers.filter(({ id }) =>
    installers.some((other) => other.id === id && other.line.client === null),
  )
  return { fields, servers: tlsOnlyServers.map((server) => ({ ...server, ports: { ...server.ports, client: null } })) }
}

/** Replaces the id at the end of a directory or unit name, as in /etc/zk/2/zoo.cfg or zookeeper-2.service. */
function withIdPlaceholder(value: string, id: number): string {
  return value.replace(new RegExp(`(?<=[/-])${id}(?=/zoo.cfg$|.service$|$)`), '{id}')
}
