/* Compares the Java heap of a server with the tree that it has to load. */

import type { Finding } from '../../support/finding.ts'
import { HEAP_SHARE, type TreeSize, treeHeapBytes } from '../../tree/needs.ts'
import type { Tree } from '../../tree/tree.ts'
import type { Refusal } from './log-refusals.ts'

const MIB = 2 ** 20
/** A lower bound on the objects of one znode: DataNode, its stat, two strings and two hash entries. */
const MIN_BYTES_PER_ZNODE = 220
/** The heap that zkEnv.sh sets by default. */
const LAUNCHER_HEAP_BYTES = 1000 * MIB
const HEAP_STEP_MIB = 256

export function treeSizeOf(tree: Tree): TreeSize {
  const { nodes, ephemerals } = tree.counts()
  return { dataBytes: tree.approximateDataSize(), znodes: nodes, ephemerals, watches: 0 }
}

/** The recommended heap, which is twice the size of the tree. */
export function heapFlag(size: TreeSize): string {
  return `-Xmx${Math.ceil((2 * treeHeapBytes(size)) / MIB / HEAP_STEP_MIB) * HEAP_STEP_MIB}m`
}

function exceedsHeap({ dataBytes, znodes }: TreeSize, heapBytes: number): boolean {
  return heapBytes < dataBytes + MIN_BYTES_PER_ZNODE * znodes
}

export function heapRefusal(size: TreeSize, heapBytes: number | null): Refusal | null {
  if (heapBytes === null || !exceedsHeap(size, heapBytes)) return null
  return { code: 'data.heap', message: 'java.lang.OutOfMemoryError' }
}

/**
 * Returns an error if the tree cannot fit, and a warning if it leaves too little free heap. An unknown heap (null) is
 * reported only for a tree that is too large for the launcher's default.
 */
export function heapFindings(size: TreeSize, heapBytes: number | null): readonly Finding[] {
  const treeBytes = treeHeapBytes(size)
  if (treeBytes <= HEAP_SHARE * (heapBytes ?? LAUNCHER_HEAP_BYTES)) return []
  const requirement = `the tree of ${size.znodes} znodes needs about ${Math.ceil(treeBytes / MIB)} MiB of heap`
  const common = {
    code: 'data.heap',
    evidence: { heapBytes, treeBytes, znodes: size.znodes, dataBytes: size.dataBytes },
    remedy: `Start the server with ${heapFlag(size)} or more. Otherwise find the largest subtree with zkops snapshot du, and empty it with zkops snapshot build --empty.`,
  }
  if (heapBytes === null) {
    const message = `${requirement}; the server's heap size is unknown and was not checked (pass it with --jvm-flag)`
    return [{ ...common, severity: 'warning', message }]
  }
  const cannotFit = exceedsHeap(size, heapBytes)
  const effect = cannotFit ? 'loading it fails with OutOfMemoryError' : 'the server may run out of memory'
  const message = `${requirement}, and the heap is ${Math.floor(heapBytes / MIB)} MiB: ${effect}`
  return [{ ...common, severity: cannotFit ? 'error' : 'warning', message }]
}
