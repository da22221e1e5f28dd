/* Parses the lines of an export, and validates their order, count and checksum. */

import { createHash } from 'node:crypto'
import { parseLine } from '../../change/znodes/json.ts'
import { readLineBatches } from '../../change/znodes/lines.ts'
import { comparePaths } from '../../change/znodes/model.ts'
import { DerivedCounter } from '../../change/znodes/sequence.ts'
import { ZkopsError } from '../../support/errors.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import { EXPORT_VERSION, type ExportHeader, pathProblem, recordOf } from './export-format.ts'
import type { ZnodeRecord } from './record.ts'

const LINE_FEED = 0x0a
const CARRIAGE_RETURN = 0x0d

type Fields = Readonly<Record<string, unknown>>

/** `headerOf` and `recordOf` return a description of the problem for an invalid line. */
const isProblem = (result: object | string): result is string => typeof result === 'string'

/** Drops a byte order mark and the line ending, which editors and transfers change. */
function contentOf(line: Buffer): Buffer {
  let end = line.length
  while (end > 0 && (line[end - 1] === LINE_FEED || line[end - 1] === CARRIAGE_RETURN)) end--
  const hasByteOrderMark = line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf
  return line.subarray(hasByteOrderMark ? 3 : 0, end)
}

/** Yields the header, batches of records, and a marker if an edited file has fewer znodes than its trailer says. */
export async function* readExport(
  file: string,
  { edited, signal }: { readonly edited: boolean; readonly signal: AbortSignal },
): AsyncGenerator<ExportHeader | readonly ZnodeRecord[] | 'lacks-znodes'> {
  const parser = new ExportParser(file)
  for await (const lines of readLineBatches(file, signal)) {
    for (const line of lines) {
      const header = parser.parse(line)
      if (header !== undefined) yield header
    }
    const batch = parser.takeRecords()
    if (batch.length > 0) yield batch
  }

  if (!edited) parser.verifyTrailer()
  else if (parser.lacksZnodes()) yield 'lacks-znodes'
}

/** Validates the lines of an export in order. Its methods throw `input.export`. */
class ExportParser {
  readonly #file: string
  readonly #hash = createHash('sha256')
  /** The header has been read once this is set. */
  #checkOrder: ((record: ZnodeRecord) => string | undefined) | undefined
  #trailer: Fields | undefined
  #records: ZnodeRecord[] = []
  #lineNumber = 0
  #znodes = 0

  constructor(file: string) {
    this.#file = file
  }

  /** Returns the header if this is its line. Records are kept for `takeRecords`. */
  parse(line: Buffer): ExportHeader | undefined {
    this.#lineNumber++
    const content = contentOf(line)
    if (content.length === 0) return undefined
    const fields = parseLine(content)
    if (this.#trailer !== undefined) throw this.#invalid(`continues after its trailer, in line ${this.#lineNumber}`)

    if (this.#checkOrder === undefined) {
      this.#addToChecksum(line, content)
      return this.#readHeader(fields)
    }
    if (fields?.end === true) {
      this.#trailer = fields
    } else {
      this.#addToChecksum(line, content)
      this.#readRecord(line, fields)
    }
    return undefined
  }

  takeRecords(): readonly ZnodeRecord[] {
    const records = this.#records
    this.#records = []
    return records
  }

  lacksZnodes(): boolean {
    return this.#znodes < Number(this.#requireTrailer().znodes)
  }

  verifyTrailer(): void {
    const { znodes, sha256 } = this.#requireTrailer()
    const hint = 'Copy or export the file again. If it was edited on purpose, pass --accept edited.'
    if (znodes !== this.#znodes) {
      throw this.#invalid(`was modified: it has ${this.#znodes} znodes, which is not the count in its trailer`, hint)
    }
    if (sha256 !== this.#hash.digest('hex')) throw this.#invalid('was modified: its checksum does not match', hint)
  }

  #readHeader(fields: Fields | undefined): ExportHeader {
    const header = headerOf(fields)
    if (isProblem(header)) {
      throw this.#invalid(header, 'Pass a file that "zkops znode export" has written, in UTF-8.')
    }
    this.#checkOrder = orderCheck(header.path)
    return header
  }

  #readRecord(line: Buffer, fields: Fields | undefined): void {
    if (fields === undefined && line.at(-1) !== LINE_FEED) {
      throw this.#invalid(`is truncated in line ${this.#lineNumber}`)
    }
    const record = fields === undefined ? 'expected a JSON object' : recordOf(fields)
    if (isProblem(record)) throw this.#invalidLine(record)
    const problem = this.#checkOrder!(record)
    if (problem !== undefined) throw this.#invalidLine(problem)
    this.#znodes++
    this.#records.push(record)
  }

  /** Hashes a line as it was exported, with one line feed. An unchanged line needs only one update. */
  #addToChecksum(line: Buffer, content: Buffer): void {
    const isAsWritten = line.length === content.length + 1 && line.at(-1) === LINE_FEED
    if (isAsWritten) this.#hash.update(line)
    else this.#hash.update(content).update('\n')
  }

  #requireTrailer(): Fields {
    if (this.#checkOrder === undefined) throw this.#invalid('is empty')
    if (this.#trailer === undefined) {
      throw this.#invalid(`is truncated: it has no trailer after line ${this.#lineNumber}`)
    }
    return this.#trailer
  }

  #invalidLine(problem: string): ZkopsError {
    return this.#invalid(`is invalid in line ${this.#lineNumber}: ${problem}`)
  }

  #invalid(reason: string, hint = 'Copy or export the file again.'): ZkopsError {
    const name = this.#file === '-' ? 'standard input' : this.#file
    return new ZkopsError('input.export', `${name} ${reason}`, { file: this.#file, hint })
  }
}

function headerOf(fields: Fields | undefined): ExportHeader | string {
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

/**
 * Returns a function that takes each record in turn, and describes the problem if it is out of place. It also adds the
 * record to its parent's derived sequence counter. In tree order, both need only the current branch.
 */
function orderCheck(root: string): (record: ZnodeRecord) => string | undefined {
  const branch: ZnodeRecord[] = []
  return (record) => {
    const { path } = record
    const problem = positionProblem(path, branch.at(-1)?.path, root)
    if (problem !== undefined) return problem

    while (branch.length > 0 && !isWithin(path, branch.at(-1)!.path)) branch.pop()
    const parent = branch.at(-1)
    if (path !== root && parent?.path !== parentPath(path)) return `the parent of ${path} is missing`
    if (parent?.type === 'ephemeral') return `the parent of ${path} is ephemeral`
    if (parent?.counter instanceof DerivedCounter) parent.counter.addChild(path)
    branch.push(record)
    return undefined
  }
}

function positionProblem(path: string, previous: string | undefined, root: string): string | undefined {
  if (!isWithin(path, root)) return `${path} is outside the exported subtree ${root}`
  if (previous === path) return `${path} occurs twice`
  if (previous !== undefined && comparePaths(previous, path) > 0) return `${path} must come before ${previous}`
  return undefined
}
