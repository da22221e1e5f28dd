/* Checks references from and to a collection: config sets, routing rules and aliases. */
import { type Context, readParsed } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { ALIASES, type StoredShard } from './formats.ts'
import { descendant } from './layout.ts'

/** Describes what a config set lacks. The schema file can have any name, but the usual ones contain "schema". */
export function configSetProblem(root: TreeNode, name: string): string | undefined {
  const configSet = descendant(root, 'configs', name)
  if (configSet === undefined) return 'does not exist'
  if (configSet === null || configSet.someChild((file) => /schema/i.test(file.name))) return undefined
  return 'has no schema file'
}

/** Reports the aliases of missing collections, and returns the names of all aliases. */
export async function checkAliases(
  root: TreeNode,
  collections: ReadonlySet<string>,
  context: Context,
): Promise<readonly string[]> {
  const file = descendant(root, 'aliases.json')
  const aliases = file && file.dataBytes > 0 ? await readParsed(context, file.path, ALIASES) : undefined
  for (const [alias, targets] of aliases ?? []) {
    // An alias can name another alias.
    const missing = targets.filter((name) => !collections.has(name) && (name === alias || !aliases!.has(name)))
    if (missing.length === 0) continue
    const message = `alias ${alias} refers to the collection ${missing.join(', ')}, which does not exist: its requests fail`
    context.report.add('solr.missing-target', 'warning', message, { path: root.path, evidence: { alias } })
  }
  return [...(aliases?.keys() ?? [])]
}

/** The missing collections to which the active shards still forward updates after a MIGRATE. */
export function missingTargets(
  shards: readonly StoredShard[],
  names: ReadonlySet<string>,
  { nowMs }: Context,
): string[] {
  const rules = shards.flatMap(({ state, routingRules }) => (state === 'active' ? routingRules : []))
  const broken = rules.filter(({ target, expiresMs }) => expiresMs >= (nowMs ?? 0) && !names.has(target))
  return [...new Set(broken.map(({ target }) => target))]
}
