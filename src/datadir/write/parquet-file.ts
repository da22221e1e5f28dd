/* Writes a Parquet export file with mode 0600. It is renamed to its final name only when it is complete and synced. */

import { rmSync } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { ParquetOutput } from '../../formats/parquet/types.ts'
import { syncDirectory, writeError } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import { readAndClose } from '../../support/limits.ts'
import { realPathForWrite } from '../../support/owner/control.ts'
import { createFile, ownerOfResult, rename } from '../../support/owner/fs.ts'
import { type OpenParquetOutput, parquetOutput } from './parquet-output.ts'

export interface ParquetFileOptions {
  readonly file: string
  /** The version of zkops. */
  readonly version: string
}

const CREATED_BY = 'zkops version '
/** The `created_by` field is within this distance of the end of a file. */
const TAIL_BYTES = 512

/**
 * Calls `fill` and returns its result. An earlier export is replaced, and any other file is refused. Throws
 * `refused.target-exists`, `refused.server-directory`, `stopped.output` and what `fill` throws.
 */
export async function writeParquetFile<T>(
  { file, version }: ParquetFileOptions,
  fill: (output: ParquetOutput) => Promise<T>,
): Promise<T> {
  const fail = (error: unknown): never => {
    const hint = `No changes were made. Check that the directory ${dirname(file)} exists, is writable and has free space.`
    throw writeError(error, file, hint)
  }
  const target = realPathForWrite(file)
  await checkTarget(file, target).catch(fail)
  limitHeapGrowth()
  const temporary = join(dirname(target), `.${basename(target)}.${process.pid}.zkops-new`)
  // An exit handler cannot wait for the owner. No file elsewhere has this name, so a link cannot misdirect the removal.
  const discard = (): void => rmSync(temporary, { force: true })
  const handle = await createFile(temporary, 0o600, ownerOfResult(0o600)).catch(fail)
  process.once('exit', discard)
  const withWriteErrors = <T>(write: () => T): T => {
    try {
      return write()
    } catch (error) {
      return fail(error)
    }
  }
  let output: OpenParquetOutput | undefined
  try {
    output = withWriteErrors(() => parquetOutput(handle, `${CREATED_BY}${version}`))
    const { add, finish } = output
    const result = await fill({
      add: (group) => withWriteErrors(() => add(group)),
      finish: (group) => withWriteErrors(() => finish(group)),
    })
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
  const stats = await stat(target).catch((error) => {
    if (systemErrorCode(error) !== 'ENOENT') throw error
  })
  if (!stats) return
  const isReplaceable = stats.isFile() && (stats.size === 0 || (await isExport(target, stats.size)))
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
