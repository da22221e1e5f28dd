/* Reads a member's key stores and trust stores on this machine, with the configured passwords. */
import { attempt } from '../../support/errors.ts'
import { LIMITS } from '../../support/limits.ts'
import { type Member, settingOf } from '../member.ts'
import type { Release } from '../release.ts'
import {
  type ConfiguredStore,
  configuredStores,
  judgeStore,
  type MemberStore,
  type ReadAccess,
  type StoreEvidence,
} from '../security/store.ts'
import {
  openStore,
  pemCertificates,
  privateKeys,
  type StoreKind,
  storeKind,
  withoutPaddedBlocks,
} from './open-store.ts'
import { readBytes } from './server-view.ts'

export function storesOf(member: Member, release?: Release, access?: ReadAccess): readonly MemberStore[] {
  return configuredStores(member, release).map((store) =>
    judgeStore(member, store, readLocalStore(member, store), release, access),
  )
}

export function readLocalStore(member: Member, { name, role, location }: ConfiguredStore): StoreEvidence {
  const bytes = readBytes(location.value, LIMITS.certificate)
  if (typeof bytes === 'string') return unread('missing', 'the file', bytes)
  const path = settingOf(member, `${name}.passwordPath`)?.value
  const stored = path ? readBytes(path, LIMITS.password) : undefined
  if (typeof stored === 'string') return unread('password-file', `the file named by ${name}.passwordPath`, stored)
  // The server removes one line feed, and keeps a carriage return.
  const password = stored?.toString().replace(/\n$/, '') ?? settingOf(member, `${name}.password`)?.value ?? ''
  return examineStore(bytes, role, password)
}

/** The server's user may be able to read a file that zkops cannot. */
export function unread(state: 'missing' | 'password-file', file: string, problem: string): StoreEvidence {
  const why = `cannot open ${file} (${problem})`
  return { outcome: { state, why }, gap: problem === 'missing' || problem === 'directory' ? undefined : why }
}

export function examineStore(bytes: Buffer, role: ConfiguredStore['role'], password: string): StoreEvidence {
  const kind = storeKind(bytes)
  if (kind !== 'PEM') return examineContents(bytes, kind, role, password)
  const visible = Buffer.from(withoutPaddedBlocks(bytes.toString('latin1')), 'latin1')
  return { ...examineContents(visible, kind, role, password), hasPaddedBlock: visible.length < bytes.length }
}

function examineContents(
  bytes: Buffer,
  kind: StoreKind | null,
  role: ConfiguredStore['role'],
  password: string,
): StoreEvidence {
  const text = kind === 'PEM' ? bytes.toString('latin1') : ''
  const pem = /-----BEGIN (\w*) ?PRIVATE KEY-----\s+(.{0,24})/.exec(text)
  const outcome = kind === 'PEM' ? pemCertificates(text, pem !== null) : openStore(bytes, password)
  const hasRiskyPassword = kind !== 'JKS' && /[^ -~]/.test(password) && outcome.state === 'opened'
  const gap = hasRiskyPassword ? 'Java may reject a password that is not ASCII' : undefined
  if (role === 'trustStore' || outcome.state !== 'opened' || outcome.keyCount === 0) return { outcome, kind, gap }

  const pemKey = pem ? { label: pem[1]!, header: pem[2]!, hasPassword: password !== '' } : undefined
  const withKey = kind === 'PEM' ? openStore(bytes, password) : outcome
  if (withKey.state !== 'opened') return { outcome: withKey, kind, pemKey }
  const key = attempt((): StoreEvidence['key'] => {
    const [first] = privateKeys(withKey, bytes, password, [password])
    if (first === undefined) return 'locked'
    return outcome.own[0]?.checkPrivateKey(first) ? 'matches' : 'differs'
  })
  return { outcome, kind, pemKey, key, gap }
}
