/* Loads a snapshot file into a tree. */
import { FormatError } from '../../formats/errors.ts'
import { openSource } from '../../io/byte-source.ts'
import { isCode, type ZkopsError } from '../../support/errors.ts'
import { MAX_TREE_BYTES } from '../../tree/capacity.ts'
import { type LoadedSnapshot, loadSnapshot } from '../../tree/load.ts'
import type { Tree } from '../../tree/tree.ts'

/** A znode takes less than twice its size in the file, so the tree of a smaller file always fits. */
const SIZE_CHECK_THRESHOLD_BYTES = MAX_TREE_BYTES / 2

/** Returns an error when the snapshot is not intact. Throws `input.too-large`, and `input.*` of the file. */
export async function loadFile(tree: Tree, file: string, signal: AbortSignal): Promise<LoadedSnapshot | ZkopsError> {
  const source = await openSource(file, signal)
  try {
    if ((source.sizeBytes ?? 0) >= SIZE_CHECK_THRESHOLD_BYTES) {
      const { checkTreeSize } = await import('./tree-size.ts')
      await checkTreeSize(file, signal)
    }
    return await loadSnapshot(tree, source.read, 0)
  } catch (error) {
    const broken = error instanceof FormatError || isCode(error, 'input.compression')
    if (broken) return error
    throw error
  } finally {
    await source.close()
  }
}
