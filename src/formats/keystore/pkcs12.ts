/*
 * PKCS12 stores (RFC 7292). Private keys stay encrypted here.
 *
 *   store = SEQUENCE { version 3, ContentInfo of bags*, MAC }
 *   bags  = OCTET STRING | encrypted with the password
 *   bag   = SEQUENCE { kind, [0] value, SET of attributes }   kind: key, encrypted key, certificate
 *
 * Java trusts a certificate without a key only if it has Oracle's trusted key usage attribute, which keytool writes and
 * openssl does not (PKCS12KeyStore.loadSafeContents).
 *
 * This directory reads JKS and PKCS12 with the ciphers of node:crypto. Node's own reader does not expose trust stores,
 * and node-forge or pkijs would add a whole cryptography library for two key derivations.
 */
import { createHmac } from 'node:crypto'
import { decrypt, iterations, type StoredKey, UnknownCipher } from './decrypt.ts'
import { contentOf, type Der, FIRST, OCTETS, octetsOf, oidOf, partsOf, readAll, SEQUENCE, SET } from './der.ts'
import { KEY_USE, pkcs12Key } from './pkcs12-key.ts'

export interface Pkcs12Certificate {
  /** DER. */
  readonly encoded: Uint8Array
  /** Links the certificate to its key. */
  readonly keyId: string | null
  /** Whether Java treats it as a trusted certificate. */
  readonly trusted: boolean
}

export type Pkcs12 =
  | {
      readonly state: 'opened'
      /** The ids of the private keys, with null for a key without an id. */
      readonly keys: readonly (string | null)[]
      readonly privateKeys: readonly StoredKey[]
      readonly certificates: readonly Pkcs12Certificate[]
    }
  | { readonly state: 'password' | 'damaged' | 'unknown'; readonly why: string }

/** The implicit [0] tag of the ciphertext, in its primitive form. */
const IMPLICIT_FIRST = 0x80

const PLAIN_CONTENT = '1.2.840.113549.1.7.1'
const ENCRYPTED_CONTENT = '1.2.840.113549.1.7.6'
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3'
const PLAIN_KEY_BAG = '1.2.840.113549.1.12.10.1.1'
const ENCRYPTED_KEY_BAG = '1.2.840.113549.1.12.10.1.2'
const KEY_BAGS = [PLAIN_KEY_BAG, ENCRYPTED_KEY_BAG]
const X509 = '1.2.840.113549.1.9.22.1'
const LOCAL_KEY_ID = '1.2.840.113549.1.9.21'
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1'

const WRONG_PASSWORD = { state: 'password', why: 'the password is incorrect' } as const

export function readPkcs12(bytes: Uint8Array, password: string): Pkcs12 {
  try {
    const [, authSafe, mac] = readSequence(bytes)
    const content = readPlainContent(authSafe)
    if (mac !== undefined && !hasValidMac(mac, content, password)) return WRONG_PASSWORD
    const bags = readSequence(content).flatMap((info) => readBags(info, password))
    const privateKeys = bags.flatMap(privateKeysIn)
    return { state: 'opened', keys: bags.flatMap(keyIdsIn), privateKeys, certificates: bags.flatMap(certificatesIn) }
  } catch (error) {
    if (error instanceof WrongPassword) return WRONG_PASSWORD
    if (error instanceof UnknownCipher) {
      return { state: 'unknown', why: `the store is encrypted with unsupported ${error.message}` }
    }
    if (error instanceof RangeError) return { state: 'damaged', why: `the store is malformed (${error.message})` }
    throw error
  }
}

class WrongPassword extends Error {}

/** The fields of the SEQUENCE that these bytes encode. */
const readSequence = (bytes: Uint8Array): readonly Der[] => partsOf(readAll(bytes)[0])

/** The element inside an explicit [0] tag. */
const unwrapExplicit = (wrapper: Der | undefined): Der | undefined => partsOf(wrapper, FIRST)[0]

/** The bytes of an unencrypted ContentInfo. */
function readPlainContent(info: Der | undefined): Uint8Array {
  const [kind, value] = partsOf(info)
  if (oidOf(kind) !== PLAIN_CONTENT) throw new RangeError(`unexpected content type ${oidOf(kind)}`)
  return contentOf(unwrapExplicit(value), OCTETS)
}

const DIGESTS: Readonly<Record<string, string>> = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
}

/** Verifies the MAC. An unsupported algorithm passes, because decryption also detects a wrong password. */
function hasValidMac(mac: Der, content: Uint8Array, password: string): boolean {
  const [info, salt, count] = partsOf(mac)
  const [algorithm, digest] = partsOf(info)
  const hash = DIGESTS[oidOf(partsOf(algorithm)[0])]
  if (hash === undefined) return true
  const iterationCount = count === undefined ? 1 : iterations(count)
  const expected = contentOf(digest, OCTETS)
  const key = pkcs12Key(hash, password, contentOf(salt, OCTETS), iterationCount, KEY_USE.mac, expected.length)
  return createHmac(hash, key).update(content).digest().equals(expected)
}

/** Reads the bags of a ContentInfo, and decrypts them if necessary. A failed decryption counts as a wrong password. */
function readBags(info: Der, password: string): readonly Der[] {
  const [kind, value] = partsOf(info)
  if (oidOf(kind) === PLAIN_CONTENT) return readSequence(readPlainContent(info))
  if (oidOf(kind) !== ENCRYPTED_CONTENT) throw new UnknownCipher(`content type ${oidOf(kind)}`)

  const [, encryptedInfo] = partsOf(unwrapExplicit(value))
  const [, algorithm, content] = partsOf(encryptedInfo)
  const ciphertext = octetsOf(content, IMPLICIT_FIRST)
  let plaintext: Uint8Array
  try {
    plaintext = decrypt(algorithm, ciphertext, password)
  } catch (error) {
    if (error instanceof UnknownCipher) throw error
    throw new WrongPassword()
  }
  return readSequence(plaintext)
}

/** Empty unless the bag holds a key. The id is null if the key has none. */
function keyIdsIn(bag: Der): readonly (string | null)[] {
  const [kind, , attributes] = partsOf(bag)
  return KEY_BAGS.includes(oidOf(kind)) ? [readKeyId(attributes)] : []
}

function privateKeysIn(bag: Der): readonly StoredKey[] {
  const [kind, value] = partsOf(bag)
  const type = oidOf(kind)
  if (!KEY_BAGS.includes(type)) return []
  return [{ encrypted: type === ENCRYPTED_KEY_BAG, encoded: contentOf(value, FIRST) }]
}

function certificatesIn(bag: Der): readonly Pkcs12Certificate[] {
  const [kind, value, attributes] = partsOf(bag)
  if (oidOf(kind) !== CERTIFICATE_BAG) return []
  const [type, wrapper] = partsOf(unwrapExplicit(value))
  if (oidOf(type) !== X509) return []
  const encoded = contentOf(unwrapExplicit(wrapper), OCTETS)
  return [
    {
      encoded,
      keyId: readKeyId(attributes),
      trusted: findAttributeValues(attributes, TRUSTED_KEY_USAGE) !== undefined,
    },
  ]
}

function readKeyId(attributes: Der | undefined): string | null {
  const value = findAttributeValues(attributes, LOCAL_KEY_ID)?.[0]
  return value === undefined ? null : Buffer.from(value.content).toString('hex')
}

/** Undefined if the bag has no attribute with the object identifier `id`. */
function findAttributeValues(attributes: Der | undefined, id: string): readonly Der[] | undefined {
  const elements = attributes === undefined ? [] : partsOf(attributes, SET)
  const fields = elements.map((element) => partsOf(element, SEQUENCE)).find(([kind]) => oidOf(kind) === id)
  if (fields === undefined) return undefined
  const [, values] = fields
  return partsOf(values, SET)
}
