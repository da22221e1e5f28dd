/*
 * Decides whether a record on this machine, such as a journal or a health state, is about the selected ensemble. A name does
 * not show that, because two inventories can use the same one. An address shows it only if this machine connects to it: two
 * clusters can have pods with the same names.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { areApart, type Scope } from '../config/inventory/scope.ts'
import { containerOf } from '../net/platform/container.ts'
import { hostAddressText } from '../support/host-address.ts'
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
  /** Where kubectl or docker found the members. Records of releases before 0.6.1 lack this and the next two. */
  readonly scopes?: readonly Scope[] | undefined
  /** The pods, containers and ssh hosts that `exec` enters, as whichever user. */
  readonly entered?: readonly string[] | undefined
  /** An address that has a scope, without and with the context and namespace that were added to it. */
  readonly address?: { readonly typed: string; readonly pinned: string } | undefined
}

const ROUTE_HASH_LENGTH = 16

export function ensembleName(target: Target, members: readonly string[] = target.connect.map(hostPort)): EnsembleName {
  const { source, scopes } = target
  const origin = { ensemble: targetName(target), members, inventory: originOf(source), route: routeOf(target) }
  return { ...origin, scopes, entered: enteredBy(target), address: addressOf(target) }
}

function addressOf({ source, scopes }: Target): EnsembleName['address'] {
  if (source.kind !== 'host' || scopes === undefined) return undefined
  return { typed: hostAddressText(source.typedAddress ?? source.address), pinned: hostAddressText(source.address) }
}

/** The `exec` of an ssh:// address. One with other options, such as a jump host, may lead elsewhere by the same name. */
const PLAIN_SSH = /^ssh (?:-p (?<port>\d+) )?(?:\S+@)?(?<host>[^\s@]+)(?: sudo -n sh -c \{command\})?$/
const SSH_PORT = 22

/** The name of a pod or container says which one it is only within a known scope. */
function enteredBy({ servers, scopes }: Target): readonly string[] | undefined {
  const isScopeKnown = scopes?.every(({ endpoint }) => endpoint !== undefined)
  const entered = servers.flatMap((server) => {
    const ssh = PLAIN_SSH.exec(server.exec?.replace('{host}', server.host) ?? '')?.groups
    if (ssh !== undefined) return `ssh://${ssh.host}:${ssh.port ?? SSH_PORT}`
    const container = isScopeKnown && server.unpinnedExec ? containerOf(server) : undefined
    // Two Compose projects may have the same services.
    return container === undefined || container.platform === 'compose' ? [] : container.name
  })
  return entered.length === 0 ? undefined : entered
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

/** Tells apart the ensembles of one name in the names of files. Without a scope, it is what earlier releases used. */
export function originKey({ inventory = '', scopes = [] }: EnsembleName): string {
  return [inventory, ...scopes.flatMap(({ endpoint, namespace }) => [endpoint, namespace])].join('\n')
}

export const sharesMember = (stored: readonly string[], { members }: EnsembleName): boolean =>
  stored.some((member) => members.includes(member))

/** An entry of an inventory keeps its records through any edit within its scope, and so does an inventory that was moved. */
export function isSameEnsemble(
  stored: EnsembleName,
  selected: EnsembleName,
  exists: (file: string) => boolean = existsSync,
): boolean {
  if (areApart(stored.scopes, selected.scopes)) return false
  const isSameInventory = stored.inventory === undefined || stored.inventory === selected.inventory
  if (isSameInventory && stored.ensemble === selected.ensemble) return true

  // While all pods are held, their host names are only assumed, so a common pod or container decides by itself.
  const commonEntries = stored.entered?.filter((name) => selected.entered?.includes(name)) ?? []
  if (commonEntries.some((name) => !name.startsWith('ssh://'))) return true

  // Under another name or inventory, the record must have an address of the ensemble, reached in the same way.
  if (!sharesMember(stored.members, selected)) return false
  if (commonEntries.length > 0) return true
  if (stored.route === undefined || selected.route === undefined) return true
  if (stored.route !== selected.route) return false

  // The same kubectl command reaches another cluster after a change of its context, so the inventory must match too.
  if (isSameInventory) return true
  const wasInventoryMoved = !exists(stored.inventory!)
  return wasInventoryMoved
}
