/* Decrypts the private keys of a store, and selects one as a TLS client identity. */

import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'
import { decryptKey, type StoredKey, UnknownCipher } from '../../formats/keystore/decrypt.ts'
import { readJks } from '../../formats/keystore/jks.ts'
import { expiryOf, missingUsage } from '../security/certificate.ts'
import { issuerChain } from '../security/issuers.ts'
import { type OpenedStore, openStore, storeKind } from './open-store.ts'

interface Identity {
  readonly state: 'opened'
  readonly key: KeyObject
  /** The key's certificate, followed by its issuers. */
  readonly chain: readonly X509Certificate[]
}

export type OpenedKey =
  Identity | { readonly state: 'password' | 'key-password' | 'damaged' | 'unknown' | 'empty'; readonly why: string }

/** Decrypts a client key in memory. `keyPassword` is tried first, unless it is null, and then the store's password. */
export function openKey(bytes: Uint8Array, password: string, keyPassword: string | null): OpenedKey {
  const passwords = keyPassword === null ? [password] : [keyPassword, password]
  // A PEM file has no password of its own, so it is opened with the password of its key.
  const storePassword = storeKind(bytes) === 'PEM' ? passwords[0]! : password
  const store = openStore(bytes, storePassword)
  if (store.state !== 'opened') return store
  if (store.keyCount === 0) return { state: 'empty', why: 'it contains no private key' }

  try {
    const keys = privateKeys(store, bytes, storePassword, passwords)
    if (keys.length === 0) return { state: 'key-password', why: 'the private key has another password than the store' }
    const identities = keys.flatMap((key) => pairWithCertificates(key, store.certificates))
    const identity = identities.find(isUsableByClient) ?? identities[0]
    return identity ?? { state: 'empty', why: 'it contains no certificate for its private key' }
  } catch (error) {
    if (!(error instanceof UnknownCipher)) throw error
    return { state: 'unknown', why: `the private key is encrypted with unsupported ${error.message}` }
  }
}

/** Decrypts the keys of a store. Keys of a JKS or PKCS12 store that none of `passwords` unlocks are left out. */
export function privateKeys(
  { kind, privateKeys: storedKeys }: Extract<OpenedStore, { state: 'opened' }>,
  bytes: Uint8Array,
  storePassword: string,
  passwords: readonly string[],
): readonly KeyObject[] {
  if (kind === 'PEM') return [createPrivateKey({ key: Buffer.from(bytes), passphrase: storePassword })]
  // An opened JKS store does not include its keys, so they are read from the bytes.
  return (storedKeys ?? readJksKeys(bytes, storePassword)).flatMap((storedKey) => {
    for (const password of passwords) {
      const key = decryptKey(storedKey, password)
      if (key !== null) return [key]
    }
    return []
  })
}

function readJksKeys(bytes: Uint8Array, password: string): readonly StoredKey[] {
  const entries = readJks(bytes, password)?.entries ?? []
  return entries.flatMap(({ key }) => (key === undefined ? [] : [{ encrypted: true, encoded: key }]))
}

function pairWithCertificates(key: KeyObject, certificates: readonly X509Certificate[]): readonly Identity[] {
  return certificates
    .filter((certificate) => certificate.checkPrivateKey(key))
    .map((leaf) => ({
      state: 'opened',
      key,
      chain: issuerChain([leaf, ...certificates.filter((other) => other !== leaf)]),
    }))
}

/** Whether the certificate is unexpired and valid for clients. A store may also hold expired or server-only ones. */
function isUsableByClient({ chain: [leaf] }: Identity): boolean {
  return expiryOf(leaf!) > Date.now() && missingUsage(leaf!, 'client') === undefined
}
