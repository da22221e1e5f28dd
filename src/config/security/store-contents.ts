/* Decides whether a server can use the keys and certificates in a store (PemReader). Pure. */

import { quoted } from '../../support/shell-words.ts'
import type { OpenedStore } from '../files/open-store.ts'
import type { Setting } from '../member.ts'
import type { ConfiguredStore } from './configured-stores.ts'
import { MIN_RSA_BITS } from './path-problems.ts'
import type { StoreEvidence } from './store.ts'
import { fails, type Problem, undecided, type Verdict, WORKS, worstOf } from './verdict.ts'

type StoreUse = Pick<ConfiguredStore, 'name' | 'role'> & { readonly location: Pick<Setting, 'value'> }

/** Judges what does not depend on a member's settings. */
export function judgeContents(store: StoreUse, evidence: StoreEvidence): Verdict {
  const verdict = worstOf([judgePemKey(store, evidence), judgeEntries(store, evidence)])
  if (!evidence.hasPaddedBlock) return verdict
  const why = 'the server ignores a PEM block that contains spaces'
  const remedy = 'Remove the spaces at the start and end of its lines'
  if (verdict.answer !== 'no') return undecided('format', why, remedy)
  const remedies = verdict.remedy === undefined ? remedy : `${remedy}. ${verdict.remedy}`
  return fails(verdict.fault, `${why}, and ${verdict.why}`, remedies)
}

/** The object identifier 1.2.840.113549.1.5.13 in DER. */
const PBES2 = Buffer.from('2a864886f70d01050d', 'hex')

function judgePemKey({ name, role, location }: StoreUse, { pemKey }: StoreEvidence): Verdict {
  if (pemKey === undefined || role !== 'keyStore') return WORKS
  const { label, header, hasPassword } = pemKey
  const encryption = hasPassword ? '-v1 PBE-SHA1-3DES' : '-nocrypt'
  const conversionRemedy = `Replace the key in the store with the output of "openssl pkcs8 -topk8 ${encryption} -in ${quoted(location.value)}"`
  // The label is the word before PRIVATE KEY in the BEGIN line: none, ENCRYPTED, or an older format such as RSA.
  const isPlainPkcs8 = label === ''
  if (isPlainPkcs8 && hasPassword) {
    return fails('password', 'a password is set, but the key is not encrypted', `Remove the password of ${name}`)
  }
  if (isPlainPkcs8) return WORKS
  if (label !== 'ENCRYPTED') return fails('format', `the ${label} key is not in PKCS8 format`, conversionRemedy)
  if (!hasPassword) return fails('password', 'the key is encrypted, but no password is set')
  const isPbes2 = Buffer.from(header, 'base64').includes(PBES2)
  return isPbes2
    ? undecided('format', 'the key is encrypted with PBES2, which Java 17 cannot read', conversionRemedy)
    : WORKS
}

const FAULTS = { missing: 'missing', 'password-file': 'password', password: 'password', damaged: 'format' } as const

type Opened = Extract<OpenedStore, { state: 'opened' }>
type Unopened = Exclude<StoreEvidence['outcome'], Opened>

function judgeEntries({ role }: StoreUse, evidence: StoreEvidence): Verdict {
  const { outcome, gap } = evidence
  if (outcome.state !== 'opened') return openingProblem(outcome, evidence)
  const problem = role === 'trustStore' ? trustProblem(outcome) : keyProblem(outcome, evidence)
  if (problem !== undefined) return problem
  return gap ? undecided('format', gap) : WORKS
}

/**
 * `gap` says why the store could not be examined fully, which makes a failure uncertain. A null `kind` means that the
 * file is in none of the known formats.
 */
function openingProblem({ state, why }: Unopened, { kind, gap, timedOut }: StoreEvidence): Problem {
  if (state !== 'unknown') return gap ? undecided(FAULTS[state], why) : fails(FAULTS[state], why)
  if (timedOut) return undecided('timeout', why, 'Retry with a longer --timeout')
  return kind === null ? fails('format', why) : undecided('format', why)
}

function trustProblem({ trusted }: Opened): Problem | undefined {
  if (trusted.length > 0) return undefined
  return fails('format', 'the store contains no certificate that Java treats as trusted')
}

const COMMON_CURVE = /^(prime256v1|secp384r1|secp521r1)$/

function keyProblem(outcome: Opened, { kind, key, gap }: StoreEvidence): Problem | undefined {
  if (outcome.keyCount === 0) return fails('no-key', 'the store contains no private key')
  if (outcome.keyCount > 1) return undecided('format', 'the store has several keys')
  if (outcome.own.length === 0) return fails('no-key', 'the store contains no certificate for its key')
  if (key === 'locked') return fails('password', 'incorrect password for the private key')
  if (key === 'differs') {
    return fails(
      'no-key',
      'the private key does not belong to the first certificate',
      'Store the key with its own certificate, followed by the issuers',
    )
  }

  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = outcome.own[0]!.publicKey
  if (kind === 'PEM' && type?.startsWith('ed')) return fails('format', `the server cannot read ${type} keys from PEM`)
  const isCommon =
    type === 'rsa' ? details!.modulusLength! >= MIN_RSA_BITS : COMMON_CURVE.test(details?.namedCurve ?? '')
  if (!isCommon) return undecided('format', `support for this ${type} key depends on the Java version`)
  return key === undefined ? undecided('format', gap ?? 'the private key was not examined') : undefined
}
