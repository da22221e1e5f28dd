/*
 * Decides whether a record on this machine, such as a journal or a health state, is about the selected ensemble. A name does
 * not show that, because two inventories can use the same one. An address shows it only if this machine connects to it: two
 * clusters can have pods with the same names.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { hostPort } from '../support/host-port.ts'
import { sha256 } from '../support/sha256.ts'
import type { Target } from './inventory/target.ts'
import { targetName } from './observe-target.ts'

export interface EnsembleName {
  readonly ensemble: string
  /** The members' client addresses as `host:port`, which identify the ensemble even under another name. */
  readonly members: readonly string[]
  /** The absolute path of the inventory, or the place of a named server. Records of earlier releases lack it. */
  readonly inventory?: string | undefined
  /** A hash of the `exec` commands, if the addresses are only valid behind them. */
  readonly route?: string | undefined
}

const ROUTE_HASH_LENGTH = 16

export function ensembleName(target: Target, members: readonly string[] = target.connect.map(hostPort)): EnsembleName {
  return { ensemble: targetName(target), members, inventory: originOf(target.source), route: routeOf(target) }
}

/** A command such as `kubectl exec` or `docker exec`. */
const CONTAINER_EXEC = /\sexec\s/

/** Hashes the working `exec` commands that relay queries or enter a container. Undefined if there are none. */
function routeOf({ servers }: Target): string | undefined {
  const commands = new Set<string | null>()
  for (const { exec, unpinnedExec, execProblem, via } of servers) {
    const isBehindExec = via === 'exec' || CONTAINER_EXEC.test(exec ?? '')
    if (isBehindExec && execProblem === undefined) commands.add(unpinnedExec ?? exec)
  }
  if (commands.size === 0) return undefined
  return sha256([...commands].sort().join('\n')).slice(0, ROUTE_HASH_LENGTH)
}

function originOf(source: Target['source']): string | undefined {
  if (source.kind === 'host') return source.place
  return source.kind === 'inventory' ? resolve(source.file) : undefined
}

export const sharesMember = (stored: readonly string[], { members }: EnsembleName): boolean =>
  stored.some((member) => members.includes(member))

/** An entry of an inventory keeps its records through any edit, and so does an inventory that was moved. */
export function isSameEnsemble(
  stored: EnsembleName,
  selected: EnsembleName,
  exists: (file: string) => boolean = existsSync,
): boolean {
  const isSameInventory = stored.inventory === undefined || stored.inventory === selected.inventory
  if (isSameInventory && stored.ensemble === selected.ensemble) return true

  // Under another name or inventory, the record must have an address of the ensemble, reached in the same way.
  if (!sharesMember(stored.members, selected)) return false
  if (stored.route === undefined || selected.route === undefined) return true
  if (stored.route !== selected.route) return false

  // The same kubectl command reaches another cluster after a change of its context, so the inventory must match too.
  if (isSameInventory) return true
  const wasInventoryMoved = !exists(stored.inventory!)
  return wasInventoryMoved
}
