/* Reads the scope of each member of an inventory, with one query for the members that share a command line. */

import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { scopeFields } from '../../config/inventory/scope.ts'
import { DEFAULT_TIMEOUT_MS, type Target } from '../../config/inventory/target.ts'
import { runWithin } from '../../net/platform/ask.ts'
import { type Container, containerOf } from '../../net/platform/container.ts'
import { pinServer } from '../../net/platform/pin-commands.ts'
import { type FoundScope, readScope, scopedTool } from '../../net/platform/read-scope.ts'
import { memberCommand } from '../../net/remote/command.ts'
import { podCommandOf } from '../../net/remote/kubectl.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { commandSignal } from '../../support/shutdown.ts'

/** The container that `exec` enters, or without one the pod that `restart` deletes. Throws `usage`. */
function containerOfServer(server: InventoryServer): Container | undefined {
  if (server.exec !== null || server.restart === null) return containerOf(server)
  return containerOf({ ...server, exec: podCommandOf(memberCommand(server.restart, null, server).text)?.exec ?? null })
}

/** Throws `interrupted`. */
export async function pinServers(
  servers: readonly InventoryServer[],
  timeoutMs: number | null,
): Promise<Pick<Target, 'servers' | 'scope' | 'scopes'>> {
  const run = runWithin({ timeoutMs: execTimeoutMs(timeoutMs ?? DEFAULT_TIMEOUT_MS), signal: commandSignal() })
  const queries = new Map<string, Promise<FoundScope>>()

  async function pin(server: InventoryServer): Promise<InventoryServer> {
    // An invalid command is reported where it is used, so that it does not stop the commands that need none.
    const container = attemptUnless(ZkopsError, () => containerOfServer(server))
    if (container === undefined || scopedTool(container) === undefined) return server
    const { program, args } = container.engineCommand()
    const { scope } = await queries.getOrInsertComputed([program, ...args].join('\0'), () => readScope(container, run))
    return pinServer(server, scope)
  }

  const pinnedServers = await Promise.all(servers.map(pin))
  const scopes = (await Promise.all(queries.values())).map(({ scope }) => scope)
  return scopes.length === 0 ? { servers } : { servers: pinnedServers, ...scopeFields(scopes) }
}
