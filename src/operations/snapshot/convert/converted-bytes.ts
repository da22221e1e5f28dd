/* Streams a snapshot with only the selected znodes and sessions. Znodes are copied without being decoded. */

import { requireIntact } from '../../../datadir/read/intact-snapshot.ts'
import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import type { AclTable } from '../../../formats/snapshot/acls.ts'
import type { SnapshotHeader } from '../../../formats/snapshot/header.ts'
import { createSnapshotKernel } from '../../../formats/snapshot/kernel/create.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { AFTER_DATA_BYTES, nodeIndex } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { iterateSessions, type SessionTable, sessionTable } from '../../../formats/snapshot/sessions.ts'
import { type SnapshotBlocks, type SnapshotStart, snapshotWriter } from '../../../formats/snapshot/writer.ts'
import { type Selection, type Selector, selector } from './selection.ts'

/** `blocks` gets the digest of the written znodes. A chunk is valid until the next is requested. Throws `input.*`. */
export async function* convertedBytes(
  snapshot: ReadableSnapshot,
  selection: Selection,
  blocks: (digest: bigint) => SnapshotBlocks,
  options: ReadSnapshotOptions,
): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  const writer = snapshotWriter(createSnapshotKernel(), (piece) => pieces.push(piece))
  const gather = keptNodeCollector(selector(selection))
  let header: SnapshotHeader | undefined
  let sessions = sessionTable(new Uint8Array())
  for await (const part of readSnapshot(snapshot, options)) {
    switch (part.kind) {
      case 'header':
        header = part.header
        break
      case 'sessions':
        if (!selection.dropSessions) sessions = part.sessions
        break
      case 'acls':
        writer.begin(snapshotStart(header, sessions, part.acls))
        break
      case 'nodes': {
        const keptBytes = gather(part)
        if (keptBytes.length > 0) writer.rawNodes(keptBytes)
        break
      }
      case 'end':
        requireIntact(part, snapshot.file)
        writer.end(blocks(writer.digest()))
    }
    yield* pieces.splice(0)
  }
}

function snapshotStart(header: SnapshotHeader | undefined, sessions: SessionTable, table: AclTable): SnapshotStart {
  const acls = [...table.refs()].map((ref) => [ref, table.list(ref)!] as const)
  const start = { sessions: iterateSessions(sessions), sessionCount: sessions.count, acls }
  return header === undefined ? start : { ...start, header }
}

/** Returns a function that concatenates the kept znodes of a batch. Its result is valid until the next call. */
function keptNodeCollector(selector: Selector): (batch: NodeBatch) => Uint8Array {
  let buffer = new Uint8Array()
  return (batch) => {
    const { bytes, table, count } = batch
    const end = (row: number) => table[row * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES
    const batchBytes = bytes.subarray(nodeIndex(batch, 0), end(count - 1))
    if (!selector.selects) return batchBytes
    // Batch sizes vary slightly, so spare capacity avoids frequent reallocation.
    if (buffer.length < batchBytes.length) buffer = new Uint8Array(2 * batchBytes.length)
    let usedBytes = 0
    // Each run of kept rows is copied at once. The increment skips the rejected row that ends a run.
    for (let row = 0; row < count; row++) {
      const firstRow = row
      while (row < count && selector.keeps(batch, row)) row++
      if (row === firstRow) continue
      const run = bytes.subarray(nodeIndex(batch, firstRow), end(row - 1))
      buffer.set(run, usedBytes)
      usedBytes += run.length
    }
    return buffer.subarray(0, usedBytes)
  }
}
