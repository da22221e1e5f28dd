/*
 * The write-ahead log of a znode change, next to its journal, with mode 0600:
 *
 *     file    => {"zkopsZnodeUndo":1} batch*
 *     batch   => entry* outcome?
 *     entry   => {"op":"create|set|setacl|delete","path","before","after"}
 *     outcome => {"outcome":"applied|unknown","zxid","skipped":[index]}
 *
 * The entries of a batch are on disk before its request is sent. A batch without an outcome may or may not have been
 * applied. A last line without a line feed is torn, and its batch was never sent.
 */

import { type FileHandle, open, stat } from 'node:fs/promises'
import { putOwnFile } from '../../io/replace-file.ts'
import { isCode, systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { sha256 } from '../../support/sha256.ts'
import { type DataField, decodeAcl, decodeData, parseLine } from './json.ts'
import { isCompleteLine, readLineBatches } from './lines.ts'

const VERSION = 1

/** ACLs are encoded as in json.ts. */
export type UndoEntry = { readonly path: string } & (
  | {
      readonly op: 'create'
      readonly after: { readonly sha256: string | null; readonly acl: unknown; readonly provisional?: true }
    }
  | {
      readonly op: 'set'
      readonly before: { readonly czxid: string; readonly version: number; readonly data: DataField }
      /** `times` is the number of writes, if there are several. */
      readonly after: { readonly sha256: string | null; readonly times?: number }
    }
  | {
      readonly op: 'setacl'
      readonly before: { readonly czxid: string; readonly aversion: number; readonly acl: unknown }
      readonly after: { readonly acl: unknown }
    }
  | {
      readonly op: 'delete'
      readonly before: {
        readonly czxid: string
        readonly data: DataField
        readonly acl: unknown
        /** The data version and the sequence counter. Files of earlier releases lack them. */
        readonly version?: number
        readonly counter?: number
        readonly ephemeral?: true
      }
    }
)

/** Identifies a written value without storing it. */
export const dataHash = (data: Uint8Array | null): string | null => (data === null ? null : sha256(data))

export const undoLines = (entries: readonly UndoEntry[]): Buffer =>
  Buffer.from(entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''))

export interface UndoWriter {
  readonly bytes: number
  /** Returns when the `undoLines` of a batch are on disk. Throws `stopped.journal`. */
  begin(lines: Buffer): Promise<void>
  /** `skipped`: the entries that were certainly not applied. `zxid` is known if one transaction applied the others. */
  end(zxid: string | null, skipped: readonly number[]): Promise<void>
  close(): Promise<void>
}

/** Creates the file, or continues it after its last complete line. Throws `stopped.*`, `input.*`. */
export async function openUndoFile(file: string): Promise<UndoWriter> {
  const exists = await stat(file).then(
    () => true,
    () => false,
  )
  if (!exists) await putOwnFile(file, Buffer.from(`{"zkopsZnodeUndo":${VERSION}}\n`), 0o600)
  let bytes = await completeLineBytes(file)
  let handle: FileHandle
  const append = async (content: string | Buffer): Promise<void> => {
    const buffer = typeof content === 'string' ? Buffer.from(content) : content
    for (let done = 0; done < buffer.length; ) {
      done += (await handle.write(buffer, done, buffer.length - done, bytes + done)).bytesWritten
    }
    bytes += buffer.length
  }
  await guardWrite(file, async () => {
    handle = await open(file, 'r+')
    await handle.truncate(bytes)
    // This ends the batch that an interrupted run may have left without an outcome.
    if (exists) await append('{"outcome":"unknown"}\n')
  })
  return {
    get bytes() {
      return bytes
    },
    begin: (lines) =>
      guardWrite(file, async () => {
        await append(lines)
        await handle.sync()
      }),
    end: (zxid, skipped) =>
      guardWrite(file, () => append(`${JSON.stringify({ outcome: 'applied', zxid, skipped })}\n`)),
    close: () => handle.close().catch(() => {}),
  }
}

async function completeLineBytes(file: string): Promise<number> {
  let bytes = 0
  for await (const lines of readLineBatches(file)) {
    for (const line of lines) if (isCompleteLine(line)) bytes += line.length
  }
  return bytes
}

/** Reports a system error of `write` as `stopped.journal`. */
async function guardWrite(file: string, write: () => Promise<unknown>): Promise<void> {
  try {
    await write()
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined || error instanceof ZkopsError) throw error
    const hint = 'No znode is changed without it. Free disk space or set XDG_STATE_HOME, and run the command again.'
    throw new ZkopsError('stopped.journal', `cannot write the undo file ${file} (${code})`, {
      file,
      hint,
      cause: error,
    })
  }
}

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
    if (version !== VERSION) {
      throw this.damaged(`has format ${version}, and this version of zkops reads format ${VERSION}`)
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
