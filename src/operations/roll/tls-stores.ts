/*
 * Before the first phase, checks the stores that the new files refer to. The preflight covers only the next restart of
 * each member, and a faulty store does not affect the handshakes of the first phase.
 */
import type { X509Certificate } from 'node:crypto'
import { lookup, lookupService } from 'node:dns/promises'
import { surveyOf } from '../../change/restart/failed-start.ts'
import type { RollMember } from '../../change/restart/view.ts'
import { loadMember } from '../../config/files/load.ts'
import { matchesHost } from '../../config/files/member-store.ts'
import { isOn, type Member, settingOf } from '../../config/member.ts'
import { hasBehavior } from '../../config/patch-releases.ts'
import { nearestRelease, type Release } from '../../config/release.ts'
import { DAY_MS } from '../../ensemble/certificate.ts'
import { judgeHandshakes } from '../../ensemble/network/handshakes.ts'
import { observeQuorumTls, type QuorumTls, type TlsMember } from '../../ensemble/network/quorum-tls.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import { QUORUM_STORES as STORES, unreadable } from '../../ensemble/preflight/next-start.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import { type OwnStore, ownStores } from '../health/certs/check.ts'
import { judgeCertificates } from '../health/certs/judge.ts'
import { type MemberDraft, refusal } from './draft.ts'
import { configOf } from './member-config.ts'
import { releaseFor } from './preflight.ts'
import { executorOf } from './runtime.ts'
import type { RollEnv } from './work.ts'

/** Each of these findings makes members reject each other. */
const FATAL = ['certs.expired', 'certs.store', 'certs.untrusted', 'certs.usage']

const VERIFIES_CLIENTS = 'ssl.quorum.clientHostnameVerification'

/** `drafts` contains each member's configuration as it will be after the last phase. */
export async function judgeStores(drafts: readonly MemberDraft[], env: RollEnv): Promise<Judgement> {
  const refuse = (why: string, server: number): Judgement => ({
    refused: refusal('stores', why, drafts.find(({ id }) => id === server) ?? drafts[0]!),
    findings: [],
  })
  const [stores, members, byAddress]: [OwnStore[], TlsMember[], number[]] = [[], [], []]
  for (const { id, file, after } of drafts) {
    const member = env.members.find((one) => one.id === id)!
    const { isLocal } = await configOf(member, env)
    const config = { ...loadMember(file, after).member, ...(isLocal && { flags: loadMember(file).member.flags }) }
    const missing = STORES.find((key) => settingOf(config, key) === undefined)
    if (missing) return refuse(`${file} of ${member.name} lacks ${missing}: pass --key-store and --trust-store`, id)
    const paths = STORES.map((key) => settingOf(config, key)!.value)
    const survey = await surveyOf(member, env, { paths })
    // An incomplete survey has no paths at all.
    const absent = paths.find((path) => path.startsWith('/') && survey?.paths.size && !survey.paths.has(path))
    if (absent !== undefined) return refuse(`cannot find ${absent} on ${member.name}`, id)
    const own = isLocal ? ownStores(config).filter(({ prefix }) => prefix === 'ssl.quorum.') : []
    const problem = (survey && unreadable(id, survey, paths)) ?? (await hostnameMismatch(member, config, own))
    if (problem !== undefined) return refuse(problem, id)
    stores.push(...own)
    // A password may be a JVM flag, which only the survey shows.
    const next = nextStartFor({ id, survey, newConfig: after })
    const known = typeof next === 'string' ? (isLocal ? config : null) : next.config
    if (known !== null && verifiesAddressOnly(known, releaseFor(member, env))) byAddress.push(id)
    const executor = executorOf(member, env)
    members.push({ id, votes: member.role === 'participant', config: known, election: null, executor })
  }
  const findings = judgeCertificates({
    ports: [],
    stores,
    now: Date.now(),
    warnMs: 30 * DAY_MS,
    criticalMs: 0,
    trusted: null,
    servername: null,
    unchecked: [],
  }).filter(({ code }) => code !== 'certs.host' && code !== 'certs.none')
  const fatal = findings.find(({ code, severity }) => FATAL.includes(code) && severity !== 'info')
  if (fatal !== undefined) return refuse(fatal.message, Number(fatal.member))
  // No member has an election port here, so only the stores are read.
  const evidence = await observeQuorumTls(members, { timeoutMs: 0, routes: null, signal: env.signal })
  const [fault] = judgeHandshakes(
    evidence,
    drafts.map(({ id }) => id),
  ).faults
  if (fault !== undefined) return refuse(fault.message, fault.member)
  const rejected = evidence.find((member) => lacksAddress(member) && byAddress.some((id) => id !== member.id))
  if (rejected === undefined) return { refused: null, findings }
  const why = `the certificate of server ${rejected.id} lists no IP address, but the other members would check it against the address from which it connects. Add that address as a subject alternative name, or first run: zkops roll config --set ${VERIFIES_CLIENTS}=false${env.flags}`
  return refuse(why, rejected.id)
}

/** Whether a member compares the certificate of a connecting peer with its address, and looks up no name for it. */
export function verifiesAddressOnly(config: Member, release: Release): boolean {
  const isSet = (key: string): boolean => isOn(config, key, release)
  const asksForCertificate = settingOf(config, 'ssl.quorum.clientAuth')?.value.toLowerCase() !== 'none'
  if (!hasBehavior(release, 'verifiesHostsInFipsMode') || !asksForCertificate) return false
  const looksUpNames = !isSet('fips-mode') && isSet('ssl.quorum.allowReverseDnsLookup')
  return isSet('ssl.quorum.hostnameVerification') && isSet(VERIFIES_CLIENTS) && !looksUpNames
}

function lacksAddress({ disk }: QuorumTls): boolean {
  if (disk?.keyStore.state !== 'read' || disk.hasClientStore) return false
  return disk.keyStore.certificates[0]?.subjectAltName?.includes('IP Address:') === false
}

/**
 * Detects a certificate that fails hostname verification, by address and by reverse lookup
 * (ZKTrustManager.performHostVerification). Before 3.9.6, members skip that verification in fips-mode.
 */
async function hostnameMismatch(
  member: RollMember,
  config: Member,
  stores: readonly OwnStore[],
): Promise<string | undefined> {
  const own = stores.find(({ role }) => role === 'keyStore')
  if (own?.outcome.state !== 'opened' || own.host === null) return undefined
  const certificate = own.outcome.own[0]
  const isEnabled = (key: string, defaultValue: boolean) =>
    (settingOf(config, key)?.value ?? String(defaultValue)).toLowerCase() === 'true'
  const release = nearestRelease(member.version ?? '')
  const verifiesInFipsMode = release !== undefined && hasBehavior(release, 'verifiesHostsInFipsMode')
  const isExempt = isEnabled('fips-mode', (release?.minor ?? 9) >= 9) && !verifiesInFipsMode
  if (certificate === undefined || isExempt || !isEnabled('ssl.quorum.hostnameVerification', true)) return undefined
  const usesReverseDns = isEnabled('ssl.quorum.allowReverseDnsLookup', (release?.minor ?? 9) < 10)
  if (await isForHost(certificate, own.host, usesReverseDns)) return undefined
  return `the certificate in ${own.location.value} is not valid for ${own.host}, so the other members would reject ${member.name}`
}

async function isForHost(certificate: X509Certificate, host: string, usesReverseDns: boolean): Promise<boolean> {
  if (matchesHost(certificate, host)) return true
  const addresses = await lookup(host, { all: true }).catch(() => [])
  for (const { address } of addresses) {
    if (matchesHost(certificate, address)) return true
    if (!usesReverseDns) continue
    const found = await lookupService(address, 0).catch(() => null)
    if (found !== null && matchesHost(certificate, found.hostname)) return true
  }
  return false
}
