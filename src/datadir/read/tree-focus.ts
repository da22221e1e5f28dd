/* Decides whether a command that reads one znode can stream the snapshot instead of loading the whole tree. */
import { stat } from 'node:fs/promises'
import { resolveStdinPath } from '../../io/byte-source.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import type { Tree } from '../../tree/tree.ts'
import type { SnapshotFile } from '../data-files.ts'

/** A part of a tree: a znode and its ancestors. */
export interface TreeFocus {
  readonly path: string
  /** Includes the children of the znode. */
  readonly children: boolean
  /** Smaller files are loaded completely. Tests lower this threshold. */
  readonly minBytes?: number
}

interface FocusOptions {
  readonly focus?: TreeFocus | undefined
  readonly juteMaxbuffer: number
  readonly signal: AbortSignal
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
  if (((await rereadableSize(snapshot.file)) ?? -1) < minBytes || !(await isFinal())) return undefined
  const { loadPartial } = await import('./partial-tree.ts')
  const loaded = await loadPartial(tree, snapshot, focus, { juteMaxbuffer, signal })
  if (loaded === undefined) tree.kernel.reset()
  return loaded
}

/** The size of a file that can be read more than once. Undefined for a pipe, and for a file that cannot be opened. */
export async function rereadableSize(file: string): Promise<number | undefined> {
  const resolvedFile = resolveStdinPath(file)
  const found = resolvedFile === '-' ? undefined : await stat(resolvedFile).catch(() => undefined)
  return found?.isFile() ? found.size : undefined
}
