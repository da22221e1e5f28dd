/* Encodes row groups as a stream of bytes. Import this module on first use: it loads the library. */
import { ByteWriter } from 'hyparquet-writer'
import { snappyCompress } from 'hyparquet-writer/src/snappy.js'
import { type Compress, writeChunk } from './chunk.ts'
import type { GroupMetadata, RowGroup } from './types.ts'

/** The callback must not use the bytes after it returns. */
export type WriteBytes = (bytes: Uint8Array) => void

/** Writes a group that starts at `offset` in the file. */
export type EncodeGroup = (group: RowGroup, offset: number) => GroupMetadata

const BUFFER_BYTES = 1 << 20

/** Flushes its buffer whenever it is full, instead of growing with the file. */
export class StreamWriter extends ByteWriter {
  private readonly write: WriteBytes

  constructor(write: WriteBytes) {
    super(BUFFER_BYTES)
    this.write = write
  }

  override ensure(size: number): void {
    if (this.index + size > this.buffer.byteLength) this.finish()
    super.ensure(size)
  }

  override appendBytes(bytes: Uint8Array): void {
    if (bytes.length < BUFFER_BYTES / 16) return super.appendBytes(bytes)
    this.finish()
    this.write(bytes)
    this.offset += bytes.length
  }

  override finish(): void {
    this.write(this.getBytes())
    this.index = 0
  }
}

export async function groupEncoder(write: WriteBytes): Promise<EncodeGroup> {
  const compress = await loadSnappy()
  const output = new StreamWriter(write)
  return ({ rows, chunks }, offset) => {
    output.offset = offset
    const columns = chunks.map((chunk) => writeChunk(output, chunk, compress))
    output.finish()
    return {
      columns,
      num_rows: BigInt(rows),
      total_byte_size: columns.reduce((sum, { meta_data }) => sum + meta_data!.total_uncompressed_size, 0n),
      total_compressed_size: BigInt(output.offset - offset),
    }
  }
}

/** Snappy in WebAssembly is four times as fast as the library's codec, which is the fallback for `node --jitless`. */
async function loadSnappy(): Promise<Compress> {
  try {
    return (await import('hysnappy')).snappyCompressor()
  } catch {
    return snappyCompress
  }
}
