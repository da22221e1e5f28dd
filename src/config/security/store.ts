/* Decides whether a server can use a key store or trust store (X509Util, PemReader). Pure. */

import type { X509Certificate } from 'node:crypto'
import { groupBy } from '../../support/group.ts'
import { quoted } from '../../support/shell-words.ts'
import type { OpenedStore, StoreKind } from '../files/open-store.ts'
import { type Member, type Setting, settingOf } from '../member.ts'
import { hasBehavior } from '../patch-releases.ts'
import type { Release } from '../release.ts'
import type { Side } from './certificate.ts'
import { MIN_RSA_BITS } from './chain.ts'
import { allOf, asLikely, fails, type Problem, undecided, type Verdict, WORKS, worstOf } from './verdict.ts'

/** `ssl.` applies to client connections, and `ssl.quorum.` to quorum connections and the AdminServer. */
export type StorePrefix = 'ssl.' | 'ssl.quorum.'

export interface ConfiguredStore {
  /** The common part of its keys, such as `ssl.quorum.keyStore`. */
  readonly name: string
  readonly prefix: StorePrefix
  readonly role: 'keyStore' | 'trustStore'
  /** The sides of a connection on which the member uses the store. */
  readonly sides: readonly Side[]
  readonly location: Setting
  /** A quorum store that only the AdminServer uses. */
  readonly isAdminOnly?: boolean
}

export interface StoreEvidence {
  readonly outcome: OpenedStore | { readonly state: 'missing' | 'password-file'; readonly why: string }
  /** The type of the content. It is null if the content is of no known type. */
  readonly kind?: StoreKind | null
  /** `label` is the word before PRIVATE KEY, and `header` the first Base64 characters of an encrypted key. */
  readonly pemKey?: { readonly label: string; readonly header: string; readonly hasPassword: boolean } | undefined
  /** Whether the private key can be decrypted and belongs to the certificate. */
  readonly key?: 'matches' | 'differs' | 'locked' | undefined
  /** The server ignores a PEM block because it contains spaces. The other evidence omits that block. */
  readonly hasPaddedBlock?: boolean
  /** Why the evidence is incomplete. */
  readonly gap?: string | undefined
  /** The host did not answer in time, so another attempt may succeed. */
  readonly timedOut?: boolean
}

/** Whether the server's user may read a path. Undefined if that is unknown. */
export type ReadAccess = (
  path: string,
) => { readonly answer: 'yes' | 'unknown' } | { readonly answer: 'no'; readonly why: string } | undefined

export const MAKE_READABLE = 'Make the file readable for the server'

/** Returns "cannot read PATH: REASON" for each of the paths that the server is not allowed to read. */
export function denials(paths: readonly string[], access: ReadAccess): readonly string[] {
  return [...new Set(paths)].flatMap((path) => {
    const permission = access(path)
    return permission?.answer === 'no' ? `cannot read ${path}: ${permission.why}` : []
  })
}

/** The file of a store, and its password file if it has one. */
export function filesOfStore(member: Member, { name, location }: ConfiguredStore): readonly string[] {
  return [location.value, settingOf(member, `${name}.passwordPath`)?.value ?? ''].filter(Boolean)
}

export interface MemberStore extends ConfiguredStore, Pick<StoreEvidence, 'outcome'> {
  readonly verdict: Verdict
  /** The chain that a key store presents, or the certificates that a trust store trusts. Null if unknown. */
  readonly certificates: readonly X509Certificate[] | null
}

export function configuredStores(member: Member, release?: Release): readonly ConfiguredStore[] {
  const locationOf = (name: string): Setting | undefined => settingOf(member, `${name}.location`)
  const storesOf = (prefix: StorePrefix, role: ConfiguredStore['role'], all: readonly Side[]) => {
    // Since 3.10, a member can have a separate key for outgoing connections, and a trust store for incoming ones.
    const separate = role === 'keyStore' ? 'client' : 'server'
    const hasSeparate = (release?.minor ?? 10) >= 10 && locationOf(`${prefix}${separate}.${role}`)?.value
    const names = groupBy(all, (side) =>
      hasSeparate && side === separate ? `${prefix}${side}.${role}` : prefix + role,
    )
    return [...names].flatMap(([name, sides]) =>
      locationOf(name)?.value ? [{ name, prefix, role, sides, location: locationOf(name)! }] : [],
    )
  }
  const roles = ['keyStore', 'trustStore'] as const
  // The AdminServer may be the only user of the quorum stores.
  const isAdminOnly =
    settingOf(member, 'admin.forceHttps')?.value === 'true' && settingOf(member, 'sslQuorum')?.value !== 'true'
  return [
    ...roles.flatMap((role) => storesOf('ssl.', role, ['server'])),
    ...roles
      .flatMap((role) => storesOf('ssl.quorum.', role, isAdminOnly ? ['server'] : ['server', 'client']))
      .map((store) => ({ ...store, isAdminOnly })),
  ]
}

/** `stores` have the same prefix. */
export function storeFor(
  stores: readonly MemberStore[],
  side: Side,
  role: MemberStore['role'],
): MemberStore | undefined {
  return stores.find((store) => store.role === role && store.sides.includes(side))
}

/** Without `access`, permissions are not judged. */
export function judgeStore(
  member: Member,
  store: ConfiguredStore,
  evidence: StoreEvidence,
  release?: Release,
  access: ReadAccess = () => undefined,
): MemberStore {
  const judged = judgeFile(member, store, evidence, release)
  const denied = denials(filesOfStore(member, store), access)
  const failures = denied.map((denial) => fails('access', `the server ${denial}`, MAKE_READABLE))
  return { ...judged, verdict: allOf([...failures, judged.verdict]) }
}

function judgeFile(member: Member, store: ConfiguredStore, evidence: StoreEvidence, release?: Release): MemberStore {
  const { outcome } = evidence
  const setting = (key: string): string | undefined => settingOf(member, key)?.value || undefined
  // A setting that zoo.cfg lacks may be in a JVM flag that is not visible.
  const dependingOn = (keys: readonly string[], verdict: Verdict): Verdict => {
    const mayBeInFlag = member.hasUnknownFlags && !keys.some((key) => setting(`${store.name}.${key}`))
    return verdict.answer === 'no' && mayBeInFlag ? asLikely(verdict) : verdict
  }

  const type = setting(`${store.name}.type`)?.toUpperCase() ?? TYPES[store.location.value.replace(/.*\./, '.')]
  const hasProvider = (setting(`${store.prefix}authProvider`) ?? 'x509') !== 'x509'
  const isBouncyCastle = type === 'BCFKS' && outcome.state !== 'missing'
  if (isBouncyCastle || hasProvider || setting(`${store.prefix}context.supplier.class`)) {
    return {
      ...store,
      outcome,
      certificates: null,
      verdict: undecided('format', `${store.location.value}: a third-party provider loads the store`),
    }
  }

  let content = judgeContents(store, evidence)
  if (content.answer === 'no' && content.fault === 'password') {
    const passwordKey = setting(`${store.name}.passwordPath`) ? 'passwordPath' : 'password'
    const remedy = content.remedy ?? `Correct ${store.name}.${passwordKey}`
    content = dependingOn(['password', 'passwordPath'], { ...content, remedy })
  }
  const found = allOf([dependingOn(['type'], judgeType(store, type, evidence)), content])
  const verdict = found.answer === 'yes' ? found : { ...found, why: `${store.location.value}: ${found.why}` }
  return { ...store, outcome, verdict, certificates: certificatesOf(store, evidence, release) }
}

function certificatesOf(
  { role }: ConfiguredStore,
  { outcome }: StoreEvidence,
  release?: Release,
): MemberStore['certificates'] {
  if (outcome.state !== 'opened') return null
  if (role === 'keyStore') return outcome.keyCount === 1 && outcome.sent.length > 0 ? outcome.sent : null
  if (outcome.trusted.length === 0) return null
  const keepsAll = outcome.kind !== 'PEM' || release === undefined || hasBehavior(release, 'trustsEqualSubjects')
  if (keepsAll) return outcome.trusted
  const lastBySubject = new Map(outcome.trusted.map((certificate) => [certificate.subject, certificate]))
  return [...lastBySubject.values()]
}

const TYPES: Readonly<Record<string, string>> = { '.jks': 'JKS', '.pem': 'PEM', '.p12': 'PKCS12', '.bcfks': 'BCFKS' }

/** Java reads JKS and PKCS12 under either name. */
function judgeType({ name }: ConfiguredStore, type: string | undefined, { kind }: StoreEvidence): Verdict {
  const isReadable = kind === 'PEM' ? type === 'PEM' : type === 'JKS' || type === 'PKCS12'
  if (kind == null || isReadable) return WORKS
  const why = type
    ? `the server would read this ${kind} store as ${type}`
    : 'the server does not know this file extension'
  return fails('format', why, `Set ${name}.type=${kind}`)
}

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
  const convert = `Replace the key in the store with the output of "openssl pkcs8 -topk8 ${encryption} -in ${quoted(location.value)}"`
  if (label === '' && hasPassword) {
    return fails('password', 'a password is set, but the key is not encrypted', `Remove the password of ${name}`)
  }
  if (label === '') return WORKS
  if (label !== 'ENCRYPTED') return fails('format', `the ${label} key is not in PKCS8 format`, convert)
  if (!hasPassword) return fails('password', 'the key is encrypted, but no password is set')
  const isPbes2 = Buffer.from(header, 'base64').includes(PBES2)
  return isPbes2 ? undecided('format', 'the key is encrypted with PBES2, which Java 17 cannot read', convert) : WORKS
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

function openingProblem({ state, why }: Unopened, { kind, gap, timedOut }: StoreEvidence): Problem {
  if (state !== 'unknown') return gap ? undecided(FAULTS[state], why) : fails(FAULTS[state], why)
  if (timedOut) return undecided('timeout', why, 'Retry with a longer --timeout')
  return kind === null ? fails('format', why) : undecided('format', why)
}

function trustProblem({ trusted }: Opened): Problem | undefined {
  if (trusted.length > 0) return undefined
  return fails('format', 'the store contains no certificate that Java treats as trusted')
}

const COMMON_CURVE = /^(prime256v|secp(384|521)r)1$/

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
