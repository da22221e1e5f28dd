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

import { existsSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { putOwnFile } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { sha256 } from '../../support/sha256.ts'
import type { DataField } from './json.ts'
import { isCompleteLine, readLineBatches } from './lines.ts'

export const UNDO_FORMAT = 1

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

/** Creates the file, or continues it after its last complete line. Throws `stopped.*`, `input.*`. */
export async function openUndoFile(file: string): Promise<UndoWriter> {
  const exists = existsSync(file)
  if (!exists) await putOwnFile(file, Buffer.from(`{"zkopsZnodeUndo":${UNDO_FORMAT}}\n`), 0o600)
  const completeBytes = await completeLineBytes(file)

  return guardWrite(file, async () => {
    const handle = await open(file, 'r+')
    await handle.truncate(completeBytes)
    const writer = new UndoWriter(file, handle, completeBytes)
    if (exists) await writer.endInterruptedBatch()
    return writer
  })
}

export class UndoWriter {
  bytes: number
  private readonly file: string
  private readonly handle: FileHandle

  constructor(file: string, handle: FileHandle, bytes: number) {
    this.file = file
    this.handle = handle
    this.bytes = bytes
  }

  /** Returns when the `undoLines` of a batch are on disk. Throws `stopped.journal`. */
  begin(lines: Buffer): Promise<void> {
    return guardWrite(this.file, async () => {
      await this.append(lines)
      await this.handle.sync()
    })
  }

  /** `skipped`: the entries that were certainly not applied. `zxid` is known if one transaction applied the others. */
  end(zxid: string | null, skipped: readonly number[]): Promise<void> {
    const outcome = JSON.stringify({ outcome: 'applied', zxid, skipped })
    return guardWrite(this.file, () => this.append(Buffer.from(`${outcome}\n`)))
  }

  /** Ends the batch that an interrupted run may have left without an outcome. */
  endInterruptedBatch(): Promise<void> {
    return this.append(Buffer.from('{"outcome":"unknown"}\n'))
  }

  /** Bound to the writer, so that it can be passed as a callback. */
  readonly close = (): Promise<void> => this.handle.close().catch(() => {})

  private async append(buffer: Buffer): Promise<void> {
    let done = 0
    while (done < buffer.length) {
      const { bytesWritten } = await this.handle.write(buffer, done, buffer.length - done, this.bytes + done)
      done += bytesWritten
    }
    this.bytes += buffer.length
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
async function guardWrite<Result>(file: string, write: () => Promise<Result>): Promise<Result> {
  try {
    return await write()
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
