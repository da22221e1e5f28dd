/*
 * A temporary file with the znode records of a snapshot, for an input that allows no random access. Batches are
 * appended in order, so a record's offset in the copy is its offset in the snapshot minus `startOffset`.
 */

import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { AFTER_DATA_BYTES, nodeIndex } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { writeFully } from '../../../io/pieces.ts'
import { temporaryDirectory, withTemporaryErrors } from '../../../io/temporary-directory.ts'

export interface NodeCopy {
  readonly file: string
  add(batch: NodeBatch): void
  /** The snapshot offset of the first copied byte. */
  startOffset(): number
  remove(): Promise<void>
}

export async function createTemporaryCopy(): Promise<NodeCopy> {
  const temporary = await temporaryDirectory('zkops-diff-')
  const file = join(temporary.directory, 'nodes')
  const handle = await open(file, 'wx', 0o600)
  let startOffset: number | undefined
  return {
    file,
    add(batch) {
      const from = nodeIndex(batch, 0)
      const to = batch.table[(batch.count - 1) * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES
      startOffset ??= from + batch.base
      withTemporaryErrors(temporary.directory, () => writeFully(handle.fd, batch.bytes.subarray(from, to)))
    },
    startOffset: () => startOffset ?? 0,
    async remove() {
      await handle.close()
      await temporary.remove()
    },
  }
}
