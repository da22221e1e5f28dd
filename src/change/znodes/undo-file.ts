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
import { readLineBatches } from './lines.ts'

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
  const exists = await stat(file).then(Boolean, () => false)
  if (!exists) await putOwnFile(file, Buffer.from(`{"zkopsZnodeUndo":${VERSION}}\n`), 0o600)
  let bytes = 0
  for await (const lines of readLineBatches(file)) {
    for (const line of lines) if (line.at(-1) === 0x0a) bytes += line.length
  }
  let handle: FileHandle
  const guarded = async (work: () => Promise<unknown>): Promise<void> => {
    try {
      await work()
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
  const append = async (content: string | Buffer): Promise<void> => {
    const buffer = typeof content === 'string' ? Buffer.from(content) : content
    for (let done = 0; done < buffer.length; ) {
      done += (await handle.write(buffer, done, buffer.length - done, bytes + done)).bytesWritten
    }
    bytes += buffer.length
  }
  await guarded(async () => {
    handle = await open(file, 'r+')
    await handle.truncate(bytes)
    if (exists) await append('{"outcome":"unknown"}\n')
  })
  return {
    get bytes() {
      return bytes
    },
    begin: (lines) =>
      guarded(async () => {
        await append(lines)
        await handle.sync()
      }),
    end: (zxid, skipped) => guarded(() => append(`${JSON.stringify({ outcome: 'applied', zxid, skipped })}\n`)),
    close: () => handle.close().catch(() => {}),
  }
}

export interface LoggedBatch {
  /** The entries that were or may have been applied, with their position in the file. */
  readonly entries: readonly { readonly entry: UndoEntry; readonly offset: number; readonly length: number }[]
  readonly zxid: string | null
}

/** A change that ended before its first batch has no file. Throws `input.undo-file` for a damaged one. */
export async function* readUndoFile(file: string, minBytes: number, signal?: AbortSignal): AsyncGenerator<LoggedBatch> {
  const damaged = (why: string) => new ZkopsError('input.undo-file', `the undo file ${file} ${why}`, { file })
  let entries: LoggedBatch['entries'][number][] = []
  let offset = 0
  let number = 0
  try {
    for await (const lines of readLineBatches(file, signal)) {
      for (const line of lines.filter((one) => one.at(-1) === 0x0a)) {
        const fields = parseLine(line)
        if (++number === 1) {
          const version = fields?.zkopsZnodeUndo
          if (typeof version !== 'number') throw damaged('has no valid header')
          if (version !== VERSION) {
            throw damaged(`has format ${version}, and this version of zkops reads format ${VERSION}`)
          }
        } else if (typeof fields?.outcome === 'string') {
          const skipped = new Set(Array.isArray(fields.skipped) ? fields.skipped : [])
          const zxid = typeof fields.zxid === 'string' ? fields.zxid : null
          yield { entries: entries.filter((_, index) => !skipped.has(index)), zxid }
          entries = []
        } else if (isEntry(fields)) {
          entries.push({ entry: fields, offset, length: line.length })
        } else {
          throw damaged(`is damaged in line ${number}`)
        }
        offset += line.length
      }
    }
  } catch (error) {
    if (!isCode(error, 'input.missing') || minBytes > 0) throw error
  }
  if (offset < minBytes) throw damaged(`is truncated: it has ${offset} bytes, and its journal records ${minBytes}`)
  yield { entries, zxid: null }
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
  const counter = before.counter ?? 0
  return Number.isInteger(before.version ?? 0) && typeof counter === 'number' && counter === counter >>> 0
}
