/* Opens key stores and trust stores, and reads their certificates. */

import type { X509Certificate } from 'node:crypto'
import { readCertificate } from '../../formats/keystore/certificate.ts'
import type { StoredKey } from '../../formats/keystore/decrypt.ts'
import { isJks, readJks } from '../../formats/keystore/jks.ts'
import { readPkcs12 } from '../../formats/keystore/pkcs12.ts'
import { issuerChain } from '../security/issuers.ts'
import { keyFailure, type StoreFailure } from './key-failure.ts'
import { certificateBlocks, pemBlocks } from './pem-blocks.ts'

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

const DER_SEQUENCE_TAG = 0x30

export function storeKind(bytes: Uint8Array): StoreKind | null {
  if (isJks(bytes)) return 'JKS'
  if (Buffer.from(bytes).includes('-----BEGIN ')) return 'PEM'
  return bytes[0] === DER_SEQUENCE_TAG ? 'PKCS12' : null
}

/** `skipsIntegrityCheck` applies to a JKS store, whose certificates are not encrypted. */
export function openStore(bytes: Uint8Array, password: string, skipsIntegrityCheck = false): OpenedStore {
  const kind = storeKind(bytes)
  if (kind === 'JKS') return openJks(bytes, password, skipsIntegrityCheck)
  if (kind === 'PEM') return openPem(Buffer.from(bytes).toString('latin1'), password)
  if (kind === 'PKCS12') return openPkcs12(bytes, password)
  return { state: 'unknown', why: 'unsupported store type: expected PEM, PKCS12 or JKS' }
}

function openJks(bytes: Uint8Array, password: string, skipsIntegrityCheck: boolean): OpenedStore {
  const store = readJks(bytes, password)
  if (store === undefined) return { state: 'damaged', why: 'the JKS store is corrupt' }
  if (!store.opened && !skipsIntegrityCheck) return { state: 'password', why: 'incorrect password' }
  const keys = store.entries.filter(({ kind }) => kind === 'key')
  const trusted = store.entries.filter(({ kind }) => kind === 'trusted').flatMap(({ certificates }) => certificates)
  return storeOf('JKS', {
    chains: keys.map(({ certificates }) => certificates),
    // Java also trusts the first certificate of each key entry.
    trusted: [...trusted, ...keys.flatMap(({ certificates }) => certificates.slice(0, 1))],
    others: trusted,
    keyCount: keys.length,
  })
}

function openPem(text: string, password: string): OpenedStore {
  const key = [...pemBlocks(text)].find(({ name }) => name.endsWith('PRIVATE KEY'))?.pem
  if (key === undefined) return pemCertificates(text, false)
  return keyFailure(key, password) ?? pemCertificates(text, true)
}

export function pemCertificates(text: string, hasKey: boolean): OpenedStore {
  const blocks = certificateBlocks(text)
  return storeOf('PEM', { chains: hasKey ? [blocks] : [], trusted: blocks, others: blocks, keyCount: Number(hasKey) })
}

function openPkcs12(bytes: Uint8Array, password: string): OpenedStore {
  const store = readPkcs12(bytes, password)
  if (store.state !== 'opened') return store
  const { keys, certificates } = store
  const keyCertificates = certificates.filter(({ keyId }) => keyId !== null && keys.includes(keyId))
  // A store with a single key may not link the key to its certificate.
  const leafCertificates = keyCertificates.length === 0 && keys.length > 0 ? certificates.slice(0, 1) : keyCertificates
  const otherCertificates = certificates.filter((certificate) => !leafCertificates.includes(certificate))
  const encoded = (subset: typeof certificates) => subset.map((certificate) => certificate.encoded)
  const openedStore = storeOf('PKCS12', {
    chains: leafCertificates.map((leaf) => encoded([leaf, ...otherCertificates.filter(({ trusted }) => !trusted)])),
    trusted: encoded([...otherCertificates.filter(({ trusted }) => trusted), ...leafCertificates]),
    others: encoded(otherCertificates),
    keyCount: keys.length,
  })
  return openedStore.state === 'opened' ? { ...openedStore, privateKeys: store.privateKeys } : openedStore
}

interface StoreContents {
  /** One certificate chain per key. */
  readonly chains: readonly (readonly Uint8Array[])[]
  readonly trusted: readonly Uint8Array[]
  /** Further certificates of the store, trusted or not. They may repeat those in `chains`. */
  readonly others: readonly Uint8Array[]
  readonly keyCount: number
}

export function storeOf(kind: StoreKind, { chains, trusted, others, keyCount }: StoreContents): OpenedStore {
  const byFingerprint = new Map<string, X509Certificate>()
  const read = (encoded: Uint8Array): X509Certificate => {
    const certificate = readCertificate(encoded)
    return byFingerprint.getOrInsertComputed(certificate.fingerprint256, () => certificate)
  }
  try {
    const allCertificates = [...chains.flat(), ...others].map(read)
    const storedChain = (chains[0] ?? []).map(read)
    const ownChain = issuerChain(storedChain)
    // PKCS12 stores no chains, so Java builds them.
    const sentChain = kind === 'PKCS12' ? ownChain : storedChain
    return {
      state: 'opened',
      kind,
      certificates: [...new Set(allCertificates)],
      own: ownChain,
      sent: sentChain,
      trusted: trusted.map(read),
      keyCount,
    }
  } catch (error) {
    return { state: 'damaged', why: `invalid certificate: ${(error as Error).message}` }
  }
}
