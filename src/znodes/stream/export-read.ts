/* Reads and validates an export file as a stream. */

import { createHash } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { parseLine } from '../../change/znodes/json.ts'
import { readLineBatches } from '../../change/znodes/lines.ts'
import { comparePaths } from '../../change/znodes/model.ts'
import { DerivedCounter } from '../../change/znodes/sequence.ts'
import { openSource } from '../../io/byte-source.ts'
import { ZkopsError } from '../../support/errors.ts'
import { extractedArchiveOf } from '../../support/extracted-archives.ts'
import { statOf } from '../../support/file-status.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import { DIRECTORY_HINT, EXPORT_VERSION, type ExportHeader, pathProblem, recordOf } from './export-format.ts'
import type { ZnodeRecord } from './record.ts'

export interface ExportFile {
  readonly header: ExportHeader
  /** Can be iterated once. It throws `input.export` before it ends if any part of the file is invalid. */
  readonly records: AsyncIterable<ZnodeRecord>
  /** Valid after the last record. True if counters were derived from a file that has had znodes removed. */
  hasLowCounters(): boolean
}

export interface ReadExportOptions {
  /** Ignores the count and the checksum in the trailer. */
  readonly edited: boolean
  readonly signal: AbortSignal
}

/** Whether a file begins like JSON. A pipe cannot be examined, and counts as an export. */
export async function looksLikeExport(file: string): Promise<boolean> {
  const found = statOf(file)
  if (!found?.isFile()) return file === '-' || found?.isDirectory() === false
  const source = await openSource(file)
  const start = Buffer.alloc(8)
  const count = await source
    .read(start)
    .catch(() => 0)
    .finally(() => source.close())
  return start.toString('utf8', 0, count).trimStart().startsWith('{')
}

/** Whether the last line is a trailer with the checksum of all other bytes, as in an unmodified file. */
async function isUnaltered(file: string, signal: AbortSignal): Promise<boolean> {
  const hash = createHash('sha256')
  let last: Buffer = Buffer.alloc(0)
  for await (const lines of readLineBatches(file, signal)) {
    if (lines.length === 0) continue
    hash.update(Buffer.concat([last, ...lines.slice(0, -1)]))
    last = lines.at(-1)!
  }
  return parseLine(last)?.sha256 === hash.digest('hex')
}

/** Damage to a regular file is reported before this returns. Throws `input.*`. */
export async function openExport(path: string, options: ReadExportOptions): Promise<ExportFile> {
  const file = await onlyFileIn(path)
  // Parsing the file in advance is slow, and the records are validated again when they are read.
  if (file !== '-' && statOf(file)?.isFile() && !(await isUnaltered(file, options.signal))) {
    for await (const _ of readExport(file, options));
  }
  const batches = readExport(file, options)
  const header = (await batches.next()).value as ExportHeader
  let lacksZnodes = false
  let isDerived = false
  async function* records(): AsyncGenerator<ZnodeRecord> {
    for await (const batch of batches) {
      if (batch === 'lacks-znodes') {
        lacksZnodes = true
      } else {
        isDerived ||= (batch as readonly ZnodeRecord[])[0]!.counter instanceof DerivedCounter
        for (const record of batch as readonly ZnodeRecord[]) yield record
      }
    }
  }
  return { header, records: records(), hasLowCounters: () => lacksZnodes && isDerived }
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

/** Drops a byte order mark and the line ending, which editors and transfers change. */
function contentOf(line: Buffer): Buffer {
  let end = line.length
  while (end > 0 && (line[end - 1] === 0x0a || line[end - 1] === 0x0d)) end--
  return line.subarray(line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf ? 3 : 0, end)
}

/** Yields the header, batches of records, and a marker if an edited file has fewer znodes than its trailer says. */
async function* readExport(
  file: string,
  { edited, signal }: ReadExportOptions,
): AsyncGenerator<ExportHeader | readonly ZnodeRecord[] | 'lacks-znodes'> {
  const name = file === '-' ? 'standard input' : file
  const invalid = (why: string, hint = 'Copy or export the file again.') =>
    new ZkopsError('input.export', `${name} ${why}`, { file, hint })
  const hash = createHash('sha256')
  let inOrder: ((record: ZnodeRecord) => string | undefined) | undefined
  let trailer: Readonly<Record<string, unknown>> | undefined
  let number = 0
  let count = 0
  for await (const lines of readLineBatches(file, signal)) {
    const batch: ZnodeRecord[] = []
    for (const line of lines) {
      number++
      const content = contentOf(line)
      if (content.length === 0) continue
      const fields = parseLine(content)
      if (trailer !== undefined) throw invalid(`continues after its trailer, in line ${number}`)
      if (inOrder === undefined) {
        const header = headerOf(fields)
        if (typeof header === 'string') {
          throw invalid(header, 'Pass a file that "zkops znode export" has written, in UTF-8.')
        }
        inOrder = orderCheck(header.path)
        yield header
      } else if (fields?.end === true) {
        trailer = fields
        continue
      } else {
        if (fields === undefined && line.at(-1) !== 0x0a) throw invalid(`is truncated in line ${number}`)
        const record = fields === undefined ? 'expected a JSON object' : recordOf(fields)
        const problem = typeof record === 'string' ? record : inOrder(record)
        if (problem !== undefined) throw invalid(`is invalid in line ${number}: ${problem}`)
        count++
        batch.push(record as ZnodeRecord)
      }
      if (line.length === content.length + 1 && line.at(-1) === 0x0a) hash.update(line)
      else hash.update(content).update('\n')
    }
    if (batch.length > 0) yield batch
  }
  if (inOrder === undefined) throw invalid('is empty')
  if (trailer === undefined) throw invalid(`is truncated: it has no trailer after line ${number}`)
  if (edited && count < Number(trailer.znodes)) yield 'lacks-znodes'
  if (edited) return
  const hint = 'Copy or export the file again. If it was edited on purpose, pass --accept edited.'
  if (trailer.znodes !== count) {
    throw invalid(`was modified: it has ${count} znodes, which is not the count in its trailer`, hint)
  }
  if (trailer.sha256 !== hash.digest('hex')) throw invalid('was modified: its checksum does not match', hint)
}

function headerOf(fields: Readonly<Record<string, unknown>> | undefined): ExportHeader | string {
  const { zkopsExport: version, path, chroot = null, source, zxid, exportedAt } = fields ?? {}
  if (typeof version !== 'number') return 'is not a zkops znode export'
  if (version !== EXPORT_VERSION) {
    return `was written by another version of zkops (export format ${version}; this version reads format ${EXPORT_VERSION})`
  }
  const problem = pathProblem(path) ?? (chroot === null ? undefined : pathProblem(chroot))
  if (problem !== undefined) return `has an invalid header: ${problem}`
  const text = (value: unknown) => (typeof value === 'string' ? value : null)
  return {
    path: path as string,
    chroot: text(chroot),
    source: text(source) ?? '',
    zxid: text(zxid),
    exportedAt: text(exportedAt) ?? '',
  }
}

/** Tree order makes it possible to find duplicates and missing parents, and to count children, by keeping only the current branch. */
function orderCheck(root: string): (record: ZnodeRecord) => string | undefined {
  const branch: ZnodeRecord[] = []
  return (record) => {
    const { path } = record
    const previous = branch.at(-1)?.path
    if (!isWithin(path, root)) return `${path} is outside the exported subtree ${root}`
    if (previous === path) return `${path} occurs twice`
    if (previous !== undefined && comparePaths(previous, path) > 0) return `${path} must come before ${previous}`
    while (branch.length > 0 && !isWithin(path, branch.at(-1)!.path)) branch.pop()
    const parent = branch.at(-1)
    if (path !== root && parent?.path !== parentPath(path)) return `the parent of ${path} is missing`
    if (parent?.type === 'ephemeral') return `the parent of ${path} is ephemeral`
    if (parent?.counter instanceof DerivedCounter) parent.counter.addChild(path)
    branch.push(record)
    return undefined
  }
}
