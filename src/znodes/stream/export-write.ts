/* Writes an export. A file appears under its name only when it is complete and on disk. */

import { createHash, randomBytes } from 'node:crypto'
import { lstat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { syncDirectory } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { createFile, link, ownerOfResult, removeFile, rename } from '../../support/owner/fs.ts'
import { DIRECTORY_HINT, EXPORT_VERSION, type ExportHeader, znodeLine } from './export-format.ts'
import type { ZnodeRecord } from './record.ts'

const CHUNK_UNITS = 256 << 10

/** The trailer is produced only if `records` ends without an error. */
export async function* exportChunks(header: ExportHeader, records: AsyncIterable<ZnodeRecord>): AsyncGenerator<Buffer> {
  const hash = createHash('sha256')
  let text = `${JSON.stringify({ zkopsExport: EXPORT_VERSION, ...header })}\n`
  let znodes = 0
  for await (const record of records) {
    znodes++
    text += znodeLine(record)
    if (text.length < CHUNK_UNITS) continue
    const chunk = Buffer.from(text)
    hash.update(chunk)
    text = ''
    yield chunk
  }
  yield Buffer.from(`${text}${JSON.stringify({ end: true, znodes, sha256: hash.update(text).digest('hex') })}\n`)
}

/** Throws `refused.target-exists`. */
export async function checkNewFile(file: string): Promise<void> {
  const found = await lstat(file).catch(() => undefined)
  const hint = found?.isDirectory() ? DIRECTORY_HINT : 'Pass another --output, or remove the file.'
  if (found !== undefined) throw new ZkopsError('refused.target-exists', `${file} already exists`, { file, hint })
}

/** The file has mode 0600, and is compressed if its name ends in .gz. Throws `refused.target-exists`, `stopped.output`. */
export async function writeExportFile(file: string, chunks: AsyncIterable<Buffer>): Promise<void> {
  const temporary = join(dirname(file), `.${basename(file)}.${randomBytes(4).toString('hex')}.zkops-new`)
  try {
    const handle = await createFile(temporary, 0o600, ownerOfResult(0o600))
    try {
      for await (const chunk of chunks) await handle.writeFile(file.endsWith('.gz') ? gzipSync(chunk) : chunk)
      await handle.sync()
    } finally {
      await handle.close()
    }
    // A hard link never replaces an existing file, but some file systems do not support links.
    await link(temporary, file).catch(() => checkNewFile(file).then(() => rename(temporary, file)))
    await syncDirectory(dirname(file))
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined || error instanceof ZkopsError) throw error
    const hint = file.endsWith('/')
      ? DIRECTORY_HINT
      : 'Check that its directory exists, is writable and has free space.'
    throw new ZkopsError('stopped.output', `cannot write ${file} (${code})`, { file, hint, cause: error })
  } finally {
    await removeFile(temporary).catch(() => {})
  }
}
