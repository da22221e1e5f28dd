/*
 * Detects and decodes the format of a znode value. The strongest evidence is tried first: the path, a magic number, a
 * valid checksum, text, a block that decompresses to a known format, and the length. It never throws.
 */
import { textOf } from '../txnlog/filter.ts'
import type { Text } from '../txnlog/types.ts'
import { readLedger } from './bookkeeper.ts'
import { decodeQueueItems } from './curator-queue.ts'
import { type ReadInner, readGzip, readZlib } from './deflate.ts'
import { readInteger } from './integer.ts'
import { readJavaSerialized } from './java-serialized.ts'
import { readHadoopMessage, readHbaseMessage } from './messages.ts'
import { readQuota } from './quota.ts'
import { readSnappyBlock, readSnappyStream } from './snappy.ts'
import { readText } from './text.ts'
import type { Decoded, PayloadCompression } from './types.ts'
import { readZookeeperConfig } from './zookeeper-config.ts'

type ReadBytes = (bytes: Uint8Array, decodeInner: ReadInner) => Decoded | null

const READERS: readonly { readonly read: ReadBytes; readonly decompresses?: true }[] = [
  { read: readGzip, decompresses: true },
  { read: readSnappyStream, decompresses: true },
  { read: readJavaSerialized },
  { read: (bytes) => readHbaseMessage('', bytes) },
  { read: readQueueItems, decompresses: true },
  { read: readZlib, decompresses: true },
  { read: readText },
  { read: readSnappyBlock, decompresses: true },
  { read: readInteger },
]

/** The maximum nesting depth of compression. */
const MAX_COMPRESSION_DEPTH = 2

/** Returns null if the data is null. */
export function decodePayload(path: Text, data: Uint8Array | null): Decoded | null {
  if (data === null) return null
  const pathText = path === null ? '' : textOf(path)
  return (
    readZookeeperConfig(pathText, data) ??
    readQuota(pathText, data) ??
    readHbaseMessage(pathText, data) ??
    readHadoopMessage(pathText, data) ??
    readLedger(data) ??
    decodeBytes(data, MAX_COMPRESSION_DEPTH)
  )
}

export interface Decompressed {
  readonly format: PayloadCompression
  readonly bytes: Uint8Array
}

/** The whole content of a compressed value. Null if the value is not compressed, is damaged or exceeds the limit. */
export function decompressPayload(data: Uint8Array, remainingDepth = MAX_COMPRESSION_DEPTH): Decompressed | null {
  if (remainingDepth === 0) return null
  let content = data
  const decoded = decodeBytes(data, remainingDepth, (decompressed) => {
    content = decompressed
  })
  if (!('bytes' in decoded) || decoded.truncated) return null
  return { format: decoded.kind, bytes: decompressPayload(content, remainingDepth - 1)?.bytes ?? content }
}

/** Only a single item is decompressed, so that many items cannot multiply the limit on decompressed data. */
function readQueueItems(bytes: Uint8Array, decodeInner: ReadInner): Decoded | null {
  const items = decodeQueueItems(bytes)
  if (items === null) return null
  return {
    kind: 'curator-queue',
    items: items.map((item) => (items.length === 1 ? decodeInner(item) : decodeBytes(item, 0))),
  }
}

function decodeBytes(bytes: Uint8Array, remainingDepth: number, onContent?: (content: Uint8Array) => void): Decoded {
  const decodeInner = (decompressed: Uint8Array): Decoded => {
    onContent?.(decompressed)
    return decodeBytes(decompressed, remainingDepth - 1)
  }
  for (const { read, decompresses } of READERS) {
    if (decompresses && remainingDepth === 0) continue
    const decoded = read(bytes, decodeInner)
    if (decoded !== null) return decoded
  }
  return { kind: 'binary' }
}
