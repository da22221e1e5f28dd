/* Writes a Parquet export file. It is renamed to its final name only when it is complete and synced. */

import { rmSync } from 'node:fs'
import { type FileHandle, open, rename, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { groupEncoder, StreamWriter } from '../../formats/parquet/encoder.ts'
import { MAGIC, parquetFooter } from '../../formats/parquet/footer.ts'
import type { GroupMetadata, ParquetOutput, RowGroup } from '../../formats/parquet/types.ts'
import { writeFully } from '../../io/pieces.ts'
import { backgroundSyncs, syncDirectory, writeError } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import { readAndClose } from '../../support/limits.ts'
import { coreCount } from '../../support/thread.ts'
import { resolveRealPath } from '../target-checks.ts'
import { type EncoderThread, startEncoderThread } from './parquet-thread.ts'

interface OpenParquetOutput extends ParquetOutput {
  /** Resolves when all written data is on disk. */
  sync(): Promise<void>
  /** Must be awaited before the file is closed. */
  stop(): Promise<void>
}

/** The library copies each page several times, so pages above this size leave no memory for a second thread. */
const LARGE_PAGE_BYTES = 2 << 20

/** The returned methods throw file system errors unchanged. */
async function parquetOutput(handle: FileHandle, createdBy: string): Promise<OpenParquetOutput> {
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
      syncs.wrote()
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

export interface ParquetFileOptions {
  readonly file: string
  /** The version of zkops. */
  readonly version: string
  /** Makes the file readable only by its owner. */
  readonly isPrivate: boolean
}

const CREATED_BY = 'zkops version '
/** The `created_by` field is within this distance of the end of a file. */
const TAIL_BYTES = 512

/**
 * Calls `fill` and returns its result. An earlier export is replaced, and any other file is refused. Throws
 * `refused.target-exists`, `refused.server-directory`, `stopped.output` and what `fill` throws.
 */
export async function writeParquetFile<T>(
  { file, version, isPrivate }: ParquetFileOptions,
  fill: (output: ParquetOutput) => Promise<T>,
): Promise<T> {
  const fail = (error: unknown): never => {
    const hint = `No changes were made. Check that the directory ${dirname(file)} exists, is writable and has free space.`
    throw writeError(error, file, hint)
  }
  const target = await resolveRealPath(file)
  await checkTarget(file, target).catch(fail)
  limitHeapGrowth()
  const temporary = join(dirname(target), `.${basename(target)}.${process.pid}.zkops-new`)
  const discard = (): void => rmSync(temporary, { force: true })
  const handle = await open(temporary, 'wx', isPrivate ? 0o600 : 0o666).catch(fail)
  process.once('exit', discard)
  const guarded = (write: (group: RowGroup) => void) => (group: RowGroup) => {
    try {
      write(group)
    } catch (error) {
      fail(error)
    }
  }
  let output: OpenParquetOutput | undefined
  try {
    output = await parquetOutput(handle, `${CREATED_BY}${version}`).catch(fail)
    const result = await fill({ add: guarded(output.add), finish: guarded(output.finish) })
    await output.sync().catch(fail)
    await rename(temporary, target).catch(fail)
    await syncDirectory(dirname(target)).catch(fail)
    return result
  } finally {
    await output?.stop()
    await handle.close()
    process.off('exit', discard)
    discard()
  }
}

async function checkTarget(file: string, target: string): Promise<void> {
  if (basename(dirname(target)) === 'version-2') {
    throw new ZkopsError('refused.server-directory', `${file} would be in a server's version-2 directory`, {
      file,
      hint: 'Specify a file in another directory.',
    })
  }
  const found = await stat(target).catch((error) => {
    if (systemErrorCode(error) !== 'ENOENT') throw error
  })
  if (!found) return
  const isReplaceable = found.isFile() && (found.size === 0 || (await isExport(target, found.size)))
  if (isReplaceable) return
  throw new ZkopsError('refused.target-exists', `${file} already exists and is not a Parquet file written by zkops`, {
    file,
    hint: 'Specify a different file.',
  })
}

async function isExport(file: string, size: number): Promise<boolean> {
  const length = Math.min(size, TAIL_BYTES)
  const tail = (await readAndClose(await open(file, 'r'), length, size - length)).toString('latin1')
  return tail.endsWith('PAR1') && tail.includes(CREATED_BY)
}
