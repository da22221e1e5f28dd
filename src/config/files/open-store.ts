/* Opens key stores and trust stores, for their certificates or as a TLS client identity. */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'
import { readCertificate } from '../../formats/keystore/certificate.ts'
import { decryptKey, type StoredKey, UnknownCipher } from '../../formats/keystore/decrypt.ts'
import { isJks, readJks } from '../../formats/keystore/jks.ts'
import { legacyCipherOf } from '../../formats/keystore/legacy-cipher.ts'
import { readPkcs12 } from '../../formats/keystore/pkcs12.ts'
import { getOrInsert } from '../../support/group.ts'
import { expiryOf, issuerChain, missingUsage } from '../security/certificate.ts'

export type StoreKind = 'PEM' | 'PKCS12' | 'JKS'

export type OpenedStore =
  | {
      readonly state: 'opened'
      readonly kind: StoreKind
      /** All certificates, starting with the one for the private key. */
      readonly certificates: readonly X509Certificate[]
      /** The first key's certificate and its issuers. */
      readonly own: readonly X509Certificate[]
      /** The chain that a server presents for that key, which may be out of order or have unrelated certificates. */
      readonly sent: readonly X509Certificate[]
      /** The certificates that Java trusts if the file is used as a trust store. */
      readonly trusted: readonly X509Certificate[]
      readonly keyCount: number
      /** The keys of a PKCS12 store, still encrypted. Reading the store again would repeat a slow key derivation. */
      readonly privateKeys?: readonly StoredKey[]
    }
  | StoreFailure

interface StoreFailure {
  readonly state: 'password' | 'damaged' | 'unknown'
  readonly why: string
  /** A remedy. The caller appends the path of the store. */
  readonly hint?: string
}

const DER_SEQUENCE_TAG = 0x30

export function storeKind(bytes: Uint8Array): StoreKind | null {
  if (isJks(bytes)) return 'JKS'
  if (Buffer.from(bytes).includes('-----BEGIN ')) return 'PEM'
  return bytes[0] === DER_SEQUENCE_TAG ? 'PKCS12' : null
}

/** `unchecked` skips the integrity check of a JKS store, whose certificates are not encrypted. */
export function openStore(bytes: Uint8Array, password: string, unchecked = false): OpenedStore {
  const kind = storeKind(bytes)
  if (kind === 'JKS') return openJks(bytes, password, unchecked)
  if (kind === 'PEM') return openPem(Buffer.from(bytes).toString('latin1'), password)
  if (kind === 'PKCS12') return openPkcs12(bytes, password)
  return { state: 'unknown', why: 'unsupported store type: expected PEM, PKCS12 or JKS' }
}

function openJks(bytes: Uint8Array, password: string, unchecked: boolean): OpenedStore {
  const store = readJks(bytes, password)
  if (store === undefined) return { state: 'damaged', why: 'the JKS store is corrupt' }
  if (!store.opened && !unchecked) return { state: 'password', why: 'incorrect password' }
  const keys = store.entries.filter(({ kind }) => kind === 'key')
  const trusted = store.entries.filter(({ kind }) => kind === 'trusted').flatMap(({ certificates }) => certificates)
  return storeOf('JKS', {
    chains: keys.map(({ certificates }) => certificates),
    trusted: [...trusted, ...keys.flatMap(({ certificates }) => certificates.slice(0, 1))],
    others: trusted,
    keyCount: keys.length,
  })
}

const CONVERT_KEY =
  'Encrypt the key with AES, and replace the key in a copy of the store with the output of: openssl pkcs8 -topk8 -v2 aes-256-cbc -provider legacy -provider default -in'

const PASSWORD_ERROR = /decrypt|passphrase|password/i
const PROBES = ['probe 1', 'probe 2', 'probe 3']

function keyError(key: string, passphrase: string): string | undefined {
  try {
    createPrivateKey({ key, passphrase })
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}

function openPem(text: string, password: string): OpenedStore {
  const key = [...pemBlocks(text)].find(({ name }) => name.endsWith('PRIVATE KEY'))?.pem
  if (key === undefined) return pemCertificates(text, false)
  const error = keyError(key, password)
  return error === undefined ? pemCertificates(text, true) : keyFailure(key, error)
}

function keyFailure(key: string, error: string): StoreFailure {
  const cipher = legacyCipherOf(key)
  if (cipher !== undefined) {
    const why = `the private key is encrypted with the legacy cipher ${cipher}, which Node.js does not support`
    return { state: 'unknown', why, hint: CONVERT_KEY }
  }
  // One in 256 wrong passwords gives the same error as a damaged key. A damaged key gives it for every password.
  const isWrongPassword =
    PASSWORD_ERROR.test(error) || PROBES.some((probe) => PASSWORD_ERROR.test(keyError(key, probe) ?? ''))
  if (isWrongPassword) return { state: 'password', why: 'incorrect password for the private key' }
  return { state: 'damaged', why: error }
}

const CERTIFICATE = /^(TRUSTED |X509 )?CERTIFICATE$/

export function certificateBlocks(text: string): readonly Buffer[] {
  return [...pemBlocks(text)].filter(({ name }) => CERTIFICATE.test(name)).map(({ pem }) => Buffer.from(pem, 'latin1'))
}

export function pemCertificates(text: string, hasKey: boolean): OpenedStore {
  const all = certificateBlocks(text)
  return storeOf('PEM', { chains: hasKey ? [all] : [], trusted: all, others: all, keyCount: Number(hasKey) })
}

/** Removes the blocks that a server ignores because their Base64 text has spaces. OpenSSL reads most of them. */
export function withoutPaddedBlocks(text: string): string {
  const isPadded = (pem: string): boolean => /[ \t]/.test(pem.replace(/^-----.*?-----\s*|-----END .*$/g, ''))
  return [...pemBlocks(text)]
    .filter(({ pem }) => isPadded(pem) && !pem.includes('Proc-Type:'))
    .reduce((rest, { pem }) => rest.replace(pem, ''), text)
}

/** Stops at the first block that has no END line. */
function* pemBlocks(text: string): Generator<{ readonly name: string; readonly pem: string }> {
  const begin = /-----BEGIN ([A-Z0-9 ]{1,40})-----/g
  for (let match = begin.exec(text); match !== null; match = begin.exec(text)) {
    const last = `-----END ${match[1]}-----`
    const end = text.indexOf(last, begin.lastIndex)
    if (end === -1) return
    begin.lastIndex = end + last.length
    yield { name: match[1]!, pem: text.slice(match.index, begin.lastIndex) }
  }
}

function openPkcs12(bytes: Uint8Array, password: string): OpenedStore {
  const store = readPkcs12(bytes, password)
  if (store.state !== 'opened') return store
  const { keys, certificates } = store
  const keyCertificates = certificates.filter(({ keyId }) => keyId !== null && keys.includes(keyId))
  // A store with a single key may not link the key to its certificate.
  const own = keyCertificates.length === 0 && keys.length > 0 ? certificates.slice(0, 1) : keyCertificates
  const rest = certificates.filter((certificate) => !own.includes(certificate))
  const encoded = (subset: typeof certificates) => subset.map((certificate) => certificate.encoded)
  const opened = storeOf('PKCS12', {
    chains: own.map((leaf) => encoded([leaf, ...rest.filter(({ trusted }) => !trusted)])),
    trusted: encoded([...rest.filter(({ trusted }) => trusted), ...own]),
    others: encoded(rest),
    keyCount: keys.length,
  })
  return opened.state === 'opened' ? { ...opened, privateKeys: store.privateKeys } : opened
}

interface StoreContents {
  /** One certificate chain per key. */
  readonly chains: readonly (readonly Uint8Array[])[]
  readonly trusted: readonly Uint8Array[]
  readonly others: readonly Uint8Array[]
  readonly keyCount: number
}

export function storeOf(kind: StoreKind, { chains, trusted, others, keyCount }: StoreContents): OpenedStore {
  const byFingerprint = new Map<string, X509Certificate>()
  const read = (encoded: Uint8Array): X509Certificate => {
    const certificate = readCertificate(encoded)
    return getOrInsert(byFingerprint, certificate.fingerprint256, () => certificate)
  }
  try {
    const all = [...chains.flat(), ...others].map(read)
    const stored = (chains[0] ?? []).map(read)
    const own = issuerChain(stored)
    // PKCS12 stores no chains, so Java builds them.
    const sent = kind === 'PKCS12' ? own : stored
    return { state: 'opened', kind, certificates: [...new Set(all)], own, sent, trusted: trusted.map(read), keyCount }
  } catch (error) {
    return { state: 'damaged', why: `invalid certificate: ${(error as Error).message}` }
  }
}

interface Identity {
  readonly state: 'opened'
  readonly key: KeyObject
  /** The key's certificate, followed by its issuers. */
  readonly chain: readonly X509Certificate[]
}

export type OpenedKey =
  | Identity
  | { readonly state: 'password' | 'key-password' | 'damaged' | 'unknown' | 'empty'; readonly why: string }

/** The key exists only in memory. It is tried with `keyPassword`, then with the store's password. */
export function openKey(bytes: Uint8Array, password: string, keyPassword: string | null): OpenedKey {
  const passwords = keyPassword === null ? [password] : [keyPassword, password]
  const storePassword = storeKind(bytes) === 'PEM' ? passwords[0]! : password
  const store = openStore(bytes, storePassword)
  if (store.state !== 'opened') return store
  if (store.keyCount === 0) return { state: 'empty', why: 'it contains no private key' }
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

export function privateKeys(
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

/** A store may also hold an expired certificate, or one that is only for servers. */
function isUsable({ chain: [leaf] }: Identity): boolean {
  return expiryOf(leaf!) > Date.now() && missingUsage(leaf!, 'client') === undefined
}
