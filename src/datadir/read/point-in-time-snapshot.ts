import { chunkSource } from '../../io/byte-source.ts'
import type { DataInput } from '../resolve/input.ts'
import { snapshotFile } from '../snapshot-files.ts'
import { treeBytes } from '../write/tree-bytes.ts'
import { openTree } from './open-tree.ts'
import type { UsableSnapshot } from './usable-snapshot.ts'

/** Presents the tree at a point in time as a snapshot that can be read repeatedly. Throws like `openTree`. */
export async function pointInTimeSnapshot(input: DataInput): Promise<UsableSnapshot> {
  const { tree, sources, zxid, snapshot, logs, digests, findings, replay } = await openTree(input)
  // Nothing was replayed, so use the file itself, which has the real offsets and format.
  if (snapshot !== null && replay.txns === 0) return { snapshot: snapshotFile(snapshot.file), logs, findings }
  const content = {
    tree,
    sources,
    sessions: tree.sessions(),
    zxid: zxid!,
    blocks: { digest: digests, lastZxid: (snapshot?.lastZxid ?? null) !== null },
  }
  const open = (signal: AbortSignal) => chunkSource(treeBytes(content, signal))
  const file = snapshot?.file ?? logs[0]!
  return { snapshot: { file, nameZxid: zxid, namedForm: null, stray: false, open }, logs, findings }
}
