import { chunkSource } from '../../io/byte-source.ts'
import type { Finding } from '../../support/finding.ts'
import { findSnapshots, snapshotFile } from '../data-files.ts'
import type { DataInput } from '../resolve/input.ts'
import { openAnySize } from './open-tree.ts'
import type { ReadableSnapshot } from './read-snapshot.ts'
import { REACHED, type TreeReach } from './tree-reach.ts'

export interface UsableSnapshot {
  readonly snapshot: ReadableSnapshot
  /** The logs that contributed transactions to the snapshot. */
  readonly logs: readonly string[]
  readonly reach: TreeReach
  readonly findings: readonly Finding[]
}

/**
 * Presents the tree of `openTree` as a snapshot that can be read repeatedly. A file by itself is used as it is, even if
 * it is damaged. Throws like `openTree`.
 */
export async function usableSnapshot(input: DataInput): Promise<UsableSnapshot> {
  if (input.kind === 'file' && !input.replayed) {
    return { snapshot: (await findSnapshots(input.location))[0]!, logs: [], reach: REACHED, findings: [] }
  }
  // Without logs, the caller streams the file, so the tree need not fit into memory.
  const focus = input.logs.length === 0 ? { path: '/', children: false } : undefined
  const { tree, sources, zxid, snapshot, logs, digests, findings, replay, reach } = await openAnySize({
    ...input,
    focus,
  })
  // Nothing was replayed, so use the file itself, which has the real offsets and format.
  if (snapshot !== null && replay.txns === 0) return { snapshot: snapshotFile(snapshot.file), logs, reach, findings }
  const content = {
    tree,
    sources,
    sessions: tree.sessions(),
    zxid: zxid!,
    blocks: { digest: digests, lastZxid: snapshot !== null && snapshot.lastZxid !== null },
  }
  const { treeBytes } = await import('../write/tree-bytes.ts')
  const open = (signal: AbortSignal) => chunkSource(treeBytes(content, signal))
  const file = snapshot?.file ?? logs[0]!
  return { snapshot: { file, nameZxid: zxid, namedForm: null, stray: false, open }, logs, reach, findings }
}
