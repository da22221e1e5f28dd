/* Reads and validates an export file as a stream. */

import { createHash } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { parseLine } from '../../change/znodes/json.ts'
import { readLineBatches } from '../../change/znodes/lines.ts'
import { DerivedCounter } from '../../change/znodes/sequence.ts'
import { openSource } from '../../io/byte-source.ts'
import { ZkopsError } from '../../support/errors.ts'
import { extractedArchiveOf } from '../../support/extracted-archives.ts'
import { statOf } from '../../support/file-status.ts'
import { DIRECTORY_HINT, type ExportHeader } from './export-format.ts'
import { readExport } from './export-parse.ts'
import type { ZnodeRecord } from './record.ts'

export interface ExportFile {
  readonly header: ExportHeader
  /** Can be iterated once. It throws `input.export` before it ends if any part of the file is invalid. */
  readonly records: AsyncIterable<ZnodeRecord>
  /** Valid after the last record. True if counters were derived from a file that has had znodes removed. */
  hasLowCounters(): boolean
  /** Releases the file if its records were not read to the end. */
  close(): void
}

export interface ReadExportOptions {
  /** Ignores the count and the checksum in the trailer. */
  readonly edited: boolean
  readonly signal: AbortSignal
}

const SNIFF_BYTES = 8

/** Whether a file begins like JSON. A pipe cannot be examined, and counts as an export. */
export async function looksLikeExport(file: string): Promise<boolean> {
  const stats = statOf(file)
  if (!stats?.isFile()) {
    const isPipeOrDevice = stats?.isDirectory() === false
    return file === '-' || isPipeOrDevice
  }
  const source = await openSource(file)
  const start = Buffer.alloc(SNIFF_BYTES)
  const count = await source
    .read(start)
    .catch(() => 0)
    .finally(() => source.close())
  return start.toString('utf8', 0, count).trimStart().startsWith('{')
}

/** Whether the last line is a trailer with the checksum of all other bytes, as in an unmodified file. */
async function isUnaltered(file: string, signal: AbortSignal): Promise<boolean> {
  const hash = createHash('sha256')
  let lastLine: Buffer = Buffer.alloc(0)
  for await (const lines of readLineBatches(file, signal)) {
    if (lines.length === 0) continue
    hash.update(Buffer.concat([lastLine, ...lines.slice(0, -1)]))
    lastLine = lines.at(-1)!
  }
  return parseLine(lastLine)?.sha256 === hash.digest('hex')
}

/** Damage to a regular file is reported before this returns. Throws `input.*`. */
export async function openExport(path: string, options: ReadExportOptions): Promise<ExportFile> {
  const file = await onlyFileIn(path)
  // Parsing is slow, so a file is validated in advance only if its checksum does not match.
  if (file !== '-' && statOf(file)?.isFile() && !(await isUnaltered(file, options.signal))) {
    for await (const _ of readExport(file, options)) {
      // Reading to the end throws if the file is invalid.
    }
  }

  // The header is always the first item, and occurs only once.
  const batches = readExport(file, options)
  const header = (await batches.next()).value as ExportHeader
  let lacksZnodes = false
  let hasDerivedCounters = false
  async function* records(): AsyncGenerator<ZnodeRecord> {
    for await (const batch of batches) {
      if (batch === 'lacks-znodes') {
        lacksZnodes = true
      } else {
        const znodes = batch as readonly ZnodeRecord[]
        hasDerivedCounters ||= znodes[0]!.counter instanceof DerivedCounter
        for (const znode of znodes) yield znode
      }
    }
  }
  // The result is not awaited, because it would wait for a pending read of a pipe.
  const close = (): void => void batches.return(undefined).catch(() => undefined)
  return { header, records: records(), hasLowCounters: () => lacksZnodes && hasDerivedCounters, close }
}

/** An archive has already been extracted to a directory. Throws `input.export` unless it contains exactly one file. */
async function onlyFileIn(path: string): Promise<string> {
  if (path === '-' || !statOf(path)?.isDirectory()) return path
  if (extractedArchiveOf(path) === undefined) {
    throw new ZkopsError('input.unreadable', `${path} is a directory`, { file: path, hint: DIRECTORY_HINT })
  }
  const entries = await readdir(path, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
  if (files.length === 1) return files[0]!
  const hint = `Pass the path of the export inside the archive, such as ${files.sort()[0] ?? join(path, 'export.jsonl')}.`
  throw new ZkopsError('input.export', `${path} contains ${files.length} files, not one export`, { file: path, hint })
}
