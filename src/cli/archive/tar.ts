import { createReadStream } from 'node:fs'
import { pipeline, type Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { type EntryData, Parser } from 'tar'
import { sparseFile, sparseWriter } from './sparse.ts'
import type { EntryWriter, ExtractionTarget } from './target.ts'

const CHUNK_BYTES = 1 << 20
/** More than the parser accepts for the pax records of an entry. */
const MAX_HEADER_BYTES = 2 << 20
const FILE_TYPES: ReadonlySet<string> = new Set(['File', 'OldFile', 'ContiguousFile'])

type BodyWriter = Omit<EntryWriter, 'seek'>

/** Decompression is done here because the library's ratio limit rejects preallocated logs, which are mostly zeros. */
export async function extractTar(
  file: string,
  isGzip: boolean,
  target: ExtractionTarget,
  signal: AbortSignal,
): Promise<void> {
  const extraction = new TarExtraction(target)
  const input = createReadStream(file, { highWaterMark: CHUNK_BYTES })
  const chunks: Readable = isGzip ? pipeline(input, createGunzip({ chunkSize: CHUNK_BYTES }), () => {}) : input
  for await (const chunk of chunks as AsyncIterable<Buffer>) {
    signal.throwIfAborted()
    extraction.write(chunk)
  }
  if (!extraction.isComplete) throw new Error('the archive is truncated')
}

/** The parser drops the name and the size of a sparse file, so this keeps the header blocks in front of each entry. */
class TarExtraction {
  isComplete = false
  readonly #target: ExtractionTarget
  readonly #parser = new Parser({ strict: true })
  #bytes = 0
  /** The end of the input so far, which includes the headers of the next entry. */
  #recent: Buffer = Buffer.alloc(0)
  #body: BodyWriter | undefined

  constructor(target: ExtractionTarget) {
    this.#target = target
  }

  write(chunk: Buffer): void {
    const isBetweenEntries = this.#body === undefined && !this.isComplete && this.#parser.bodyRemain === 0
    this.#recent = isBetweenEntries ? Buffer.concat([this.#headers().subarray(-MAX_HEADER_BYTES), chunk]) : chunk
    this.#bytes += chunk.length
    this.#target.checkSize(this.#bytes)
    this.#parser.push(chunk)
    for (let event = this.#parser.next(); event !== undefined; event = this.#parser.next()) {
      switch (event.type) {
        case 'entry':
          this.#body = this.#open(event.entry)
          break
        case 'body':
          this.#body?.write(Buffer.from(event.data.buffer, event.data.byteOffset, event.data.length))
          break
        case 'entryEnd':
          this.#body?.close()
          this.#body = undefined
          break
        case 'end':
          this.isComplete = true
      }
    }
  }

  /** The input after the last complete entry, up to `end`. */
  #headers(end = this.#bytes): Buffer {
    const start = this.#bytes - this.#recent.length
    return this.#recent.subarray(Math.max(0, this.#parser.position - start), end - start)
  }

  #open({ path, type, size, mtime, linkpath = '' }: EntryData): BodyWriter | undefined {
    if (FILE_TYPES.has(type)) return this.#target.addFile(path, size, mtime)
    if (type === 'SparseFile') return this.#openSparse(path, mtime)
    if (type === 'Directory') this.#target.addDirectory(path)
    if (type === 'SymbolicLink') this.#target.addLink(path, linkpath)
    if (type === 'Link') this.#target.addLink(path, `/${linkpath}`)
    return undefined
  }

  #openSparse(path: string, modified: Date | undefined): BodyWriter {
    const sparse = sparseFile(this.#headers(this.#parser.offset).toString().replaceAll('\0', '\n'))
    // Skipping the entry would silently drop a log.
    if (sparse === undefined) {
      throw new Error(`${path} is stored as a sparse file in an old GNU format, which is not supported`)
    }
    return sparseWriter(this.#target.addFile(sparse.name, sparse.size, modified), sparse)
  }
}
