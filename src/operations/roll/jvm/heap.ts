/* Decides whether a new heap size fits in the memory of a member's host, and is large enough for the data tree. */

import { parseJvmFlags } from '../../../config/jvm-env.ts'
import { heapExcess } from '../../../config/profiles/memory.ts'
import { heapFindings } from '../../../datadir/startup/heap.ts'
import { heapBytesOf, MAX_HEAP } from '../../../hosts/launcher/flags.ts'
import type { TreeSize } from '../../../tree/needs.ts'
import type { RollEnv } from '../work.ts'
import type { PlannedFlags } from './draft.ts'

export interface HeapFacts {
  readonly heapBytes: number
  readonly directBytes: number | null
  /** The heap so far, if it is set. */
  readonly presentBytes: number | null
  /** The memory of the host, or the lower limit of the server's control group. */
  readonly memoryBytes: number | undefined
  readonly tree: TreeSize | undefined
}

export interface HeapProblem {
  readonly isFatal: boolean
  readonly message: string
}

/** The heap is judged only if the roll sets it. `javaWords` are the words that the launcher will pass to Java. */
export function plannedHeapProblem(
  { draft, present, memoryBytes }: PlannedFlags,
  javaWords: readonly string[],
  env: RollEnv,
): HeapProblem | undefined {
  const flags = javaWords.filter((word) => word.startsWith('-'))
  const { heapBytes, directBytes } = parseJvmFlags('', flags)
  const setsHeap = MAX_HEAP in draft.after.flags
  if (heapBytes === null || !setsHeap) return undefined
  const presentBytes = heapBytesOf(present[MAX_HEAP])
  return heapProblem({ heapBytes, directBytes, presentBytes, memoryBytes, tree: treeOf(env) })
}

const HEAP_FROM_MEMORY = /^-XX:(?:Max|Min)RAM(?:Percentage|Fraction)?=/

/** The new flags that derive the heap from the memory. Java ignores them if it is given a size. */
export function overriddenByHeapSize({ draft }: PlannedFlags, javaWords: readonly string[]): readonly string[] {
  if (!javaWords.some((word) => word.startsWith(MAX_HEAP))) return []
  return Object.values(draft.after.flags).filter((flag): flag is string => HEAP_FROM_MEMORY.test(flag ?? ''))
}

/**
 * A growing heap is compared only with the memory, and a shrinking one only with the tree, because a step in the right
 * direction must not be refused for the limit that it moves away from. Pure.
 */
export function heapProblem({
  heapBytes,
  directBytes,
  presentBytes,
  memoryBytes,
  tree,
}: HeapFacts): HeapProblem | undefined {
  if (memoryBytes !== undefined && heapBytes > (presentBytes ?? 0)) {
    const excess = heapExcess(heapBytes, directBytes, memoryBytes)
    if (excess !== undefined) return { isFatal: excess.exceedsMemory, message: excess.message }
  }
  if (tree === undefined || heapBytes >= (presentBytes ?? Infinity)) return undefined
  const [finding] = heapFindings(tree, heapBytes)
  if (finding === undefined) return undefined
  return { isFatal: finding.severity === 'error', message: finding.message }
}

function treeOf({ observer }: RollEnv): TreeSize | undefined {
  const metrics = observer.first.members.find(({ answer }) => answer?.metrics.has('znode_count'))?.answer?.metrics
  if (metrics === undefined) return undefined
  const count = (name: string): number => metrics.get(name) ?? 0
  return {
    dataBytes: count('approximate_data_size'),
    znodes: count('znode_count'),
    ephemerals: count('ephemerals_count'),
    watches: count('watch_count'),
  }
}
