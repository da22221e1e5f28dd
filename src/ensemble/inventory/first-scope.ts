/*
 * Decides whether an inventory that leaves the context or engine to the environment has reached its own ensemble. Pods
 * and containers have the same names in many places, so the place of the first use is recorded on this machine.
 */

import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import { type Ensemble, normalizeHost } from '../../config/ensemble.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { areApart, type Scope, scopeText } from '../../config/inventory/scope.ts'
import { attempt } from '../../support/errors.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { sha256 } from '../../support/sha256.ts'
import { stateDirectory } from '../../support/state-directory.ts'
import type { Target } from './target.ts'

export type ScopedTarget = Pick<Target, 'name' | 'source' | 'servers' | 'scopes'>

const NAME_HASH_LENGTH = 16

/** Undefined unless the environment decides where the sessions of an inventory lead. */
function recordFileOf({ name, source, servers, scopes = [] }: ScopedTarget): string | undefined {
  const relayedServers = servers.filter(({ via, exec }) => via !== 'direct' && exec !== null)
  if (source.kind !== 'inventory' || relayedServers.length === 0) return undefined
  const wasPinned = relayedServers.some(({ exec, unpinnedExec }) => exec !== unpinnedExec)
  const isOpen = scopes.some(({ tool, switchCommand }) => (tool === 'podman' ? wasPinned : switchCommand !== undefined))
  if (!isOpen) return undefined
  // Another `exec` is meant to lead elsewhere, and so gets its own record.
  const key = [resolve(source.file), name, relayedServers[0]!.unpinnedExec].join('\n')
  return join(stateDirectory('scopes'), `${sha256(key).slice(0, NAME_HASH_LENGTH)}.json`)
}

export function isFirstUse(target: ScopedTarget): boolean {
  const file = recordFileOf(target)
  return file !== undefined && !existsSync(file)
}

/** Call it once a member has answered. A place with other members is not recorded. */
export async function noteFirstUse(target: ScopedTarget, membership: Ensemble | null): Promise<void> {
  if (isFirstUse(target) && otherMembersReason(target, membership) === undefined) await recordScope(target)
}

/** Makes the present place that of the inventory. A user without a state directory can still read. */
export async function recordScope(target: ScopedTarget): Promise<void> {
  const file = recordFileOf(target)
  if (file === undefined) return
  const [{ putOwnFile }, { makeDirectories }] = await Promise.all([
    import('../../io/replace-file.ts'),
    import('../../support/owner/fs.ts'),
  ])
  await makeDirectories(dirname(file), 0o700)
    .then(() => putOwnFile(file, Buffer.from(JSON.stringify(target.scopes)), 0o600))
    .catch(() => {})
}

/** Why the ensemble with this membership is not that of the inventory. Undefined without such evidence. */
export async function otherEnsembleReason(
  target: ScopedTarget,
  readMembership: () => Promise<Ensemble | null>,
): Promise<string | undefined> {
  const file = recordFileOf(target)
  if (file === undefined) return undefined
  return otherScopeReason(target, file) ?? otherMembersReason(target, await readMembership())
}

function otherScopeReason({ scopes }: ScopedTarget, file: string): string | undefined {
  const recorded: readonly Scope[] | undefined = attempt(() => [...JSON.parse(readTextFile(file, LIMITS.state))])
  if (!recorded?.length || !areApart(recorded, scopes)) return undefined
  const first = recorded[0]!
  const advice = first.switchCommand === undefined ? '' : `. To return there, run "${first.switchCommand}"`
  return `the inventory was first used in ${placeText(first)}, but now leads to ${placeText(scopes![0]!)}${advice}`
}

/** Two kubeconfigs may have contexts of the same name. */
const placeText = (scope: Scope): string =>
  scope.tool === 'kubectl' && scope.endpoint ? `${scopeText(scope)} (${scope.endpoint})` : scopeText(scope)

function otherMembersReason({ servers }: ScopedTarget, membership: Ensemble | null): string | undefined {
  if (membership === null || !servers.every(hasPeerName)) return undefined
  const hosts = [...membership.servers.values()].flatMap(({ addresses }) => addresses.map(({ host }) => host))
  const names = hosts.filter(isName)
  const isListed = ({ host }: InventoryServer): boolean => names.some((name) => shortName(name) === shortName(host))
  if (names.length === 0 || servers.some(isListed)) return undefined
  const listed = servers.map(({ host }) => host).join(', ')
  return `the inventory lists ${listed}, but its exec has reached the ensemble of ${names.join(', ')}`
}

/** A host that `exec` uses may be only the name of the container, which the other members need not know. */
const hasPeerName = ({ host, exec, unpinnedExec }: InventoryServer): boolean =>
  isName(host) && !['{host}', host].some((word) => (unpinnedExec ?? exec)?.includes(word))

const isName = (host: string): boolean => isIP(normalizeHost(host)) === 0 && host !== 'localhost'

const shortName = (host: string): string => normalizeHost(host).split('.')[0]!
