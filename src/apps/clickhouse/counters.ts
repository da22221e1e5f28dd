/* Finds sequence counters that would reuse a number. Copying a tree by recreating its znodes resets the counters. */
import type { Count } from '../../support/json-types.ts'
import { childCreateCount } from '../../znodes/source.ts'
import type { Context } from '../application.ts'
import { compareText, type TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import type { TableNodes } from './layout.ts'
import { ascii, summarizeParts } from './parts.ts'
import type { ReplicaFacts } from './replica.ts'

export interface CounterBehind {
  /** @description Relative to the table, such as block_numbers/202601 or log. */
  readonly znode: string
  /** @description The number that the counter assigns next; 0 if the znode does not exist. */
  readonly next: Count
  /** @description The highest number that is in use. */
  readonly highest: Count
}

export interface UsedNumbers {
  readonly replicas: readonly ReplicaFacts[]
  readonly log: readonly number[]
  readonly mutations: readonly number[]
}

const PATCH_PREFIX = /^patch-[0-9a-f]{32}-/
const KEEPER = '/keeper/api_version'

/** Finds the counters that are not above the highest number in use in the survey, and maps each to that number. */
export function suspectCounters(
  nodes: TableNodes,
  usedNumbers: UsedNumbers,
  report: Report,
): ReadonlyMap<string, number> {
  const suspects = suspectBlocks(nodes.block_numbers, usedNumbers, report)
  // A replica's log pointer remains after the entries that it has read are deleted.
  const lastReadEntries = usedNumbers.replicas.map(({ replica }) => (replica.logPointer ?? 0) - 1)
  const used = {
    log: Math.max(usedNumbers.log.at(-1) ?? -1, ...lastReadEntries),
    mutations: usedNumbers.mutations.at(-1) ?? -1,
  }
  for (const name of ['log', 'mutations'] as const) {
    const directory = nodes[name]
    const highest = used[name]
    if (directory === undefined) continue
    const next = directory.creates
    if (next !== null && next >= directory.childCount && next <= highest) suspects.set(name, highest)
  }
  return suspects
}

/** A live walk reads a counter before its children, so a suspect counter must be confirmed by a second read. */
export async function confirmCounters(
  root: TreeNode,
  suspects: ReadonlyMap<string, number>,
  context: Context,
): Promise<readonly CounterBehind[]> {
  const isKeeper = (await context.stat(KEEPER)) !== 'missing'
  const behind: CounterBehind[] = []
  const undecided: string[] = []
  const sorted = [...suspects].sort(([a], [b]) => compareText(a, b))
  const stats = await Promise.all(sorted.map(([znode]) => context.stat(root.below(znode))))
  for (const [i, [znode, highest]] of sorted.entries()) {
    const found = stats[i]!
    if (found === 'unreadable') {
      context.report.unreadable(root.below(znode))
      continue
    }
    const next = found === 'missing' ? 0 : childCreateCount(found)
    if (next > highest) continue
    // Keeper's converter preserves ZooKeeper's stored cversion, so the real counter can be twice the reported value.
    if (isKeeper && 2 * next + 1 > highest && next > 0) undecided.push(znode)
    else behind.push({ znode, next, highest })
  }
  if (undecided.length > 0) {
    const message = `the counter ${undecided[0]} of table ${root.path} was not checked: ClickHouse Keeper does not report it exactly`
    context.report.notChecked(
      root.path,
      message,
      'Insert a row into the partition, and check that ClickHouse has kept it.',
    )
  }
  return behind
}

function suspectBlocks(counters: TreeNode | undefined, usedNumbers: UsedNumbers, report: Report): Map<string, number> {
  const suspects = new Map<string, number>()
  if (counters === undefined || counters.unreadable) return suspects
  const byName = new Map<string, TreeNode>()
  counters.eachChildName((name, at) => byName.set(ascii(name, name.length), counters.childAt(at)))
  const isPartition = (id: string): boolean => byName.has(id)
  const partsOf = (replicas: readonly ReplicaFacts[]): TreeNode[] => replicas.flatMap(({ parts }) => parts ?? [])
  const directories = partsOf(filterOrAll(usedNumbers.replicas, ({ replica }) => replica.lost !== true))
  const { partitions, invalid } = summarizeParts(directories, isPartition)
  if (invalid !== null) {
    const part = directories.map((directory) => directory.child(invalid)).find((node) => node !== undefined)
    if (part !== undefined) report.unparsable(part.path, 'the name of a part', part.dataBytes)
  }

  let current: ReadonlyMap<string, unknown> | undefined
  const check = (id: string, highest: number): void => {
    if (highest < 0) return
    const counter = byName.get(id)
    if (counter === undefined) {
      // A stopped replica still lists the parts of a partition that has since been removed (DROP and FORGET PARTITION).
      const running = filterOrAll(usedNumbers.replicas, ({ replica }) => replica.active === true)
      current ??= summarizeParts(partsOf(running), isPartition).partitions
      if (!current.has(id)) return
    } else if ((counter.creates ?? Number.POSITIVE_INFINITY) > highest) {
      return
    }
    const znode = `block_numbers/${id}`
    suspects.set(znode, Math.max(highest, suspects.get(znode) ?? 0))
  }

  for (const [id, { block, mutation }] of partitions) {
    const base = id.replace(PATCH_PREFIX, '')
    check(isPartition(id) ? id : base, block)
    // An attached part can keep the mutation version of another table, which matters only if this one has mutations.
    if (usedNumbers.mutations.length > 0) check(base, mutation)
  }
  return suspects
}

/** The items that pass the test, or all if none does. */
function filterOrAll<T>(items: readonly T[], test: (item: T) => boolean): readonly T[] {
  return items.some(test) ? items.filter(test) : items
}
