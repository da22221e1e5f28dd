/* Decides whether a server can use a key store or trust store (X509Util, PemReader). Pure. */

import type { X509Certificate } from 'node:crypto'
import { distinctBy } from '../../support/group.ts'
import type { OpenedStore, StoreKind } from '../files/open-store.ts'
import { type Member, settingOf } from '../member.ts'
import { hasBehavior } from '../patch-releases.ts'
import type { Release } from '../release.ts'
import type { Side } from './certificate.ts'
import { judgeCipherSuites } from './cipher-suites.ts'
import { type ConfiguredStore, filesOfStore, type StorePrefix } from './configured-stores.ts'
import { judgeContents } from './store-contents.ts'
import { allOf, asLikely, fails, undecided, type Verdict, WORKS } from './verdict.ts'

export interface StoreEvidence {
  readonly outcome:
    | OpenedStore
    | { readonly state: 'missing' | 'password-file'; readonly why: string; readonly isDenied?: boolean }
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

export interface MemberStore extends ConfiguredStore, Pick<StoreEvidence, 'outcome'> {
  readonly verdict: Verdict
  /** The chain that a key store presents, or the certificates that a trust store trusts. Null if unknown. */
  readonly certificates: readonly X509Certificate[] | null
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
  const judgedStore = judgeFile(member, store, evidence, release)
  const deniedReads = denials(filesOfStore(member, store), access)
  const failures = deniedReads.map((denial) => fails('access', `the server ${denial}`, MAKE_READABLE))
  return { ...judgedStore, verdict: allOf([...failures, judgedStore.verdict]) }
}

function judgeFile(member: Member, store: ConfiguredStore, evidence: StoreEvidence, release?: Release): MemberStore {
  const { outcome } = evidence
  const extension = store.location.value.replace(/.*\./, '.')
  const type = nonEmptySetting(member, `${store.name}.type`)?.toUpperCase() ?? TYPE_BY_EXTENSION[extension]
  const isBouncyCastle = type === 'BCFKS' && outcome.state !== 'missing'
  if (isBouncyCastle || hasCustomProvider(member, store.prefix)) {
    const verdict = undecided('format', `${store.location.value}: a third-party provider loads the store`)
    return { ...store, outcome, certificates: null, verdict }
  }

  const contentVerdict = withPasswordAdvice(judgeContents(store, evidence), member, store)
  const typeVerdict = allowForUnknownFlags(judgeType(store, type, evidence), member, [`${store.name}.type`])
  const certificates = certificatesOf(store, evidence, release)
  const fileVerdict = allOf([typeVerdict, contentVerdict, judgeCipherSuites(member, store, certificates?.[0])])
  const verdict =
    fileVerdict.answer === 'yes' ? fileVerdict : { ...fileVerdict, why: `${store.location.value}: ${fileVerdict.why}` }
  return { ...store, outcome, verdict, certificates }
}

function nonEmptySetting(member: Member, key: string): string | undefined {
  return settingOf(member, key)?.value || undefined
}

function hasCustomProvider(member: Member, prefix: StorePrefix): boolean {
  const authProvider = nonEmptySetting(member, `${prefix}authProvider`) ?? 'x509'
  return authProvider !== 'x509' || nonEmptySetting(member, `${prefix}context.supplier.class`) !== undefined
}

/** For a wrong password, names the setting to correct, and allows for a password in a JVM flag. */
function withPasswordAdvice(verdict: Verdict, member: Member, { name }: ConfiguredStore): Verdict {
  if (verdict.answer !== 'no' || verdict.fault !== 'password') return verdict
  const passwordKey = `${name}.password`
  const pathKey = `${name}.passwordPath`
  const remedy = verdict.remedy ?? `Correct ${nonEmptySetting(member, pathKey) ? pathKey : passwordKey}`
  return allowForUnknownFlags({ ...verdict, remedy }, member, [passwordKey, pathKey])
}

/** If none of `keys` is set, one may be in a JVM flag that is not visible. A failure is then only likely. */
function allowForUnknownFlags(verdict: Verdict, member: Member, keys: readonly string[]): Verdict {
  const mayBeInFlag = member.hasUnknownFlags && !keys.some((key) => nonEmptySetting(member, key))
  return verdict.answer === 'no' && mayBeInFlag ? asLikely(verdict) : verdict
}

function certificatesOf(
  { role }: ConfiguredStore,
  { outcome }: StoreEvidence,
  release?: Release,
): MemberStore['certificates'] {
  if (outcome.state !== 'opened') return null
  // With several keys, the chain that the server presents is unknown.
  if (role === 'keyStore') return outcome.keyCount === 1 && outcome.sent.length > 0 ? outcome.sent : null
  if (outcome.trusted.length === 0) return null
  // Older releases index a PEM trust store by subject, so a certificate replaces an earlier one of the same subject.
  const keepsAll = outcome.kind !== 'PEM' || release === undefined || hasBehavior(release, 'trustsEqualSubjects')
  return keepsAll ? outcome.trusted : distinctBy(outcome.trusted, ({ subject }) => subject)
}

const TYPE_BY_EXTENSION: Readonly<Record<string, string>> = {
  '.jks': 'JKS',
  '.pem': 'PEM',
  '.p12': 'PKCS12',
  '.bcfks': 'BCFKS',
}

/** Java reads JKS and PKCS12 under either name. */
function judgeType({ name }: ConfiguredStore, type: string | undefined, { kind }: StoreEvidence): Verdict {
  const isReadable = kind === 'PEM' ? type === 'PEM' : type === 'JKS' || type === 'PKCS12'
  if (kind == null || isReadable) return WORKS
  const why = type
    ? `the server would read this ${kind} store as ${type}`
    : 'the server does not know this file extension'
  return fails('format', why, `Set ${name}.type=${kind}`)
}
