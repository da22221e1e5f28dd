/*
 * The framing of the client protocol, as in ClientCnxnSocket; all releases.
 *
 *   frame   => length:int byte[length]
 *   request => xid:int type:int body
 *   reply   <= xid:int zxid:long error:int body        the body is absent if error is not 0
 */
import { FormatError } from '../errors.ts'
import { INT_BYTES } from '../jute/sizes.ts'

/** Reserved xids, which are not request sequence numbers. */
export const XID = { notification: -1, ping: -2, auth: -4, setWatches: -8 } as const

const REQUEST_FIELD = { length: 0, xid: 4, type: 8, body: 12 } as const
const REPLY_FIELD = { xid: 0, zxid: 4, error: 12 } as const
export const REPLY_HEADER_BYTES = 16

export interface ReplyHeader {
  readonly xid: number
  readonly zxid: bigint
  readonly error: number
}

export function requestFrame(xid: number, { type, body }: { type: number; body: Uint8Array }): Buffer {
  const frame = Buffer.allocUnsafe(REQUEST_FIELD.body + body.length)
  frame.writeInt32BE(frame.length - INT_BYTES, REQUEST_FIELD.length)
  frame.writeInt32BE(xid, REQUEST_FIELD.xid)
  frame.writeInt32BE(type, REQUEST_FIELD.type)
  frame.set(body, REQUEST_FIELD.body)
  return frame
}

/** Throws FormatError. */
export function replyHeader(reply: Buffer): ReplyHeader {
  if (reply.length < REPLY_HEADER_BYTES) throw new FormatError('short', `a reply of only ${reply.length} bytes`, 0)
  return {
    xid: reply.readInt32BE(REPLY_FIELD.xid),
    zxid: reply.readBigInt64BE(REPLY_FIELD.zxid),
    error: reply.readInt32BE(REPLY_FIELD.error),
  }
}

export class FrameTooLarge extends FormatError {
  readonly bytes: number

  constructor(bytes: number) {
    super('length', `unreasonable length ${bytes}`, 0)
    this.bytes = bytes
  }
}

/** Reassembles frames from chunks of any size. It buffers only received bytes, regardless of the declared length. */
export class FrameSplitter {
  /** The largest frame to accept. A change applies from the next frame. */
  limit: number
  #chunks: Buffer[] = []
  #size = 0
  /** The length of the current frame; null while its length field is incomplete. */
  #length: number | null = null

  constructor(limit: number) {
    this.limit = limit
  }

  /** Yields the content of each frame that the chunk completes. Throws FormatError. */
  *push(chunk: Buffer): Generator<Buffer> {
    this.#chunks.push(chunk)
    this.#size += chunk.length
    while (this.#size >= (this.#length ?? INT_BYTES)) {
      const bytes = this.#take(this.#length ?? INT_BYTES)
      if (this.#length === null) {
        this.#length = this.#checked(bytes.readInt32BE(0))
      } else {
        this.#length = null
        yield bytes
      }
    }
  }

  #checked(length: number): number {
    if (length < 0) throw new FormatError('length', `unreasonable length ${length}`, 0)
    if (length > this.limit) throw new FrameTooLarge(length)
    return length
  }

  /** The requested bytes always end in the last chunk, because `push` consumes them as soon as they are complete. */
  #take(length: number): Buffer {
    const last = this.#chunks.at(-1) ?? Buffer.alloc(0)
    const bytes = this.#chunks.length > 1 ? Buffer.concat(this.#chunks, length) : last.subarray(0, length)
    this.#size -= length
    this.#chunks = this.#size === 0 ? [] : [last.subarray(last.length - this.#size)]
    return bytes
  }
}
