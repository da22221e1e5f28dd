/* Records the result of a change in zkops.yaml. */

import { isDeepStrictEqual } from 'node:util'
import { inventoryEnsemble } from '../../config/inventory/inventory.ts'
import { type DiscoveredEnsemble, mergedInventory } from '../../config/inventory/merge.ts'
import { clientAddresses, type Target } from '../../config/inventory/target.ts'
import { readYaml, type YamlText } from '../../config/inventory/yaml.ts'
import { readInventory } from '../../ensemble/inventory/read.ts'
import { withSudoOf } from '../../ensemble/inventory/sudo.ts'
import { sandboxesDirectory } from '../../sandbox/directories.ts'
import { NEEDS_HOSTS } from '../../support/advice.ts'
import type { Change } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { createWriteChange, type Draft, draftOf } from '../files/write.ts'
import { type Phase, phase } from './job.ts'

/** An update has no effect when it is repeated. */
export type InventoryUpdate = Partial<
  Pick<DiscoveredEnsemble, 'servers' | 'removed' | 'renamed' | 'fields' | 'serverFields'>
>

/** The inventory that lists the target's servers. A sandbox also appears as an inventory, but has a JSON record. */
export function inventoryFile({ source, servers }: Target): string | undefined {
  return source.kind === 'inventory' && servers.length > 0 && !source.file.startsWith(sandboxesDirectory())
    ? source.file
    : undefined
}

/** Throws `usage` unless an inventory lists the servers, on disk or in memory. */
export function requireInventory(target: Target): void {
  if (inventoryFile(target) !== undefined || target.source.kind === 'host') return
  throw new ZkopsError('usage', "--install requires access to the members' hosts", { hint: NEEDS_HOSTS })
}

/** The inventory of a target that satisfies `requireInventory`. Throws `input.*`. */
export function inventoryOf(target: Target): { readonly text: string; readonly yaml: YamlText } {
  if (target.source.kind === 'host') {
    const text = JSON.stringify({ ensembles: { [target.ensemble!]: target.source.entry } })
    return { text, yaml: readYaml(text) as YamlText }
  }
  const file = inventoryFile(target)!
  return { yaml: readInventory(file).yaml, text: readTextFile(file, LIMITS.inventory) }
}

/** The new file, if there is one, and the target that it gives. Throws `input.*` and `refused.inventory-alias`. */
export function updatedInventory(
  target: Target,
  update: InventoryUpdate,
): { readonly drafts: readonly Draft[]; readonly target: Target } {
  requireInventory(target)
  const file = inventoryFile(target)
  const name = target.ensemble!
  const { text: oldText, yaml } = inventoryOf(target)
  const ensembleUpdate = { name, zookeeper: null, connect: null, exact: true, servers: [], ...update }
  // The merge edits the document in place, so the two calls of toJS show whether it has changed anything.
  const before = yaml.document.toJS()
  const text = mergedInventory(oldText, yaml, ensembleUpdate)
  const after = yaml.document.toJS()
  const saved = inventoryEnsemble(name, after.ensembles[name]).servers.map((server) => withSudoOf(target, server))
  const settledIds = [...saved.map(({ id }) => id), ...(update.removed ?? [])]
  const servers = [...saved, ...target.servers.filter(({ id, isUnsaved }) => isUnsaved && !settledIds.includes(id))]
  const drafts = file === undefined || isDeepStrictEqual(before, after) ? [] : [draftOf(file, text)!]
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
