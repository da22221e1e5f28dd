/* The znodes of replicated tables, Replicated databases and the queue of ON CLUSTER statements. */
import { baseName, parentPath } from '../../support/znode-path.ts'
import type { Skipped } from '../../znodes/source.ts'
import { covered, uncoveredIn } from '../coverage.ts'
import { childPicker, distinctNodes, type TreeNode } from '../node.ts'
import type { Survey } from '../survey.ts'

/** Every release creates these in one transaction. */
export const TABLE_CHILDREN = ['metadata', 'columns', 'log', 'blocks', 'block_numbers', 'replicas'] as const
const OPTIONAL_CHILDREN = [
  'nonincrement_block_numbers',
  'leader_election',
  'mutations',
  'dropped',
  'async_blocks',
  'deduplication_hashes',
] as const
/** The minimum number of known children, so that a table that has lost some znodes is still recognized. */
const MIN_CHILDREN = 5

/** These children do not count towards `MIN_CHILDREN`. */
const STATE_CHILDREN = ['quorum', 'lost_part_count'] as const

const pickTable = childPicker([...TABLE_CHILDREN, ...OPTIONAL_CHILDREN, ...STATE_CHILDREN])
export const pickReplica = childPicker([
  'is_active',
  'host',
  'log_pointer',
  'queue',
  'parts',
  'metadata',
  'metadata_version',
])
export const pickStatus = childPicker(['active', 'finished'])
const pickActive = childPicker(['is_active'])

export type TableNodes = ReturnType<typeof pickTable>

export interface TableLayout {
  readonly root: TreeNode
  readonly nodes: TableNodes
}

/** Undefined unless the znode is a table. The survey calls this for the parents of the two `block_numbers` markers. */
export function tableAt(root: TreeNode): TableLayout | undefined {
  const nodes = pickTable(root)
  const knownChildCount = Object.keys(nodes).length - STATE_CHILDREN.filter((name) => name in nodes).length
  return knownChildCount < MIN_CHILDREN ? undefined : { root, nodes }
}

/** The subtrees that hold nearly all znodes of a table. Apart from the queues, nothing in them is a recipe. */
export function largeSubtreesOf({ nodes }: TableLayout): readonly TreeNode[] {
  const { log, blocks, block_numbers, replicas, async_blocks, deduplication_hashes } = nodes
  return [log, blocks, block_numbers, replicas, async_blocks, deduplication_hashes].filter((node) => node !== undefined)
}

export function hasActiveReplica({ nodes }: TableLayout): boolean {
  return nodes.replicas?.someChild((replica) => isHeld(pickActive(replica).is_active)) ?? false
}

/**
 * Whether a running server holds the marker znode. A copied tree can have a persistent `is_active`, so the marker must
 * be ephemeral. An unreadable marker is assumed to be held.
 */
export function isHeld(marker: TreeNode | undefined): boolean {
  return marker !== undefined && (marker.unreadable || marker.session !== null)
}

export function findDatabases(survey: Survey): readonly TreeNode[] {
  return survey.parentsOf('max_log_ptr').filter((root) => root.has('log', 'replicas', 'counter', 'metadata'))
}

export const TASK = /^query-\d{10}$/

/**
 * A queue can be at any path, so it is recognized by its tasks. The log of a Replicated database has the same shape,
 * and is excluded by its `max_log_ptr` sibling.
 */
export function findDdlQueues(survey: Survey): readonly TreeNode[] {
  const tasks = survey.parentsOf('finished').filter((task) => TASK.test(task.name))
  const defaultQueues = [...survey.named('ddl'), survey.root].filter(({ path }) => path.endsWith('/task_queue/ddl'))
  return distinctNodes([...tasks.flatMap((task) => task.parent ?? []), ...defaultQueues]).filter(
    (queue) => queue.someChild(({ name }) => TASK.test(name)) && queue.sibling('max_log_ptr') === undefined,
  )
}

/** The children of a table that hold definitions, hashes and short-lived locks. The checks do not use them. */
const BOOKKEEPING = [
  ...'columns blocks async_blocks deduplication_hashes nonincrement_block_numbers temp'.split(' '),
  ...'pinned_part_uuids alter_partition_version lightweight_updates table_shared_id'.split(' '),
]

export const uncoveredInTable = uncoveredIn({
  ...covered([...TABLE_CHILDREN, ...OPTIONAL_CHILDREN, ...STATE_CHILDREN, ...BOOKKEEPING].join(' ')),
  quorum: covered('status last_part'),
  zero_copy_s3: {},
  zero_copy_hdfs: {},
})

export const uncoveredInDatabase = uncoveredIn(
  covered('log replicas max_log_ptr counter metadata logs_to_keep first_replica_database_name'),
)

/** These are checked only for existence. */
const EXISTENCE_ONLY = /\/(zero_copy_\w+\/shared\/[^/]+|quorum\/(last_part|(parallel|failed_parts)\/[^/]+))$/
const COUNT_ONLY = /\/(log\/(log|query)-|mutations\/|replicas\/[^/]+\/queue\/queue-)\d{10}$/
const PART = /\/replicas\/[^/]+\/parts\/[^/]+_\d+_\d+$/

/**
 * Limits a live walk, because most of the tree is parts, log entries and block hashes. Returns 'stat' if the name of
 * the znode is enough, false if the znode must be walked, and undefined to leave the choice to the caller.
 */
export function skipModeFor(path: string, siblings: readonly string[]): Skipped | undefined {
  if (COUNT_ONLY.test(path) || PART.test(path)) return 'stat'
  const name = baseName(path)
  // The siblings distinguish a table's `blocks` znode, for example, from a table of that name.
  if (BOOKKEEPING.includes(name) && siblings.includes('block_numbers') && siblings.includes('replicas')) return 'stat'
  if (name === 'metadata' && siblings.includes('max_log_ptr')) return 'stat'
  if (EXISTENCE_ONLY.test(path)) return 'stat'
  const isInReplica = baseName(parentPath(parentPath(path))) === 'replicas' && siblings.includes('log_pointer')
  if (isInReplica) return name === 'is_active' || name === 'queue' || name === 'parts' ? false : 'stat'
  return undefined
}
