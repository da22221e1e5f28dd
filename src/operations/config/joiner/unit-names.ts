/* Derives the name of a server's systemd unit from its inventory entry, or from the copied member (the peer). */

import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { startedUnit } from '../../../hosts/supervisor/systemctl.ts'
import type { Peer } from './peer.ts'
import { hasInitScript } from './service-source.ts'

export const DEFAULT_UNIT = 'zookeeper.service'
const SERVICE_COMMAND = /\bservice +([\w.@-]+) +(?:re)?start\b/
/** The unit that a server's commands control, such as `sudo systemctl restart zookeeper@{id}`. */
export function unitOf({ id, restart, start }: InventoryServer): string | undefined {
  const commands = `${restart?.command ?? ''};${start?.command ?? ''}`.replaceAll('{id}', String(id))
  const name = startedUnit(commands) ?? SERVICE_COMMAND.exec(commands)?.[1]
  if (name === undefined || name.includes('{')) return undefined
  return name.endsWith('.service') ? name : `${name}.service`
}

/**
 * The peer's unit, with the new id in place of its own. An instance keeps its name unless `confDir` differs from the
 * peer's, because its paths may depend on that name.
 */
export function unitLike(peer: Peer | undefined, id: bigint, confDir: string): string | undefined {
  if (peer?.unit === undefined) return undefined
  const keepsName = hasInitScript(peer) || (peer.unit.includes('@') && confDir === peer.confDir.path)
  if (keepsName) return peer.unit
  const trailingPeerId = new RegExp(`(?<=[-_@a-z])${peer.id}(?=\\.service$)`)
  return peer.unit.replace(trailingPeerId, String(id))
}
