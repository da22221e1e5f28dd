/*
 * Copies a member's files with templates/exec/files.sh. A transfer has markers, each a random boundary and two fields
 * of fixed length. A file is the marker "OFFSET SIZE", the bytes from that offset on, and the marker "sent" or
 * "missing". Its length can change while it is sent.
 */

import { randomBytes } from 'node:crypto'
import { closeSync, constants, ftruncateSync, openSync, writeSync } from 'node:fs'
import type { Executor } from '../../net/remote/command.ts'
import { lastLines } from '../../net/remote/run.ts'
import { HOUR_MS } from '../../support/duration.ts'
import type { Progress } from '../../support/progress.ts'
import { runFilesScript, unreadable } from './remote-files.ts'

export const BLOCK_BYTES = 65_536
const MARKER_FIELDS_BYTES = 40
const TRANSFER_TIMEOUT_MS = 6 * HOUR_MS
/** The offset at which a file starts, or else its outcome, and then a size. */
const MARKER_FIELDS = /^ *(?:(\d+)|(sent|missing)) +(\d+)$/
const DD_STATISTICS = /^\d.* (records|copied).*\n?/gm
const ALTERED_OUTPUT = 'exec alters the output of a command'

export interface FileRequest {
  readonly path: string
  /** The local file to write. Its content before the first transferred block is kept. */
  readonly copy: string
  /** Set by `transfer` to the offset up to which the local file has been written. */
  arrivedBytes?: number
  /** Called when the file has arrived, or with false if it has been deleted. */
  readonly onEnd?: (exists: boolean) => void
}

/**
 * Copies files in one `exec`, each starting at block `fromBlock`. A negative `fromBlock` counts from the last block
 * with data. Throws like `listFiles`, and the system error of a failed write.
 */
export async function transfer(
  server: Executor,
  files: readonly FileRequest[],
  fromBlock: number,
  { signal, progress }: { readonly signal: AbortSignal; readonly progress: Pick<Progress, 'update'> },
): Promise<void> {
  const boundary = randomBytes(16).toString('hex')
  const args = ['send', boundary, String(fromBlock), ...files.map(({ path }) => path)]
  const receiver = new FileReceiver(server, files, progress)
  const onOutput = markerSplitter(
    `\n${boundary}`,
    (bytes) => receiver.write(bytes),
    (fields) => receiver.handleMarker(fields),
  )

  const scriptOptions = { args, timeoutMs: TRANSFER_TIMEOUT_MS, signal, onOutput }
  const { stderr } = await runFilesScript(server, scriptOptions).finally(() => receiver.closeCopy())
  const { currentFile } = receiver
  if (currentFile === undefined) return

  // The output has ended before the last file. If stderr gives no cause, the markers were lost on the way.
  const cause = lastLines(stderr.replace(DD_STATISTICS, ''))
  throw unreadable(server, currentFile.path, cause || ALTERED_OUTPUT)
}

/** Writes the stream to the local copies. The files arrive in the order of the requests. */
class FileReceiver {
  readonly #server: Executor
  readonly #files: readonly FileRequest[]
  readonly #progress: Pick<Progress, 'update'>
  #fileIndex = 0
  #position = 0
  #descriptor: number | undefined

  constructor(server: Executor, files: readonly FileRequest[], progress: Pick<Progress, 'update'>) {
    this.#server = server
    this.#files = files
    this.#progress = progress
  }

  /** Undefined once all files have ended. */
  get currentFile(): FileRequest | undefined {
    return this.#files[this.#fileIndex]
  }

  write(bytes: Buffer): void {
    // Output outside a file is ignored. Before the first file, the loader of a long script may ask for another
    // transport.
    if (this.#descriptor === undefined) return
    let written = 0
    while (written < bytes.length) {
      written += writeSync(this.#descriptor, bytes, written, bytes.length - written, this.#position + written)
    }
    this.#position += bytes.length
    this.currentFile!.arrivedBytes = this.#position
    this.#progress.update(this.#position)
  }

  /** A marker with an offset begins the current file, and one with an outcome ends it. */
  handleMarker(fields: string): void {
    const file = this.currentFile
    if (file === undefined) throw unreadable(this.#server, this.#files[0]!.path, ALTERED_OUTPUT)
    const [, offset, outcome, size] = MARKER_FIELDS.exec(fields) ?? []
    if (size === undefined) throw unreadable(this.#server, file.path, ALTERED_OUTPUT)

    this.closeCopy()
    if (outcome === undefined) {
      this.#descriptor = openSync(file.copy, constants.O_WRONLY | constants.O_CREAT)
      ftruncateSync(this.#descriptor, Number(size))
      this.#position = Number(offset)
    } else {
      this.#fileIndex++
      file.onEnd?.(outcome === 'sent')
    }
  }

  closeCopy(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor)
    this.#descriptor = undefined
  }
}

/** Returns a function that splits a stream into data and markers, even if a marker spans several pieces. */
export function markerSplitter(
  boundary: string,
  onData: (bytes: Buffer) => void,
  onMarker: (fields: string) => void,
): (piece: Buffer) => void {
  let pending: Buffer = Buffer.alloc(0)
  return (piece) => {
    pending = pending.length === 0 ? piece : Buffer.concat([pending, piece])
    for (;;) {
      const data = dataBefore(boundary, pending)
      if (data.length > 0) onData(data)
      pending = pending.subarray(data.length)
      if (pending.length < boundary.length + MARKER_FIELDS_BYTES) return
      onMarker(pending.toString('latin1', boundary.length, boundary.length + MARKER_FIELDS_BYTES))
      pending = pending.subarray(boundary.length + MARKER_FIELDS_BYTES)
    }
  }
}

function dataBefore(boundary: string, bytes: Buffer): Buffer {
  const boundaryStart = bytes.indexOf(boundary)
  // Without a complete boundary, the last bytes may be the start of one, so they are held back.
  const dataEnd = boundaryStart === -1 ? bytes.indexOf(boundary[0]!, -boundary.length) : boundaryStart
  return dataEnd === -1 ? bytes : bytes.subarray(0, dataEnd)
}
