/*
 * Compares the block counter of each partition with the numbers in the names of its parts. The counter is the number of
 * children ever created in `block_numbers/PARTITION`. It is suspect if it is missing, or would assign a number that is
 * in use.
 */

import type { TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import { ascii, summarizeParts } from './parts.ts'
import type { ReplicaFacts } from './replica.ts'

export interface UsedNumbers {
  readonly replicas: readonly ReplicaFacts[]
  readonly log: readonly number[]
  readonly mutations: readonly number[]
}

/** The partition of a patch part is named after the partition that it patches. */
const PATCH_PREFIX = /^patch-[0-9a-f]{32}-/

/** Maps the znode of each suspect counter, relative to the table, to the highest number in use. */
export function findSuspectBlockCounters(
  counters: TreeNode | undefined,
  usedNumbers: UsedNumbers,
  report: Report,
): Map<string, number> {
  const suspects = new Map<string, number>()
  if (counters === undefined || counters.unreadable) return suspects
  const counterByPartition = new Map<string, TreeNode>()
  counters.eachChildName((name, at) => counterByPartition.set(ascii(name, name.length), counters.childAt(at)))
  const isPartition = (id: string): boolean => counterByPartition.has(id)
  const directories = partDirectoriesOf(filterOrAll(usedNumbers.replicas, ({ replica }) => replica.lost !== true))
  const { partitions, invalid } = summarizeParts(directories, isPartition)
  if (invalid !== null) reportInvalidPart(directories, invalid, report)

  const isOnActiveReplica = activePartitionTest(usedNumbers.replicas, isPartition)
  const isBehind = (id: string, highest: number): boolean => {
    if (highest < 0) return false
    const counter = counterByPartition.get(id)
    // A stopped replica still lists the parts of a partition that has since been removed (DROP and FORGET PARTITION),
    // so a missing counter is suspect only if an active replica has the partition.
    if (counter === undefined) return isOnActiveReplica(id)
    return counter.creates !== null && counter.creates <= highest
  }

  const hasMutations = usedNumbers.mutations.length > 0
  for (const [id, { block, mutation }] of partitions) {
    const patchedId = id.replace(PATCH_PREFIX, '')
    const blockCounterId = isPartition(id) ? id : patchedId
    if (isBehind(blockCounterId, block)) addSuspect(suspects, blockCounterId, block)
    // An attached part can keep the mutation version of another table, which matters only if this one has mutations.
    if (hasMutations && isBehind(patchedId, mutation)) addSuspect(suspects, patchedId, mutation)
  }
  return suspects
}

function addSuspect(suspects: Map<string, number>, partitionId: string, highest: number): void {
  const znode = `block_numbers/${partitionId}`
  suspects.set(znode, Math.max(highest, suspects.get(znode) ?? 0))
}

type PartitionTest = (id: string) => boolean

/** Tests whether an active replica, or any if none is active, has a partition. The first call scans the parts. */
function activePartitionTest(replicas: readonly ReplicaFacts[], isPartition: PartitionTest): PartitionTest {
  let partitions: ReadonlyMap<string, unknown> | undefined
  return (id) => {
    const activeReplicas = filterOrAll(replicas, ({ replica }) => replica.active === true)
    partitions ??= summarizeParts(partDirectoriesOf(activeReplicas), isPartition).partitions
    return partitions.has(id)
  }
}

function reportInvalidPart(directories: readonly TreeNode[], name: string, report: Report): void {
  const part = directories.map((directory) => directory.child(name)).find((node) => node !== undefined)
  if (part !== undefined) report.unparsable(part.path, 'the name of a part', part.dataBytes)
}

function partDirectoriesOf(replicas: readonly ReplicaFacts[]): TreeNode[] {
  return replicas.flatMap(({ parts }) => parts ?? [])
}

/** The items that pass the test, or all if none does. */
function filterOrAll<T>(items: readonly T[], test: (item: T) => boolean): readonly T[] {
  return items.some(test) ? items.filter(test) : items
}
