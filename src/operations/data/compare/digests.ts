/* data compare --trees. Digests are comparable only at the same zxid, so a member that is ahead is restored to it. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { compareFinding } from '../findings.ts'
import { restoreTree } from '../member-tree.ts'
import type { MemberTrees } from './trees.ts'

export interface ComparedTree {
  readonly directory: string
  readonly zxid: bigint
  /** Null if the tree cannot be restored at that zxid. */
  readonly digest: bigint | null
}

/** Returns the digests for --trees, taken at the highest zxid that all members reach. */
export async function commonDigests(
  { trees }: MemberTrees,
  zxid: bigint,
  options: ReadOptions,
): Promise<{ readonly trees: readonly ComparedTree[]; readonly findings: readonly Finding[] }> {
  const findings: Finding[] = []
  const digests: ComparedTree[] = []
  for (const { location, restored } of trees) {
    const { directory } = location
    // Only a tree that is past `zxid` has to be restored again. A member without any tree has no digest.
    const isAlreadyRestored = restored === null || restored.zxid <= zxid
    const tree = isAlreadyRestored ? restored : await restoreTree(location, options, zxid)
    if (tree === null && !isAlreadyRestored) {
      const message = `cannot restore the tree at ${hex64(zxid)}: no usable snapshot is that old`
      findings.push(
        compareFinding('compare.no-tree', 'warning', message, {
          file: directory,
          zxid,
          remedy: 'No action is needed: the newest trees were compared instead.',
        }),
      )
    }
    digests.push({ directory, zxid, digest: tree?.digest ?? null })
  }
  return { trees: digests, findings }
}
