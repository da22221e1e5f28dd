/* Decodes a length or a server id that is really the first bytes of another protocol. */

export interface ForeignBytes {
  readonly protocol: 'client' | 'http' | 'text' | 'tls' | 'unknown'
  /** Such as `the bytes "GET " (HTTP)`. */
  readonly description: string
}

/** Real packets never exceed this size, but four bytes of text or TLS do when misread as a length. */
export const MAX_REAL_PACKET_BYTES = 128 * 2 ** 20
const HTTP = /^(?:HTTP|GET |POST|HEAD|PUT |OPTI|DELE|CONN|PATC|PRI )/
/** The length of a connect request, without and with the read-only flag. */
const CONNECT_REQUEST_BYTES = [44, 45]
/** The content type and major version of a TLS record, in hexadecimal. */
const TLS_RECORD = /^1[4-7]03/
const TLS_HANDSHAKE = 0x16

/** `decimal` is a signed number of `size` bytes. */
export function foreignBytes(decimal: string, size: 4 | 8): ForeignBytes {
  const hex = BigInt.asUintN(8 * size, BigInt(decimal))
    .toString(16)
    .padStart(2 * size, '0')
  const bytes = Buffer.from(hex, 'hex')
  const text = bytes.toString('latin1')
  if (TLS_RECORD.test(hex)) {
    return { protocol: 'tls', description: `the start of a TLS ${bytes[0] === TLS_HANDSHAKE ? 'handshake' : 'record'}` }
  }
  if (size === 8 && CONNECT_REQUEST_BYTES.includes(bytes.readInt32BE()) && bytes.readInt32BE(4) === 0) {
    return { protocol: 'client', description: "the start of a ZooKeeper client's connect request" }
  }
  if (!/^[ -~\r\n\t]+$/.test(text)) return { protocol: 'unknown', description: `the bytes 0x${hex}` }
  const description = `the bytes ${JSON.stringify(text)}`
  if (!HTTP.test(text)) return { protocol: 'text', description }
  return { protocol: 'http', description: text === 'HTTP' ? description : `${description} (HTTP)` }
}
