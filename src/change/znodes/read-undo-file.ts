/*
 * Reads and validates the write-ahead log of a znode change, whose format undo-file.ts defines. After a header line,
 * each batch has one line per write, and then an outcome line that lists the writes that were skipped.
 */

import { isCode, ZkopsError } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { decodeAcl, decodeData, parseLine } from './json.ts'
import { isCompleteLine, readLineBatches } from './lines.ts'
import { UNDO_FORMAT, type UndoEntry } from './undo-file.ts'

export interface LoggedBatch {
  /** The entries that were or may have been applied, with their position in the file. */
  readonly entries: readonly { readonly entry: UndoEntry; readonly offset: number; readonly length: number }[]
  readonly zxid: string | null
}

/**
 * `minBytes` is the size that the journal records. If it is 0, the change may have ended before its first batch, and
 * the file may be missing. Throws `input.undo-file` for a damaged file.
 */
export async function* readUndoFile(file: string, minBytes: number, signal?: AbortSignal): AsyncGenerator<LoggedBatch> {
  const parser = new UndoParser(file)
  try {
    for await (const lines of readLineBatches(file, signal)) {
      for (const line of lines.filter(isCompleteLine)) {
        const batch = parser.addLine(line)
        if (batch !== undefined) yield batch
      }
    }
  } catch (error) {
    if (!isCode(error, 'input.missing') || minBytes > 0) throw error
  }
  yield parser.finish(minBytes)
}

class UndoParser {
  private readonly file: string
  private entries: LoggedBatch['entries'][number][] = []
  private bytes = 0
  private lineNumber = 0

  constructor(file: string) {
    this.file = file
  }

  /** Returns the batch that the line ends, if any. */
  addLine(line: Buffer): LoggedBatch | undefined {
    const offset = this.bytes
    this.bytes += line.length
    this.lineNumber++

    const fields = parseLine(line)
    if (this.lineNumber === 1) {
      this.checkVersion(fields?.zkopsZnodeUndo)
      return undefined
    }
    if (typeof fields?.outcome === 'string') return this.endBatch(fields)
    if (!isEntry(fields)) throw this.damaged(`is damaged in line ${this.lineNumber}`)
    this.entries.push({ entry: fields, offset, length: line.length })
    return undefined
  }

  /** Returns the entries that have no outcome. `minBytes` is the size that the journal records. */
  finish(minBytes: number): LoggedBatch {
    if (this.bytes < minBytes) {
      throw this.damaged(`is truncated: it has ${this.bytes} bytes, and its journal records ${minBytes}`)
    }
    return { entries: this.entries, zxid: null }
  }

  private checkVersion(version: unknown): void {
    if (typeof version !== 'number') throw this.damaged('has no valid header')
    if (version !== UNDO_FORMAT) {
      throw this.damaged(`has format ${version}, and this version of zkops reads format ${UNDO_FORMAT}`)
    }
  }

  private endBatch(fields: Readonly<Record<string, unknown>>): LoggedBatch {
    const skipped = new Set(Array.isArray(fields.skipped) ? fields.skipped : [])
    const zxid = typeof fields.zxid === 'string' ? fields.zxid : null
    const entries = this.entries.filter((_, index) => !skipped.has(index))
    this.entries = []
    return { entries, zxid }
  }

  private damaged(why: string): ZkopsError {
    return new ZkopsError('input.undo-file', `the undo file ${this.file} ${why}`, { file: this.file })
  }
}

function isEntry(fields: unknown): fields is UndoEntry {
  if (!isRecord(fields) || typeof fields.path !== 'string' || !fields.path.startsWith('/')) return false
  const { op, before, after } = fields
  const hasData = isRecord(before) && decodeData(before.data) !== undefined
  const hasAcl = (side: unknown) => isRecord(side) && decodeAcl(side.acl) !== undefined
  if (op === 'create') return hasAcl(after)
  if (op === 'set') return hasData && isRecord(after)
  if (op === 'setacl') return hasAcl(before) && hasAcl(after)
  if (op !== 'delete' || !hasData || !hasAcl(before)) return false
  // Files of earlier releases lack both fields.
  return Number.isInteger(before.version ?? 0) && isUint32(before.counter ?? 0)
}

const isUint32 = (value: unknown): boolean => typeof value === 'number' && value === value >>> 0
