/*
 * Decrypts the private keys of JKS and PKCS12 stores in memory.
 *
 *   encrypted key = SEQUENCE { algorithm, OCTET STRING }                    (RFC 5958)
 *   JKS octets    = salt (20), PKCS8 XOR key stream, SHA-1(password, PKCS8)  (sun.security.provider.KeyProtector)
 *   key stream    = d1 d2 …, where d0 = salt and d(n+1) = SHA-1(password as UTF-16BE, d(n))
 */
import { createHash, createPrivateKey, type KeyObject } from 'node:crypto'
import { contentOf, OCTETS, oidOf, partsOf, readAll } from './der.ts'
import { decrypt, UnknownCipher } from './pkcs12-cipher.ts'

export interface StoredKey {
  readonly encrypted: boolean
  /** The DER encoding of a PKCS8 key, or of an EncryptedPrivateKeyInfo. */
  readonly encoded: Uint8Array
}

const JKS_PROTECTOR = '1.3.6.1.4.1.42.2.17.1.1'
const SHA1_BYTES = 20

/**
 * Returns null if the password is wrong or the key is damaged, which ciphers cannot distinguish. Throws UnknownCipher.
 */
export function decryptKey({ encrypted, encoded }: StoredKey, password: string): KeyObject | null {
  try {
    const pkcs8 = encrypted ? decryptPkcs8(encoded, password) : encoded
    return createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' })
  } catch (error) {
    if (error instanceof UnknownCipher) throw error
    return null
  }
}

function decryptPkcs8(encoded: Uint8Array, password: string): Uint8Array {
  const [algorithm, octets] = partsOf(readAll(encoded)[0])
  const bytes = contentOf(octets, OCTETS)
  return oidOf(partsOf(algorithm)[0]) === JKS_PROTECTOR
    ? unprotect(bytes, password)
    : decrypt(algorithm, bytes, password)
}

function unprotect(bytes: Uint8Array, password: string): Uint8Array {
  const secret = Buffer.from(password, 'utf16le').swap16()
  const digest = (data: Uint8Array): Buffer => createHash('sha1').update(secret).update(data).digest()
  const key = Buffer.from(bytes.subarray(SHA1_BYTES, -SHA1_BYTES))
  let stream = bytes.subarray(0, SHA1_BYTES)
  for (let at = 0; at < key.length; at++) {
    if (at % SHA1_BYTES === 0) stream = digest(stream)
    key[at]! ^= stream[at % SHA1_BYTES]!
  }
  if (!digest(key).equals(bytes.subarray(-SHA1_BYTES))) throw new RangeError('checksum mismatch')
  return key
}
