/*
 * Pulsar's topic and cursor metadata.    Pulsar: MetaStoreImpl, MLDataFormats.proto
 *
 *   value => message | 47 78 length:int Compression compressed(message)
 */
import zlib from 'node:zlib'
import { decodeLz4Block } from '../compression/lz4.ts'
import { decodeSnappyBlock } from '../compression/snappy.ts'
import { MAX_DECOMPRESSED_BYTES } from './deflate.ts'
import { messageDecoder } from './protobuf.ts'

const SCHEMA = `
  message Compression {
    enum Codec { NONE = 0; LZ4 = 1; ZLIB = 2; ZSTD = 3; SNAPPY = 4; }
    required Codec codec = 1;
    required int32 size = 2;
  }
  message Topic {
    message Offload { optional bool complete = 3; }
    message Ledger {
      required int64 id = 1;
      optional int64 entries = 2;
      optional int64 size = 3;
      optional Offload offload = 5;
    }
    message Property { required string key = 1; }
    repeated Ledger ledgers = 1;
    repeated Property properties = 3;
  }
  message Cursor { required int64 cursorLedger = 1; optional int64 markDeleteLedger = 2; }`

export interface ManagedLedgerInfo {
  /** The last ledger has no entries or size until it is closed. */
  readonly ledgers?: readonly {
    readonly id: string
    readonly entries?: string
    readonly size?: string
    readonly offload?: { readonly complete?: boolean }
  }[]
  readonly properties?: readonly { readonly key: string }[]
}

export interface ManagedCursorInfo {
  /** Unless this is -1, that ledger has a newer position than `markDeleteLedger`. */
  readonly cursorLedger: string
  readonly markDeleteLedger?: string
}

interface Messages {
  readonly Compression: { readonly codec: string; readonly size: number }
  readonly Topic: ManagedLedgerInfo
  readonly Cursor: ManagedCursorInfo
}

const decode = messageDecoder<Messages>(SCHEMA)
const MAGIC = [0x47, 0x78]
const HEADER_BYTES = 6

type Decompress = (bytes: Uint8Array, size: number) => Uint8Array | null

const CODECS: Readonly<Record<string, Decompress>> = {
  NONE: (bytes) => bytes,
  LZ4: decodeLz4Block,
  // Pulsar flushes the stream but does not finish it.
  ZLIB: (bytes, size) => zlib.inflateSync(bytes, { finishFlush: zlib.constants.Z_SYNC_FLUSH, maxOutputLength: size }),
  SNAPPY: (bytes, size) => decodeSnappyBlock(bytes, 0, size),
  ZSTD: (bytes, size) => zlib.zstdDecompressSync(bytes, { maxOutputLength: size }),
}

/** Returns null for a malformed value. */
export function decodeManagedInfo<Name extends 'Topic' | 'Cursor'>(
  name: Name,
  data: Uint8Array,
): Messages[Name] | null {
  const isCompressed = data.length >= HEADER_BYTES && MAGIC.every((byte, i) => data[i] === byte)
  if (!isCompressed) return decode(name, data)
  const end = HEADER_BYTES + new DataView(data.buffer, data.byteOffset).getUint32(MAGIC.length)
  const header = decode('Compression', data.subarray(HEADER_BYTES, end))
  if (header === null || header.size < 0 || header.size > MAX_DECOMPRESSED_BYTES) return null
  if (header.size === 0) return decode(name, new Uint8Array())
  try {
    const message = CODECS[header.codec]?.(data.subarray(end), header.size)
    return message?.length === header.size ? decode(name, message) : null
  } catch {
    return null
  }
}
