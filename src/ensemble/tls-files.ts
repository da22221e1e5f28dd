/* Reads the files of the TLS flags. A file that cannot be used is an input error, not a failure of the servers. */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readCredentialFile } from '../config/client/read-file.ts'
import type { TlsFiles } from '../config/inventory/inventory.ts'
import { isJks } from '../formats/keystore/jks.ts'
import type { TlsMaterial } from '../net/exchange.ts'
import { ZkopsError } from '../support/errors.ts'
import { LIMITS } from '../support/limits.ts'
import { readJavaTls } from './java-tls.ts'

interface Pem<T> {
  readonly bytes: Buffer
  readonly parsed: T
}

const CLIENT_CONFIG = '--client-config (zkops help security).'
/** The first byte of a DER certificate, a DER key or a PKCS12 store. */
const DER_SEQUENCE = 0x30

/** Throws `input.*`. */
export function readTlsFiles(files: TlsFiles): TlsMaterial {
  const certificate = (bytes: Buffer) => new X509Certificate(bytes)
  const ca = readPem(files, 'ca', 'CA certificate', certificate)
  const cert = readPem(files, 'cert', 'client certificate', certificate)
  const key = readPem(files, 'key', 'private key', (bytes) => createPrivateKey(bytes))
  if (cert !== undefined && key !== undefined && !cert.parsed.checkPrivateKey(key.parsed)) {
    throw new ZkopsError('input.tls', `the private key ${files.key} does not match the certificate ${files.cert}`, {
      hint: 'Pass a matching pair with --tls-cert and --tls-key. The client certificate must be the first in its file.',
    })
  }
  const { java } = files
  let stores: TlsMaterial | undefined
  if (java) {
    // A PEM file replaces the corresponding store of the Java client.
    stores = readJavaTls({ ...java, trustStore: ca ? null : java.trustStore, keyStore: key ? null : java.keyStore })
  }
  return {
    ...stores,
    ca: ca?.bytes ?? stores?.ca,
    cert: cert?.bytes ?? stores?.cert,
    key: key?.bytes ?? stores?.key,
    servername: files.servername ?? undefined,
  }
}

function binaryFormatOf(bytes: Buffer): string | undefined {
  if (isJks(bytes)) return 'a JKS store'
  return bytes[0] === DER_SEQUENCE ? 'PKCS12 or DER' : undefined
}

function readPem<T>(
  files: TlsFiles,
  field: 'ca' | 'cert' | 'key',
  what: string,
  parse: (bytes: Buffer) => T,
): Pem<T> | undefined {
  const file = files[field]
  if (file === null) return undefined
  const bytes = readCredentialFile(file, LIMITS.certificate, files.memberFiles)
  const invalid = (why: string, hint: string) =>
    new ZkopsError('input.tls', `cannot use ${file} as the TLS ${what}: ${why}`, { file, hint })
  if (!bytes.includes('-----BEGIN ')) {
    const format = binaryFormatOf(bytes)
    const found = format === undefined ? '' : `, found ${format}`
    throw invalid(`expected PEM${found}`, `Name a JKS or PKCS12 store in a properties file, and pass ${CLIENT_CONFIG}`)
  }
  try {
    return { bytes, parsed: parse(bytes) }
  } catch {
    if (what === 'private key' && bytes.includes('ENCRYPTED')) {
      throw invalid(
        'the key is encrypted',
        `Put the encrypted key and its certificate in one file, name it as the key store in a properties file, and pass ${CLIENT_CONFIG}`,
      )
    }
    throw invalid(`the file contains no valid ${what}`, 'Check the files given as --tls-ca, --tls-cert and --tls-key.')
  }
}
