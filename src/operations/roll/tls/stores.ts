/*
 * Before the first phase, checks the stores that the new files refer to. The preflight covers only the next restart of
 * each member, and a faulty store does not affect the handshakes of the first phase.
 */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import { loadMember } from '../../../config/files/load.ts'
import { settingOf } from '../../../config/member.ts'
import { configuredStores, filesOfStore } from '../../../config/security/configured-stores.ts'
import { MAKE_READABLE } from '../../../config/security/store.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { judgeStoresOnDisk, type TlsMember } from '../../../ensemble/network/quorum-tls.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { QUORUM_STORES as STORES, unreadable } from '../../../ensemble/preflight/start-files.ts'
import { timeoutOf } from '../../../ensemble/security/next-start.ts'
import { isUnknownStart } from '../../../hosts/survey/next-start.ts'
import { DAY_MS } from '../../../support/duration.ts'
import { chainsInStores } from '../../health/certs/found-chains.ts'
import { renewalFindings } from '../../health/certs/judge-renewal.ts'
import { type MemberDraft, memberOf, refusal } from '../drafts/draft.ts'
import { configOf } from '../drafts/member-config.ts'
import { rollFinding } from '../findings.ts'
import { releaseFor } from '../members/member-facts.ts'
import { executorOf } from '../members/runtime.ts'
import type { RollEnv } from '../work.ts'

const PASSWORD_FLAGS =
  '--store-password-file sets the password of both stores, and --trust-store-password-file only that of the trust store'
const EXPIRY_WARNING_MS = 30 * DAY_MS

/**
 * Refuses the roll if a store is missing, unreadable or faulty, and warns about certificates that expire soon. `drafts`
 * contains each member's configuration as it will be after the last phase.
 */
export async function judgeStores(drafts: readonly MemberDraft[], env: RollEnv): Promise<Judgement> {
  const refuse = (why: string, server: number): Judgement => ({
    refused: refusal('stores', why, drafts.find(({ id }) => id === server) ?? drafts[0]!),
    findings: [],
  })
  const members: TlsMember[] = []
  for (const draft of drafts) {
    const outcome = await inspectMember(draft, env)
    if ('problem' in outcome) return refuse(outcome.problem, draft.id)
    members.push(outcome.member)
  }

  const { evidence, faults, warnings } = await judgeStoresOnDisk(members, env.signal)
  const [fault] = faults
  if (fault) {
    const stores = evidence.find(({ id }) => id === fault.member)?.disk?.stores ?? []
    const hasWrongPassword = stores.some(({ verdict }) => verdict.answer === 'no' && verdict.fault === 'password')
    const sentences = [fault.message, fault.remedy ?? '', hasWrongPassword ? PASSWORD_FLAGS : '']
    return refuse(sentences.filter(Boolean).join('. '), fault.member)
  }
  for (const { id, disk } of evidence) {
    const timeout = timeoutOf(id, disk?.stores ?? [], 'quorum-tls')
    if (timeout !== undefined) return refuse(`${timeout.problem}. ${timeout.remedy}`, id)
  }

  const chains = evidence.flatMap(({ id, votes, disk }) => chainsInStores(disk?.stores ?? [], id, null, votes))
  const findings = [
    ...[...warnings.values()].map((message) => rollFinding('roll.preflight', 'warning', message)),
    ...renewalFindings({ now: Date.now(), warnMs: EXPIRY_WARNING_MS, criticalMs: 0 }, chains),
  ]
  return { refused: null, findings }
}

/** The member as it will start, or the reason why it could not open its stores. */
type MemberOutcome = { readonly member: TlsMember } | { readonly problem: string }

async function inspectMember(draft: MemberDraft, env: RollEnv): Promise<MemberOutcome> {
  const { id, file, after } = draft
  const member = memberOf(draft, env)
  const { isLocal } = await configOf(member, env)
  const draftConfig = loadMember(file, after).member
  const config = isLocal ? { ...draftConfig, flags: loadMember(file).member.flags } : draftConfig
  const missingKey = STORES.find((key) => settingOf(config, key) === undefined)
  if (missingKey) {
    return { problem: `${file} of ${member.name} lacks ${missingKey}: pass --key-store and --trust-store` }
  }

  const storeLocations = STORES.map((key) => settingOf(config, key)!.value)
  const stores = configuredStores(config).filter(({ prefix }) => prefix === 'ssl.quorum.')
  const storeFiles = stores.flatMap((store) => filesOfStore(config, store))
  const survey = await surveyOf(member, env, { paths: storeFiles })
  // An incomplete survey lists no paths at all, so a store counts as missing only if the survey lists some path.
  const missingPath = storeLocations.find(
    (path) => path.startsWith('/') && survey?.paths.size && !survey.paths.has(path),
  )
  if (missingPath !== undefined) return { problem: `cannot find ${missingPath} on ${member.name}` }
  const problem = survey === undefined ? undefined : unreadable(id, survey, storeFiles)
  if (problem !== undefined) return { problem: `${problem}. ${MAKE_READABLE}` }

  // A store's password may be a JVM flag, which only the survey shows, so the surveyed configuration is preferred.
  // Without it, the configuration of a remote member is unknown (null).
  const nextStart = nextStartFor({ id, survey, newConfig: after })
  const localConfig = isLocal ? config : null
  const nextConfig = isUnknownStart(nextStart) ? localConfig : nextStart.config
  const executor = executorOf(member, env)
  const release = releaseFor(member, env)
  const votes = member.role === 'participant'
  return { member: { id, votes, config: nextConfig, release, election: null, executor } }
}
