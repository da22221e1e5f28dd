/* Checks a Solr collection as a whole: its state, config set, hash ranges, routing rules and aliases. */

import { type Context, readParsed } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { ALIASES, type StoredCollection, type StoredShard } from './formats.ts'
import { descendant } from './layout.ts'

export interface ClusterNames {
  readonly root: TreeNode
  /** The names of all collections and aliases. Null if some may be unknown. */
  readonly names: ReadonlySet<string> | null
}

interface CollectionFacts {
  readonly name: string
  readonly path: string
  readonly configName: string | null
  readonly stored: StoredCollection
  /** The operation that is creating, restoring or deleting the collection. */
  readonly operation: string | undefined
  /** Whether any Collections API request for the collection is being processed. */
  readonly hasRequests: boolean
}

/** Reports the problems of the collection as a whole, and returns the code of the most serious one. */
export function checkCollection(
  facts: CollectionFacts,
  { root, names }: ClusterNames,
  context: Context,
): string | null {
  const { name, path, stored, configName, operation, hasRequests } = facts
  const configProblem =
    operation === undefined && configName !== null ? describeConfigSetProblem(root, configName) : undefined
  if (configProblem !== undefined) {
    const message = `collection ${name} uses the config set ${configName}, which ${configProblem}: its cores cannot be loaded again`
    context.report.add('solr.no-config', 'warning', message, { path })
  }

  const gapText = operation === undefined && !hasRequests ? describeHashGap(stored.shards) : undefined
  if (gapText !== undefined) {
    context.report.add('solr.missing-shard', 'error', `collection ${name} ${gapText}`, { path })
  }
  const missingTargetNames = names === null ? [] : findMissingTargets(stored.shards, names, context)
  if (missingTargetNames.length > 0) {
    const message = `collection ${name} forwards updates to ${missingTargetNames.join(', ')}, which does not exist: updates of the migrated keys fail`
    context.report.add('solr.missing-target', 'warning', message, { path })
  }
  if (stored.readOnly) context.report.add('solr.read-only', 'info', `collection ${name} is read-only`, { path })
  if (gapText !== undefined) return 'solr.missing-shard'
  if (configProblem !== undefined) return 'solr.no-config'
  return missingTargetNames.length > 0 ? 'solr.missing-target' : null
}

/** Describes what a config set lacks. The schema file can have any name, but the usual ones contain "schema". */
function describeConfigSetProblem(root: TreeNode, name: string): string | undefined {
  const configSet = descendant(root, 'configs', name)
  if (configSet === undefined) return 'does not exist'
  // Null means that the config set is unreadable, which allows no conclusion.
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
    // A target can also be another alias, but not the alias itself.
    const missingNames = targets.filter((name) => !collections.has(name) && (name === alias || !aliases!.has(name)))
    if (missingNames.length === 0) continue
    const message = `alias ${alias} refers to the collection ${missingNames.join(', ')}, which does not exist: its requests fail`
    context.report.add('solr.missing-target', 'warning', message, { path: root.path, evidence: { alias } })
  }
  return [...(aliases?.keys() ?? [])]
}

/** The missing collections to which the active shards still forward updates after a MIGRATE. */
function findMissingTargets(shards: readonly StoredShard[], names: ReadonlySet<string>, { nowMs }: Context): string[] {
  const rules = shards.flatMap(({ state, routingRules }) => (state === 'active' ? routingRules : []))
  const brokenRules = rules.filter(({ target, expiresMs }) => expiresMs >= (nowMs ?? 0) && !names.has(target))
  return [...new Set(brokenRules.map(({ target }) => target))]
}

const MIN_HASH = -(2 ** 31)
const MAX_HASH = 2 ** 31 - 1

/** Describes the hash range that no active shard covers, if there is one. */
function describeHashGap(shards: readonly StoredShard[]): string | undefined {
  const activeShards = shards.filter(({ state }) => state === 'active')
  if (activeShards.length === 0) return 'has no active shard'
  const ranges = activeShards
    .map(({ range }) => range)
    .filter((range) => range !== null)
    .sort(([a], [b]) => a - b)
  let firstUncoveredHash = MIN_HASH
  for (const [from, to] of ranges) {
    if (from <= firstUncoveredHash) firstUncoveredHash = Math.max(firstUncoveredHash, to + 1)
  }
  // With the implicit router, shards have no ranges, so there is nothing to cover.
  const isCovered = ranges.length === 0 || firstUncoveredHash === MAX_HASH + 1
  // Solr prints its signed hashes as unsigned hexadecimal numbers.
  return isCovered ? undefined : `has no active shard for the hashes from ${(firstUncoveredHash >>> 0).toString(16)}`
}

/** The size of a terms znode without entries. */
const EMPTY_TERMS_BYTES = 3

/**
 * Reports a collection without a state.json, and returns the finding's code. An empty leftover of a deletion, which
 * Solr ignores, gets only a note and returns null.
 */
export function reportNoState(directory: TreeNode, { report }: Context): string | null {
  const { name, path } = directory
  const hasShardLeader = directory.child('leaders')?.someChild((shard) => shard.has('leader'))
  const hasTerms = directory.child('terms')?.someChild(({ dataBytes }) => dataBytes > EMPTY_TERMS_BYTES)
  if (!hasShardLeader && !hasTerms) {
    const message = `collection ${name} has neither a state.json nor replicas, so Solr ignores it`
    report.add('solr.no-state', 'info', message, {
      path,
      remedy: 'If the collection was deleted, no action is needed.',
    })
    return null
  }
  const message = `collection ${name} has no state.json, although ${hasShardLeader ? 'a shard has a leader' : 'its replicas have terms'}`
  report.add('solr.no-state', hasShardLeader ? 'error' : 'warning', message, { path })
  return 'solr.no-state'
}
