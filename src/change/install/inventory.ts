/* Records the result of a change in zkops.yaml. */

import { isDeepStrictEqual } from 'node:util'
import { inventoryEnsemble } from '../../config/inventory/inventory.ts'
import { type DiscoveredEnsemble, mergedInventory } from '../../config/inventory/merge.ts'
import { clientAddresses, type Target } from '../../config/inventory/target.ts'
import { readInventory } from '../../ensemble/inventory/read.ts'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { sandboxesDirectory } from '../../sandbox/directories.ts'
import type { Change } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { createWriteChange, type Draft, draftOf } from '../files/write.ts'
import { type Phase, phase } from './job.ts'

/** An update has no effect when it is repeated. */
export type InventoryUpdate = Partial<Pick<DiscoveredEnsemble, 'servers' | 'removed' | 'renamed' | 'fields'>>

/** The inventory that lists the target's servers. A sandbox also appears as an inventory, but has a JSON record. */
export function inventoryFile({ source, servers }: Target): string | undefined {
  return source.kind === 'inventory' && servers.length > 0 && !source.file.startsWith(sandboxesDirectory())
    ? source.file
    : undefined
}

/** Throws `usage` unless an inventory lists the servers. */
export function requireInventory(target: Target): string {
  const file = inventoryFile(target)
  if (file !== undefined) return file
  throw new ZkopsError('usage', '--install requires a zkops.yaml that lists the servers, with exec', {
    hint: `Create one: zkops config inventory init --connect HOST:PORT --exec '${SUDO_EXEC.slice('exec: '.length)}'`,
  })
}

/** The new file, and the target that it gives. Throws `input.*` and `refused.inventory-alias`. */
export function updatedInventory(
  target: Target,
  update: InventoryUpdate,
): { readonly drafts: readonly Draft[]; readonly target: Target } {
  const [file, name] = [requireInventory(target), target.ensemble!]
  const { yaml } = readInventory(file)
  const known = { name, zookeeper: null, connect: null, exact: true, servers: [], ...update }
  const before = yaml.document.toJS()
  const text = mergedInventory(readTextFile(file, LIMITS.inventory), yaml, known)
  const after = yaml.document.toJS()
  const { servers } = inventoryEnsemble(name, after.ensembles[name])
  const drafts = isDeepStrictEqual(before, after) ? [] : [draftOf(file, text)!]
  return { drafts, target: { ...target, servers, connect: clientAddresses(servers, target.tls !== null) } }
}

export function inventoryChange(target: Target, update: InventoryUpdate): Change {
  return createWriteChange('inventory', updatedInventory(target, update).drafts, {}, '.', [])
}

/** The file is read again when the phase runs, so that an edit in the meantime is kept. */
export function inventoryPhases(target: Target, update: InventoryUpdate, detail: string): readonly Phase[] {
  return inventoryChange(target, update).plan.steps.map((step) =>
    phase('update', step.target, `${detail}; ${step.detail}`, () => inventoryChange(target, update).apply()),
  )
}
