/* Loads a snapshot file into a tree, or only the part that a command reads. */

import { stat } from 'node:fs/promises'
import { FormatError } from '../../formats/errors.ts'
import { openSource, resolveStdinPath } from '../../io/byte-source.ts'
import { deferredFiles } from '../../io/deferred-files.ts'
import { isCode, type ZkopsError } from '../../support/errors.ts'
import { MAX_TREE_BYTES } from '../../tree/capacity.ts'
import { type LoadedSnapshot, loadSnapshot } from '../../tree/load.ts'
import type { Tree } from '../../tree/tree.ts'
import type { SnapshotFile } from '../data-files.ts'
import type { ReadOptions } from './read-logs.ts'

/** A znode takes less than twice its size in the file, so the tree of a smaller file always fits. */
const SIZE_CHECK_THRESHOLD_BYTES = MAX_TREE_BYTES / 2

/** Returns an error when the snapshot is not intact. Throws `input.too-large`, and `input.*` of the file. */
export async function loadFile(tree: Tree, file: string, signal: AbortSignal): Promise<LoadedSnapshot | ZkopsError> {
  const source = deferredFiles.get(file)?.arriving() ?? (await openSource(file, signal))
  try {
    if ((source.sizeBytes ?? 0) >= SIZE_CHECK_THRESHOLD_BYTES) {
      const { checkTreeSize } = await import('./tree-size.ts')
      await checkTreeSize(file, signal)
    }
    return await loadSnapshot(tree, source.read, 0)
  } catch (error) {
    const isDamaged = error instanceof FormatError || isCode(error, 'input.compression')
    if (isDamaged) return error
    throw error
  } finally {
    await source.close()
  }
}

/** A part of a tree: a znode and its ancestors. */
export interface TreeFocus {
  readonly path: string
  /** Includes the children of the znode. */
  readonly children: boolean
  /** Smaller files are loaded completely. Tests lower this threshold. */
  readonly minBytes?: number
}

interface FocusOptions extends Pick<ReadOptions, 'juteMaxbuffer' | 'signal'> {
  readonly focus?: TreeFocus | undefined
}

/** Below these sizes the whole tree is small, and loading it takes about as long as starting a second kernel. */
const MIN_PLAIN_BYTES = 16 << 20
const MIN_COMPRESSED_BYTES = 1 << 20

/**
 * Loads only the focus into an empty tree. Returns undefined, with the tree still empty, if the whole snapshot has to be
 * loaded. `isFinal` returns true if no transaction will be applied to the tree.
 */
export async function loadFocus(
  tree: Tree,
  snapshot: SnapshotFile,
  { focus, juteMaxbuffer, signal }: FocusOptions,
  isFinal: () => Promise<boolean> = async () => true,
): Promise<LoadedSnapshot | undefined> {
  if (focus === undefined) return undefined
  const minBytes = focus.minBytes ?? (snapshot.namedForm === 'none' ? MIN_PLAIN_BYTES : MIN_COMPRESSED_BYTES)
  const sizeBytes = await rereadableSize(snapshot.file)
  if (sizeBytes === undefined || sizeBytes < minBytes) return undefined
  if (!(await isFinal())) return undefined

  const { loadPartial } = await import('./partial-tree.ts')
  const loaded = await loadPartial(tree, snapshot, focus, { juteMaxbuffer, signal })
  if (loaded === undefined) tree.kernel.reset()
  return loaded
}

/** The size of a file that can be read more than once. Undefined for a pipe, and for a file that cannot be opened. */
export async function rereadableSize(file: string): Promise<number | undefined> {
  const resolvedFile = resolveStdinPath(file)
  const stats = resolvedFile === '-' ? undefined : await stat(resolvedFile).catch(() => undefined)
  return stats?.isFile() ? stats.size : undefined
}
