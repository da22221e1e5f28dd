/*
 * payload => [ff length:int writer:byte[length - 8] salt:byte[8]] ['PBUF'] body     HBase: ZKMetadata, ProtobufUtil
 */
import { hasMagic } from './magic.ts'
import { printableText } from './text.ts'

const PBUF = Uint8Array.of(0x50, 0x42, 0x55, 0x46)
const FRAME_BYTES = 5
const SALT_BYTES = 8

export interface HbaseFrame {
  /** The last writer, such as `master:16000`. Null if there is no frame or the id is not text. */
  readonly writer: string | null
  /** Whether the body followed `PBUF`. Namespaces lack it. */
  readonly magic: boolean
  readonly body: Uint8Array
}

/** Unwraps a value that HBase wrote. Returns null if the value has neither the frame nor `PBUF`. */
export function readHbaseFrame(bytes: Uint8Array): HbaseFrame | null {
  const id = writerId(bytes)
  const at = id === null ? 0 : FRAME_BYTES + id.length
  const magic = hasMagic(bytes, PBUF, at)
  if (id === null && !magic) return null
  const writer = id === null ? null : printableText(id.subarray(0, Math.max(0, id.length - SALT_BYTES)))
  return { writer, magic, body: bytes.subarray(magic ? at + PBUF.length : at) }
}

function writerId(bytes: Uint8Array): Uint8Array | null {
  if (bytes[0] !== 0xff || bytes.length < FRAME_BYTES) return null
  const length = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getInt32(1)
  return length < 0 || length > bytes.length - FRAME_BYTES ? null : bytes.subarray(FRAME_BYTES, FRAME_BYTES + length)
}
