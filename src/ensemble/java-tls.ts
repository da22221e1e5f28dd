/* Reads the key store and the trust store that the properties file of a Java client names. */

import type { X509Certificate } from 'node:crypto'
import { getCiphers } from 'node:tls'
import { readCredentialFile } from '../config/client/read-file.ts'
import type { JavaTls, StoreFile } from '../config/client/settings.ts'
import { openKey } from '../config/files/open-key.ts'
import { openStore } from '../config/files/open-store.ts'
import { isJks } from '../formats/keystore/jks.ts'
import type { TlsMaterial } from '../net/exchange.ts'
import { ZkopsError } from '../support/errors.ts'
import { LIMITS } from '../support/limits.ts'
import { sha256 } from '../support/sha256.ts'
import { quoted } from '../support/shell-words.ts'

type Role = 'key' | 'trust'

/** Converts the key and trust stores of a Java client to TLS options. Nothing is written to disk. Throws `input.*`. */
export function readJavaTls(tls: JavaTls): TlsMaterial {
  const { keyStore, trustStore, verifyHostname, minVersion, maxVersion, cipherSuites } = tls
  return {
    verifyHostname,
    minVersion,
    maxVersion,
    ciphers: opensslCiphers(cipherSuites),
    ...(trustStore === null ? {} : readStore(trustStore, 'trust')),
    ...(keyStore === null ? {} : readStore(keyStore, 'key')),
  }
}

/** Key derivation is slow by design, so a store is opened again only if its content has changed. */
const storeCache = new WeakMap<StoreFile, { readonly hash: string; readonly material: TlsMaterial }>()

function readStore(store: StoreFile, role: Role): TlsMaterial {
  const bytes = storeBytes(store, role)
  const hash = sha256(bytes)
  const cachedStore = storeCache.get(store)
  if (cachedStore?.hash === hash) return cachedStore.material
  const material = role === 'key' ? openKeyStore(store, bytes) : openTrustStore(store, bytes)
  storeCache.set(store, { hash, material })
  return material
}

/** Throws `input.*`. */
export function storeBytes({ file, source, memberFiles }: StoreFile, role: Role): Buffer {
  try {
    return readCredentialFile(file, LIMITS.certificate, memberFiles)
  } catch (error) {
    if (!(error instanceof ZkopsError)) throw error
    const memberHint = memberFiles?.contents.has(file) ? error.hint : undefined
    const hint = memberHint ?? `Check zookeeper.ssl.${role}Store.location in ${source}.`
    throw new ZkopsError(error.code, `cannot read the ${role} store: ${error.message}`, { file, hint })
  }
}

/** Trailing spaces in a properties file are easy to miss, so the trimmed password is tried too. */
function withPassword<T extends { readonly state: string }>(store: StoreFile, open: (password: string) => T): T {
  const password = store.password() ?? ''
  const result = open(password)
  // The state `password` means that the store has rejected the password.
  return result.state === 'password' && password !== password.trim() ? open(password.trim()) : result
}

function openKeyStore(store: StoreFile, bytes: Buffer): TlsMaterial {
  const identity = withPassword(store, (password) => openKey(bytes, password, store.keyPassword()))
  if (identity.state !== 'opened') throw unusableStoreError(store, 'key', identity)
  return { cert: toPem(identity.chain), key: identity.key.export({ format: 'pem', type: 'pkcs8' }) }
}

function openTrustStore(store: StoreFile, bytes: Buffer): TlsMaterial {
  // The password of a JKS store protects only its integrity and private keys, so certificates can be read without it.
  const skipsIntegrityCheck = isJks(bytes) && store.password() === null
  const result = withPassword(store, (password) => openStore(bytes, password, skipsIntegrityCheck))
  if (result.state !== 'opened') throw unusableStoreError(store, 'trust', result)
  // Java ignores the certificates in a PKCS12 store that openssl wrote. They are meant to be trusted, so all are used.
  const certificates = result.kind === 'JKS' ? result.trusted : result.certificates
  if (certificates.length === 0) {
    throw unusableStoreError(store, 'trust', { state: 'empty', why: 'it contains no certificate' })
  }
  // Java accepts any certificate in the store as a trust anchor, not only a root.
  return { ca: toPem(certificates), allowPartialTrustChain: true }
}

const toPem = (certificates: readonly X509Certificate[]): string => certificates.map(String).join('')

function unusableStoreError(
  store: StoreFile,
  role: Role,
  { state, why, hint }: { readonly state: string; readonly why: string; readonly hint?: string },
): ZkopsError {
  const { file, source } = store
  const propertyPrefix = `zookeeper.ssl.${role}Store`
  const lacksPassword = store.password() === null
  const storeError = (why: string, hint: string): ZkopsError =>
    new ZkopsError('input.tls', `cannot use the ${role} store ${file}: ${why}`, { file, hint })
  if (state === 'password') {
    return storeError(
      lacksPassword ? 'it needs a password' : 'the password is incorrect',
      `Set ${propertyPrefix}.password in ${source}.`,
    )
  }
  if (state === 'key-password') return storeError(why, `Set zookeeper.ssl.key.password in ${source}.`)
  return storeError(
    why,
    hint === undefined ? `Check ${propertyPrefix}.location in ${source}.` : `${hint} ${quoted(file)}`,
  )
}

const PARTS_OMITTED_BY_OPENSSL = /^TLS_(RSA_)?|WITH_|CBC_|(?<=POLY1305)_SHA256/g

/** Translates IANA names such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384. Names for TLS 1.3 are the same in OpenSSL. */
function opensslName(suite: string): string {
  if (!suite.includes('_WITH_')) return suite
  return suite.replace(PARTS_OMITTED_BY_OPENSSL, '').replace('AES_', 'AES').replaceAll('_', '-')
}

/** Returns the supported suites as an OpenSSL cipher list, or undefined for Node's default if none are configured. */
function opensslCiphers(suites: readonly string[]): string | undefined {
  if (suites.length === 0) return undefined
  const names = suites.map(opensslName)
  const supported = names.filter((name) => getCiphers().includes(name.toLowerCase()))
  if (supported.length > 0) return supported.join(':')
  throw new ZkopsError('input.tls', `none of the configured cipher suites is supported: ${suites.join(', ')}`, {
    hint: 'Correct or remove zookeeper.ssl.ciphersuites in the client configuration.',
  })
}
