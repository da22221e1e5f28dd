/* Replaces the server list in a tree that is about to be written. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { temporaryError } from '../../io/temporary-directory.ts'
import type { SnapshotContent } from './tree-bytes.ts'

/**
 * Replaces the value of /zookeeper/config, which no digest covers, and which a leader without reconfigEnabled serves as
 * it is. Clients such as Curator follow the addresses in it, so the original value would lead them to the original
 * members. The value is kept in `directory` until the tree is written.
 */
export async function withMembership<T extends SnapshotContent>(
  content: T,
  entries: readonly string[],
  directory: string,
): Promise<T> {
  const { tree, sources } = content
  const row = tree.kernel.find(Buffer.from('/zookeeper/config'))
  const hasConfigZnode = row !== 0
  if (!hasConfigZnode) return content
  const text = entries.length === 0 ? '' : [...entries, 'version=0'].join('\n')
  const file = join(directory, 'membership')
  await writeFile(file, text, { mode: 0o600 }).catch((error) => Promise.reject(temporaryError(error)))

  // A tree stores only where its values are, so the file becomes another source and the znode is pointed at it.
  const location = { source: sources.length, offset: 0, length: Buffer.byteLength(text) }
  const kernel = { ...tree.kernel, value: (other: number) => (other === row ? location : tree.kernel.value(other)) }
  return { ...content, tree: { ...tree, kernel }, sources: [...sources, file] }
}
