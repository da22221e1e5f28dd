/* The znodes of replicated tables, Replicated databases and the queue of ON CLUSTER statements. */

import { childPicker, distinctNodes, type TreeNode } from '../node.ts'
import type { Survey } from '../survey.ts'

/** Every release creates these in one transaction. */
export const TABLE_CHILDREN = ['metadata', 'columns', 'log', 'blocks', 'block_numbers', 'replicas'] as const
export const OPTIONAL_CHILDREN = [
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
export const STATE_CHILDREN = ['quorum', 'lost_part_count'] as const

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
