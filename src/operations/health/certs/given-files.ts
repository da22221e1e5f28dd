/* Certificates and stores that are passed as arguments, typically before they are deployed. */

import type { X509Certificate } from 'node:crypto'
import { examineStore } from '../../../config/files/member-store.ts'
import { type OpenedStore, openStore, storeKind, storeOf } from '../../../config/files/open-store.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { isKnownKey } from '../../../config/keys/table.ts'
import { issuerChain } from '../../../config/security/issuers.ts'
import type { StoreEvidence } from '../../../config/security/store.ts'
import { judgeContents } from '../../../config/security/store-contents.ts'
import { undecided, type Verdict, WORKS } from '../../../config/security/verdict.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { statOf } from '../../../support/file-status.ts'
import { LIMITS, readBounded } from '../../../support/limits.ts'

export interface GivenStore {
  readonly file: string
  readonly isDer: boolean
  readonly outcome: StoreEvidence['outcome']
  readonly verdict: Verdict
  /** The chain that its owner would present. Empty for a collection of trusted certificates. */
  readonly chain: readonly X509Certificate[]
}

/** Separates configurations from certificates and stores by their content. Throws `input.*` for any other file. */
export function readGivenFiles(
  paths: readonly string[],
  password: string | undefined,
): { readonly configs: readonly string[]; readonly given: readonly GivenStore[] } {
  const configs: string[] = []
  const stores: GivenStore[] = []
  for (const path of paths) {
    if (statOf(path)?.isDirectory()) {
      configs.push(path)
      continue
    }
    const bytes = readBounded(path, LIMITS.configuration)
    if (isConfiguration(bytes)) configs.push(path)
    else stores.push(givenStore(path, bytes, password))
  }
  return { configs, given: stores }
}

/** A configuration is text, and so has no NUL byte, with at least one ZooKeeper setting. */
const isConfiguration = (bytes: Buffer): boolean =>
  !bytes.includes(0) && parseProperties(bytes).entries.some(({ key }) => isKnownKey(key))

/** In hexadecimal: a DER SEQUENCE (30), its length in any form, and the version 3 (020103). */
const PKCS12_START = /^30(?:[0-7].|80|81..|82....|83......)020103/
const NEEDS_PASSWORD = 'Pass the password with --store-password-file'

function givenStore(file: string, bytes: Buffer, password: string | undefined): GivenStore {
  const kind = storeKind(bytes)
  if (kind === null) throw unrecognizedError(file)
  if (kind === 'PEM' && !/-----BEGIN [A-Z0-9 ]*CERTIFICATE-----/.test(bytes.toString('latin1'))) {
    throw unrecognizedError(file, bytes.includes('PRIVATE KEY-----'))
  }
  // A DER certificate begins with a SEQUENCE too, so `storeKind` takes it for PKCS12. Only the version tells them
  // apart.
  if (kind === 'PKCS12' && !PKCS12_START.test(bytes.toString('hex', 0, 8))) return derCertificate(file, bytes)
  return openedStore(file, bytes, kind, password)
}

function openedStore(
  file: string,
  bytes: Buffer,
  kind: ReturnType<typeof storeKind>,
  password: string | undefined,
): GivenStore {
  // One password serves all files, so it does not apply to a PEM key that is not encrypted.
  const effectivePassword = kind === 'PEM' && !bytes.includes('ENCRYPTED') ? '' : (password ?? '')
  const evidence = examineStore(bytes, 'keyStore', effectivePassword)
  // No setting states the role of the file. It counts as a key store unless it is known to have no key.
  const mayHaveKey = evidence.outcome.state !== 'opened' || evidence.outcome.keyCount > 0
  const store = { name: 'the store', role: mayHaveKey ? 'keyStore' : 'trustStore', location: { value: file } } as const
  const verdict = judgeContents(store, evidence)
  if (verdict.answer === 'yes' || verdict.fault !== 'password') return describeStore(file, evidence.outcome, verdict)

  // The certificates of a JKS store can be read without its password.
  const outcome = kind === 'JKS' ? openStore(bytes, '', true) : evidence.outcome
  if (password !== undefined) return describeStore(file, outcome, { ...verdict, remedy: NEEDS_PASSWORD })
  // The password of a JKS store without keys protects only its integrity.
  if (outcome.state === 'opened' && outcome.keyCount === 0) return describeStore(file, outcome, WORKS)
  const lockedPart = outcome.state === 'opened' ? 'private key' : 'store'
  return describeStore(file, outcome, undecided('password', `the ${lockedPart} needs a password`, NEEDS_PASSWORD))
}

function derCertificate(file: string, bytes: Buffer): GivenStore {
  // ZooKeeper has no DER stores, so the file is treated as a PEM store with one certificate.
  const outcome = storeOf('PEM', { chains: [], trusted: [bytes], others: [bytes], keyCount: 0 })
  if (outcome.state !== 'opened') throw unrecognizedError(file)
  return { ...describeStore(file, outcome, WORKS), isDer: true }
}

function describeStore(file: string, outcome: StoreEvidence['outcome'], verdict: Verdict): GivenStore {
  return { file, isDer: false, outcome, verdict, chain: outcome.state === 'opened' ? chainIn(outcome) : [] }
}

/**
 * A PEM file without a key is either a chain or a bundle of unrelated CA certificates. It counts as a chain if its
 * first certificate is not a CA, or if all the others are issuers of the first.
 */
function chainIn(store: Extract<OpenedStore, { state: 'opened' }>): readonly X509Certificate[] {
  const { kind, keyCount, sent, certificates } = store
  if (keyCount > 0) return sent
  const isChain = certificates[0]?.ca === false || issuerChain(certificates).length === certificates.length
  return kind === 'PEM' && isChain ? certificates : []
}

function unrecognizedError(file: string, isKey = false): ZkopsError {
  const hint = isKey
    ? 'The file has only a private key. Pass its certificate, or one file with both.'
    : 'Pass a PEM or DER certificate, a PEM, JKS or PKCS12 store, or a zoo.cfg.'
  const message = `${file} is not a certificate, a key or trust store, or a ZooKeeper configuration`
  return new ZkopsError('input.unrecognized', message, { file, hint })
}
