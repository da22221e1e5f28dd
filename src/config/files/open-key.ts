/* Opens a key store as a TLS client identity. The private key exists only in memory. */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'
import { decryptKey, type StoredKey, UnknownCipher } from '../../formats/keystore/decrypt.ts'
import { readJks } from '../../formats/keystore/jks.ts'
import { issuerChain, type OpenedStore, openStore } from './open-store.ts'

interface Identity {
  readonly state: 'opened'
  readonly key: KeyObject
  /** The key's certificate, followed by its issuers. */
  readonly chain: readonly X509Certificate[]
}

export type OpenedKey =
  | Identity
  | { readonly state: 'password' | 'key-password' | 'damaged' | 'unknown' | 'empty'; readonly why: string }

/** Keys are tried with `keyPassword`, then with the store's password. */
export function openKey(bytes: Uint8Array, password: string, keyPassword: string | null): OpenedKey {
  const isPem = Buffer.from(bytes).includes('-----BEGIN ')
  const passwords = keyPassword === null ? [password] : [keyPassword, password]
  const storePassword = isPem ? passwords[0]! : password
  const store = openStore(bytes, storePassword)
  if (store.state !== 'opened') return store
  if (!store.hasKey) return { state: 'empty', why: 'it contains no private key' }
  try {
    const keys = privateKeys(store, bytes, storePassword, passwords)
    if (keys.length === 0) return { state: 'key-password', why: 'the private key has another password than the store' }
    const identities = keys.flatMap((key) => identitiesOf(key, store.certificates))
    const identity = identities.find(isUsable) ?? identities[0]
    return identity ?? { state: 'empty', why: 'it contains no certificate for its private key' }
  } catch (error) {
    if (!(error instanceof UnknownCipher)) throw error
    return { state: 'unknown', why: `the private key is encrypted with unsupported ${error.message}` }
  }
}

function privateKeys(
  { kind, privateKeys: storedKeys }: Extract<OpenedStore, { state: 'opened' }>,
  bytes: Uint8Array,
  storePassword: string,
  passwords: readonly string[],
): readonly KeyObject[] {
  if (kind === 'PEM') return [createPrivateKey({ key: Buffer.from(bytes), passphrase: storePassword })]
  return (storedKeys ?? jksKeys(bytes, storePassword)).flatMap((stored) => {
    for (const password of passwords) {
      const key = decryptKey(stored, password)
      if (key !== null) return [key]
    }
    return []
  })
}

function jksKeys(bytes: Uint8Array, password: string): readonly StoredKey[] {
  const entries = readJks(bytes, password)?.entries ?? []
  return entries.flatMap(({ key }) => (key === undefined ? [] : [{ encrypted: true, encoded: key }]))
}

function identitiesOf(key: KeyObject, certificates: readonly X509Certificate[]): readonly Identity[] {
  return certificates
    .filter((certificate) => certificate.checkPrivateKey(key))
    .map((leaf) => ({
      state: 'opened',
      key,
      chain: issuerChain([leaf, ...certificates.filter((other) => other !== leaf)]),
    }))
}

const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'

/** A store may also hold an expired certificate, or one that is only for servers. */
function isUsable({ chain: [leaf] }: Identity): boolean {
  return Date.parse(leaf!.validTo) > Date.now() && (leaf!.keyUsage?.includes(CLIENT_AUTH) ?? true)
}
