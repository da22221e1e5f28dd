/* Encodes row groups into an open Parquet file, in a second thread where that is possible. */

import type { FileHandle } from 'node:fs/promises'
import { groupEncoder, StreamWriter } from '../../formats/parquet/encoder.ts'
import { MAGIC, parquetFooter } from '../../formats/parquet/footer.ts'
import type { GroupMetadata, ParquetOutput, RowGroup } from '../../formats/parquet/types.ts'
import { writeFully } from '../../io/pieces.ts'
import { backgroundSyncs } from '../../io/replace-file.ts'
import { coreCount } from '../../support/thread.ts'
import { type EncoderThread, startEncoderThread } from './parquet-thread.ts'

export interface OpenParquetOutput extends ParquetOutput {
  /** Resolves when all written data is on disk. */
  sync(): Promise<void>
  /** Must be awaited before the file is closed. */
  stop(): Promise<void>
}

/** The library copies each page several times, so pages above this size leave no memory for a second thread. */
const LARGE_PAGE_BYTES = 2 << 20

/** The returned methods throw file system errors unchanged. */
export function parquetOutput(handle: FileHandle, createdBy: string): OpenParquetOutput {
  const write = (bytes: Uint8Array): void => writeFully(handle.fd, bytes)
  const encode = groupEncoder(write)
  const syncs = backgroundSyncs(handle)
  let footer: ReturnType<typeof parquetFooter> | undefined
  let thread: EncoderThread | undefined
  let offset = MAGIC.length
  write(MAGIC)

  const addToFooter = (metadata: GroupMetadata | undefined): void => {
    if (metadata === undefined) return
    footer!.add(metadata)
    offset += Number(metadata.total_compressed_size)
  }
  const writeGroup = (group: RowGroup): void => {
    footer ??= parquetFooter(group.schema, createdBy)
    // The previous group must be complete, because its size determines this group's offset.
    addToFooter(thread?.collect())
    if (group.rows === 0) return
    if (hasLargePage(group)) void thread?.stop()
    if (thread?.isReady()) thread.send(group, offset)
    else addToFooter(encode(group, offset))
  }
  return {
    add(group) {
      if (coreCount() > 1 && !hasLargePage(group)) thread ??= startEncoderThread(handle.fd)
      writeGroup(group)
      syncs.wrote()
    },
    finish(group) {
      writeGroup(group)
      addToFooter(thread?.collect())
      const output = new StreamWriter(write)
      footer!.write(output)
      output.finish()
    },
    sync: syncs.finish,
    stop: async () => thread?.stop(),
  }
}

function hasLargePage({ chunks }: RowGroup): boolean {
  return chunks.some(({ pages }) => pages.some(({ values }) => values.byteLength > LARGE_PAGE_BYTES))
}
