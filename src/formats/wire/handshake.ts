/*
 * The first frame in each direction: ConnectRequest and ConnectResponse; all releases.
 *
 *   => protocol:int lastZxid:long timeout:int session:long password:buffer readOnly:boolean
 *   <= protocol:int timeout:int session:long password:buffer [readOnly:boolean]        timeout 0: the session expired
 */
import { FormatError } from '../errors.ts'
import { juteReader } from '../jute/reader.ts'
import { juteWriter } from '../jute/writer.ts'

export interface Handshake {
  readonly timeoutMs: number
  /** Signed. 0 requests a new session. */
  readonly sessionId: bigint
  readonly password: Uint8Array
  /** In a request, whether a read-only server is acceptable. In a reply, whether the server is read-only. */
  readonly readOnly: boolean
}

const PROTOCOL_VERSION = 0
const PASSWORD_BYTES = 16
/** The size of a request without the bytes of its password. */
const FIXED_REQUEST_BYTES = 29

export const NEW_SESSION = { sessionId: 0n, password: new Uint8Array(PASSWORD_BYTES) } as const

/** A server that has not reached `lastZxid` closes the connection. */
export function connectFrame({ timeoutMs, sessionId, password, readOnly }: Handshake, lastZxid = 0n): Uint8Array {
  const output = juteWriter()
  output.int(FIXED_REQUEST_BYTES + password.length)
  output.int(PROTOCOL_VERSION)
  output.long(lastZxid)
  output.int(timeoutMs)
  output.long(sessionId)
  output.buffer(password)
  output.boolean(readOnly)
  return output.result()
}

/** Throws FormatError. */
export function readConnectReply(reply: Uint8Array): Handshake {
  const input = juteReader(reply)
  const protocol = input.int()
  if (protocol !== PROTOCOL_VERSION) throw new FormatError('value', `unknown protocol version ${protocol}`, 0)
  const timeoutMs = input.int()
  const sessionId = input.long()
  const password = input.buffer() ?? NEW_SESSION.password
  return { timeoutMs, sessionId, password, readOnly: input.remaining > 0 && input.boolean() }
}
