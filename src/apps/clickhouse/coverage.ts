/* Lists the ClickHouse znodes that the checks cover, and those that a live walk can skip. */

import { baseName, parentPath } from '../../support/znode-path.ts'
import type { Skipped } from '../../znodes/source.ts'
import { covered, uncoveredIn } from '../coverage.ts'
import { OPTIONAL_CHILDREN, STATE_CHILDREN, TABLE_CHILDREN } from './layout.ts'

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
  if (!isInReplica) return undefined
  const mustBeWalked = name === 'is_active' || name === 'queue' || name === 'parts'
  return mustBeWalked ? false : 'stat'
}
