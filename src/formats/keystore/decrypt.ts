/* Decrypts the private keys and other encrypted parts of key stores. */

import { createDecipheriv, createHash, createPrivateKey, type KeyObject, pbkdf2Sync } from 'node:crypto'
import { contentOf, type Der, integerOf, OCTETS, oidOf, partsOf, readAll, SEQUENCE } from './der.ts'
import { KEY_USE, pkcs12Key } from './pkcs12-key.ts'
import { rc2Decrypt } from './rc2.ts'

/** Iteration counts are untrusted. This is the limit of Java's PKCS12KeyStore, and takes several seconds. */
const MAX_ITERATIONS = 5_000_000

export const PBES2 = '1.2.840.113549.1.5.13'
const PBKDF2 = '1.2.840.113549.1.5.12'

const LEGACY_IV_BYTES = 8

/** The store uses an unsupported algorithm. */
export class UnknownCipher extends Error {}

/**
 * Password-based encryption in PKCS12 stores: PBES2 (keytool since Java 12, openssl 3), or PKCS12's own key derivation
 * (RFC 7292, appendix B) with Triple DES or RC2, which older tools use. Throws UnknownCipher, RangeError, or the
 * cipher's own error if the password is wrong.
 */
export function decrypt(algorithm: Der | undefined, bytes: Uint8Array, password: string): Uint8Array {
  const [id, parameters] = partsOf(algorithm)
  const name = oidOf(id)
  if (name === PBES2) return decryptPbes2(parameters, bytes, password)
  const legacyCipher = LEGACY_CIPHERS[name]
  if (legacyCipher === undefined) throw new UnknownCipher(`cipher ${name}`)
  const [salt, count] = partsOf(parameters)
  const derive = (use: number, length: number) =>
    pkcs12Key('sha1', password, contentOf(salt, OCTETS), iterations(count), use, length)
  const key = derive(KEY_USE.cipher, legacyCipher.keyBytes)
  const iv = derive(KEY_USE.iv, LEGACY_IV_BYTES)
  return legacyCipher.rc2 ? rc2Decrypt(bytes, key, iv) : decryptWith('des-ede3-cbc', key, iv, bytes)
}

const LEGACY_CIPHERS: Readonly<Record<string, { readonly keyBytes: number; readonly rc2: boolean }>> = {
  '1.2.840.113549.1.12.1.3': { keyBytes: 24, rc2: false },
  '1.2.840.113549.1.12.1.5': { keyBytes: 16, rc2: true },
  '1.2.840.113549.1.12.1.6': { keyBytes: 5, rc2: true },
}

const CIPHERS: Readonly<Record<string, readonly [name: string, keyBytes: number]>> = {
  '2.16.840.1.101.3.4.1.2': ['aes-128-cbc', 16],
  '2.16.840.1.101.3.4.1.22': ['aes-192-cbc', 24],
  '2.16.840.1.101.3.4.1.42': ['aes-256-cbc', 32],
  '1.2.840.113549.3.7': ['des-ede3-cbc', 24],
}

const PBKDF2_HASHES: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
}

function decryptPbes2(parameters: Der | undefined, bytes: Uint8Array, password: string): Uint8Array {
  const [derivation, encryption] = partsOf(parameters)
  const [kdf, settings] = partsOf(derivation)
  if (oidOf(kdf) !== PBKDF2) throw new UnknownCipher(`key derivation ${oidOf(kdf)}`)
  const [salt, count, ...rest] = partsOf(settings)
  const prf = rest.find(({ tag }) => tag === SEQUENCE)
  const hash = prf === undefined ? 'sha1' : PBKDF2_HASHES[oidOf(partsOf(prf)[0])]
  const [id, iv] = partsOf(encryption)
  const cipher = CIPHERS[oidOf(id)]
  if (hash === undefined || cipher === undefined) throw new UnknownCipher(`cipher ${oidOf(id)}`)
  const [name, keyBytes] = cipher
  const key = pbkdf2Sync(password, contentOf(salt, OCTETS), iterations(count), keyBytes, hash)
  return decryptWith(name, key, contentOf(iv, OCTETS), bytes)
}

function decryptWith(name: string, key: Uint8Array, iv: Uint8Array, bytes: Uint8Array): Uint8Array {
  const cipher = createDecipheriv(name, key, iv)
  return Buffer.concat([cipher.update(bytes), cipher.final()])
}

export function iterations(count: Der | undefined): number {
  const number = integerOf(count)
  if (number < 1 || number > MAX_ITERATIONS) throw new RangeError(`invalid iteration count ${number}`)
  return number
}

export interface StoredKey {
  readonly encrypted: boolean
  /** The DER encoding of a PKCS8 key, or of an EncryptedPrivateKeyInfo. */
  readonly encoded: Uint8Array
}

const JKS_PROTECTOR = '1.3.6.1.4.1.42.2.17.1.1'
const SHA1_BYTES = 20

/**
 * Decrypts the private keys of JKS and PKCS12 stores in memory.
 *
 *   encrypted key = SEQUENCE { algorithm, OCTET STRING }                    (RFC 5958)
 *   JKS octets    = salt (20), PKCS8 XOR key stream, SHA-1(password, PKCS8)  (sun.security.provider.KeyProtector)
 *   key stream    = d1 d2 …, where d0 = salt and d(n+1) = SHA-1(password as UTF-16BE, d(n))
 *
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
    ? decryptJksKey(bytes, password)
    : decrypt(algorithm, bytes, password)
}

function decryptJksKey(bytes: Uint8Array, password: string): Uint8Array {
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
