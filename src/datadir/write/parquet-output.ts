/* Writes row groups to an open file, on two cores if there is more than one group. */
import type { FileHandle } from 'node:fs/promises'
import { groupEncoder, StreamWriter } from '../../formats/parquet/encoder.ts'
import { MAGIC, parquetFooter } from '../../formats/parquet/footer.ts'
import type { GroupMetadata, ParquetOutput, RowGroup } from '../../formats/parquet/types.ts'
import { writeFully } from '../../io/pieces.ts'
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
export async function parquetOutput(handle: FileHandle, createdBy: string): Promise<OpenParquetOutput> {
  const write = (bytes: Uint8Array): void => writeFully(handle.fd, bytes)
  const encode = await groupEncoder(write)
  const syncs = backgroundSyncs(handle)
  let footer: ReturnType<typeof parquetFooter> | undefined
  let thread: EncoderThread | undefined
  let offset = MAGIC.length
  write(MAGIC)

  const record = (metadata: GroupMetadata | undefined): void => {
    if (metadata === undefined) return
    footer!.add(metadata)
    offset += Number(metadata.total_compressed_size)
  }
  const writeGroup = (group: RowGroup): void => {
    footer ??= parquetFooter(group.schema, createdBy)
    record(thread?.collect())
    if (group.rows === 0) return
    if (hasLargePage(group)) void thread?.stop()
    if (thread?.isReady()) thread.send(group, offset)
    else record(encode(group, offset))
  }
  return {
    add(group) {
      if (coreCount() > 1 && !hasLargePage(group)) thread ??= startEncoderThread(handle.fd)
      writeGroup(group)
      syncs.start()
    },
    finish(group) {
      writeGroup(group)
      record(thread?.collect())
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

/** Syncs while later groups are encoded. The kernel reports a failed write only once, so no error may be dropped. */
function backgroundSyncs(handle: FileHandle): { start(): void; finish(): Promise<void> } {
  let running: Promise<void> | undefined
  return {
    start() {
      running ??= handle.datasync().then(() => {
        running = undefined
      })
      // A rejected promise stays in `running`, where `finish` awaits it.
      running.catch(() => {})
    },
    async finish() {
      await running
      await handle.sync()
    },
  }
}
