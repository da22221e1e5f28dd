/* Finds sequence counters that would reuse a number. Copying a tree by recreating its znodes resets the counters. */

import { ascending } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import { childCreateCount } from '../../znodes/source.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import { findSuspectBlockCounters, type UsedNumbers } from './block-counters.ts'
import type { TableNodes } from './layout.ts'

export interface CounterBehind {
  /** @description Relative to the table, such as block_numbers/202601 or log. */
  readonly znode: string
  /** @description The number that the counter assigns next; 0 if the znode does not exist. */
  readonly next: Count
  /** @description The highest number that is in use. */
  readonly highest: Count
}

/** The highest number if none is in use. Every counter is above it. */
const NONE_USED = -1
const KEEPER_MARKER = '/keeper/api_version'

/** Finds the counters that are not above the highest number in use in the survey, and maps each to that number. */
export function suspectCounters(
  nodes: TableNodes,
  usedNumbers: UsedNumbers,
  report: Report,
): ReadonlyMap<string, number> {
  const suspects = findSuspectBlockCounters(nodes.block_numbers, usedNumbers, report)
  // Entries that were read may have been deleted from the log, so the replicas' pointers count as used numbers too.
  const lastReadEntries = usedNumbers.replicas.map(({ replica }) => (replica.logPointer ?? 0) - 1)
  const highestUsed = {
    log: Math.max(usedNumbers.log.at(-1) ?? NONE_USED, ...lastReadEntries),
    mutations: usedNumbers.mutations.at(-1) ?? NONE_USED,
  }
  for (const name of ['log', 'mutations'] as const) {
    const directory = nodes[name]
    const highest = highestUsed[name]
    if (directory === undefined) continue
    // The counter is the number of children ever created, so a value below the current child count cannot be trusted.
    const next = directory.creates
    const isPlausible = next !== null && next >= directory.childCount
    if (isPlausible && next <= highest) suspects.set(name, highest)
  }
  return suspects
}

/** A live walk reads a counter before its children, so a suspect counter must be confirmed by a second read. */
export async function confirmCounters(
  root: TreeNode,
  suspects: ReadonlyMap<string, number>,
  context: Context,
): Promise<readonly CounterBehind[]> {
  const isKeeper = (await context.stat(KEEPER_MARKER)) !== 'missing'
  const countersBehind: CounterBehind[] = []
  const uncheckedZnodes: string[] = []
  const sortedSuspects = [...suspects].sort(([a], [b]) => ascending(a, b))
  const stats = await Promise.all(sortedSuspects.map(([znode]) => context.stat(root.below(znode))))
  for (const [i, [znode, highest]] of sortedSuspects.entries()) {
    const counterZnode = stats[i]!
    if (counterZnode === 'unreadable') {
      context.report.unreadable(root.below(znode))
      continue
    }
    const next = counterZnode === 'missing' ? 0 : childCreateCount(counterZnode)
    if (next > highest) continue
    // Keeper's converter preserves ZooKeeper's stored cversion, so the real counter can be twice the reported value. If
    // that would be high enough, the counter is reported as unchecked instead of behind.
    const maxRealNext = 2 * next + 1
    if (isKeeper && next > 0 && maxRealNext > highest) uncheckedZnodes.push(znode)
    else countersBehind.push({ znode, next, highest })
  }
  if (uncheckedZnodes.length > 0) {
    const message = `the counter ${uncheckedZnodes[0]} of table ${root.path} was not checked: ClickHouse Keeper does not report it exactly`
    context.report.notChecked(
      root.path,
      message,
      'Insert a row into the partition, and check that ClickHouse has kept it.',
    )
  }
  return countersBehind
}
