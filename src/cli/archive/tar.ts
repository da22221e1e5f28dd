import { createReadStream } from 'node:fs'
import { pipeline, type Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { Parser } from 'tar/parse'
import type { ReadEntry } from 'tar/read-entry'
import { sparseFile, sparseWriter } from './sparse.ts'
import type { ExtractionTarget } from './target.ts'

const CHUNK_BYTES = 1 << 20
const FILE_TYPES: ReadonlySet<string> = new Set(['File', 'OldFile', 'ContiguousFile'])

/** Decompression is done here because the parser's ratio limit rejects preallocated logs, which are mostly zeros. */
export async function extractTar(
  file: string,
  isGzip: boolean,
  target: ExtractionTarget,
  signal: AbortSignal,
): Promise<void> {
  // The parser emits synchronously, so its errors and those of the listeners are thrown by write().
  const parser = new Parser({ strict: true })
  // The parser drops the pax keywords that it does not know, so those of the next entry are collected here.
  let keywords = ''
  parser.on('meta', (text: string) => {
    keywords += text
  })
  parser.on('entry', (entry: ReadEntry) => {
    addEntry(entry, keywords, target)
    keywords = ''
  })
  let isComplete = false
  parser
    .on('ignoredEntry', (entry: ReadEntry) => rejectSparse(entry, ''))
    .on('eof', () => {
      isComplete = true
    })

  const input = createReadStream(file, { highWaterMark: CHUNK_BYTES })
  const chunks: Readable = isGzip ? pipeline(input, createGunzip({ chunkSize: CHUNK_BYTES }), () => {}) : input
  let bytes = 0
  for await (const chunk of chunks as AsyncIterable<Buffer>) {
    signal.throwIfAborted()
    bytes += chunk.length
    target.checkSize(bytes)
    if (!isComplete) parser.write(chunk)
  }
  if (!isComplete) throw new Error('the archive is truncated')
}

function addEntry(entry: ReadEntry, keywords: string, target: ExtractionTarget): void {
  const { path, type, linkpath = '' } = entry
  const sparse = sparseFile(keywords)
  if (sparse === undefined) rejectSparse(entry, keywords)
  if (FILE_TYPES.has(type)) {
    const file = target.addFile(sparse?.name ?? path, sparse?.size ?? entry.size, entry.mtime)
    const writer = sparse === undefined ? file : sparseWriter(file, sparse)
    entry.on('end', writer.close).on('data', writer.write)
  } else if (type === 'Directory') {
    target.addDirectory(path)
  } else if (type === 'SymbolicLink') {
    target.addLink(path, linkpath)
  } else if (type === 'Link') {
    target.addLink(path, `/${linkpath}`)
  }
  entry.resume()
}

/** Skipping a sparse entry would silently drop a log. */
function rejectSparse({ path, type }: ReadEntry, keywords: string): void {
  if (type === 'SparseFile' || /^\d+ GNU\.sparse\./m.test(keywords)) {
    throw new Error(`${path} is stored as a sparse file in an old GNU format, which is not supported`)
  }
}
