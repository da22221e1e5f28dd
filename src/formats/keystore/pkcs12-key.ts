/* The key derivation of PKCS12, for the legacy ciphers and the MAC of a store. */

import { hash as hashOf } from 'node:crypto'

/** What PKCS12's key derivation produces (RFC 7292, appendix B.3). */
export const KEY_USE = { cipher: 1, iv: 2, mac: 3 } as const

const BLOCK_BYTES: Readonly<Record<string, number>> = { sha1: 64, sha256: 64, sha384: 128, sha512: 128 }

/** RFC 7292, appendix B.2. `use` is one of KEY_USE. */
export function pkcs12Key(
  hash: string,
  password: string,
  salt: Uint8Array,
  count: number,
  use: number,
  length: number,
): Buffer {
  const block = BLOCK_BYTES[hash]!
  const secret = Buffer.from(`${password}\0`, 'utf16le').swap16()
  const input = Buffer.concat([repeatToBlockSize(salt, block), repeatToBlockSize(secret, block)])
  const purpose = Buffer.alloc(block, use)
  const out: Buffer[] = []
  for (let produced = 0; produced < length;) {
    let digest: Buffer = hashOf(hash, Buffer.concat([purpose, input]), 'buffer')
    for (let i = 1; i < count; i++) digest = hashOf(hash, digest, 'buffer')
    out.push(digest)
    produced += digest.length
    const addend = repeatToBlockSize(digest, block).subarray(0, block)
    for (let at = 0; at < input.length; at += block) addTo(input.subarray(at, at + block), addend)
  }
  return Buffer.concat(out).subarray(0, length)
}

/** Repeats the bytes up to a multiple of the block size. */
function repeatToBlockSize(bytes: Uint8Array, block: number): Buffer {
  return bytes.length === 0
    ? Buffer.alloc(0)
    : Buffer.alloc(Math.ceil(bytes.length / block) * block, Buffer.from(bytes))
}

/** Adds `addend` + 1 to `number`. Both are big-endian. */
function addTo(number: Buffer, addend: Buffer): void {
  let carry = 1
  for (let i = number.length - 1; i >= 0; i--) {
    carry += number[i]! + addend[i]!
    number[i] = carry & 0xff
    carry >>= 8
  }
}
