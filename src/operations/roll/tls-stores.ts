/*
 * Checks the stores that the new files name before the first phase, in which no handshake shows a fault yet. Stores on
 * this machine are opened, and of the other members only the trust stores. The preflight takes over from the second phase.
 */
import type { X509Certificate } from 'node:crypto'
import { lookup, lookupService } from 'node:dns/promises'
import { loadMember } from '../../config/files/load.ts'
import { isFor } from '../../config/files/member-store.ts'
import { openStore } from '../../config/files/open-store.ts'
import { type Member, settingOf } from '../../config/member.ts'
import { hasBehavior } from '../../config/patch-releases.ts'
import { nearestRelease } from '../../config/release.ts'
import { QUORUM_STORES as STORES, unreadable } from '../../ensemble/preflight/start-files.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { type OwnStore, ownStores } from '../health/certs/check.ts'
import { judgeCertificates } from '../health/certs/judge.ts'
import { type MemberDraft, refusal } from './draft.ts'
import { configOf, readThere } from './member-config.ts'
import { surveyOf } from './runtime.ts'
import type { RollMember } from './view.ts'
import type { RollScene } from './work.ts'

export interface JudgedStores {
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

export async function judgeStores(drafts: readonly MemberDraft[], scene: RollScene): Promise<JudgedStores> {
  const refuse = (why: string, draft: MemberDraft) => ({ refused: refusal('stores', why, draft), findings: [] })
  for (const draft of drafts) {
    const member = scene.members.find(({ id }) => id === draft.id)!
    const here = configOf(member, scene).here
    const config = withFlags(draft, here)
    const missing = STORES.find((key) => settingOf(config, key) === undefined)
    if (missing !== undefined) {
      return refuse(`${draft.file} of ${member.name} lacks ${missing}: pass --key-store and --trust-store`, draft)
    }
    const unread = await inaccessible(member, config, scene)
    if (unread !== undefined) return refuse(unread, draft)
    const stranger = here ? await isStranger(member, config, quorumStores(config)) : undefined
    if (stranger !== undefined) return refuse(stranger, draft)
  }
  const { fatal, findings } = judgedCertificates(await storesOf(drafts, scene))
  if (fatal === undefined) return { refused: null, findings }
  return refuse(fatal.message, drafts.find(({ id }) => String(id) === fatal.member) ?? drafts[0]!)
}

/** All of this machine, and what the others trust. */
async function storesOf(drafts: readonly MemberDraft[], scene: RollScene): Promise<readonly OwnStore[]> {
  const all = drafts.map(async (draft) => {
    const member = scene.members.find(({ id }) => id === draft.id)!
    const { here } = configOf(member, scene)
    const config = withFlags(draft, here)
    return here ? quorumStores(config) : trustedThere(member, config, scene)
  })
  return (await Promise.all(all)).flat()
}

const quorumStores = (config: Member) => ownStores(config).filter(({ prefix }) => prefix === 'ssl.quorum.')

async function trustedThere(member: RollMember, config: Member, scene: RollScene): Promise<readonly OwnStore[]> {
  const location = settingOf(config, STORES[1])!
  // one file for both holds the private key
  if (location.value === settingOf(config, STORES[0])?.value) return []
  const bytes = await readThere(member, location.value, scene)
  const password = settingOf(config, 'ssl.quorum.trustStore.password')?.value ?? ''
  const about = { member: member.id, config: config.file, host: member.place.host, voter: member.role !== 'observer' }
  const store = { prefix: 'ssl.quorum.', role: 'trustStore', location, outcome: openStore(bytes, password) } as const
  return store.outcome.state === 'opened' ? [{ ...store, ...about }] : []
}

/** Flags of the JVM count as its file does. */
function withFlags({ file, after }: MemberDraft, here: boolean): Member {
  const { member } = loadMember(file, after)
  return here ? { ...member, flags: loadMember(file).member.flags } : member
}

const DAY_MS = 86_400_000
/** With any of these members do not let each other in. */
const FATAL = ['certs.expired', 'certs.store', 'certs.untrusted', 'certs.usage']

/** `fatal`: what keeps members from speaking TLS with each other. */
function judgedCertificates(stores: readonly OwnStore[]) {
  const all = judgeCertificates({
    ...{ ports: [], stores, now: Date.now(), warnMs: 30 * DAY_MS, criticalMs: 0 },
    ...{ trusted: null, servername: null, unasked: [] },
  })
  const fatal = all.find(({ code, severity }) => FATAL.includes(code) && severity !== 'info')
  return { fatal, findings: all.filter(({ code }) => code !== 'certs.host' && code !== 'certs.none') }
}

/** A sentence about the first store that the server would not get at. */
async function inaccessible(member: RollMember, config: Member, scene: RollScene): Promise<string | undefined> {
  const files = STORES.map((key) => settingOf(config, key)!.value)
  const survey = await surveyOf(member, scene, { paths: files })
  // A survey that was cut short has no paths at all.
  if (!survey?.paths.size) return undefined
  const missing = files.find((file) => file.startsWith('/') && !survey.paths.has(file))
  return missing === undefined ? unreadable(member.id, survey, files) : `cannot find ${missing} on ${member.name}`
}

/**
 * A certificate that is not for its member, where the others look at names: by address, and by the name of the address
 * (ZKTrustManager.performHostVerification). With fips-mode, as 3.9 has it by default, members do not.
 */
async function isStranger(
  member: RollMember,
  config: Member,
  stores: readonly OwnStore[],
): Promise<string | undefined> {
  const own = stores.find(({ role }) => role === 'keyStore')
  if (own?.outcome.state !== 'opened' || own.host === null) return undefined
  const certificate = own.outcome.own[0]
  const is = (key: string, usual: boolean) => (settingOf(config, key)?.value ?? String(usual)).toLowerCase() === 'true'
  const release = nearestRelease(member.version ?? '')
  const verifiesInFipsMode = release !== undefined && hasBehavior(release, 'verifiesHostsInFipsMode')
  const isExempt = is('fips-mode', (release?.minor ?? 9) >= 9) && !verifiesInFipsMode
  if (certificate === undefined || isExempt || !is('ssl.quorum.hostnameVerification', true)) return undefined
  const usesReverseDns = is('ssl.quorum.allowReverseDnsLookup', (release?.minor ?? 9) < 10)
  if (await isForHost(certificate, own.host, usesReverseDns)) return undefined
  return `the certificate in ${own.location.value} is not valid for ${own.host}, so the other members would reject ${member.name}`
}

async function isForHost(certificate: X509Certificate, host: string, usesReverseDns: boolean): Promise<boolean> {
  if (isFor(certificate, host)) return true
  const addresses = await lookup(host, { all: true }).catch(() => [])
  for (const { address } of addresses) {
    if (isFor(certificate, address)) return true
    if (!usesReverseDns) continue
    const name = await lookupService(address, 0).then(
      ({ hostname }) => hostname,
      () => null,
    )
    if (name !== null && isFor(certificate, name)) return true
  }
  return false
}
