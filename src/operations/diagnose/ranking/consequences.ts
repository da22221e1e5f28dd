/*
 * Sets `consequenceOf` on the findings that another one explains. Causes sort before their effects, so the candidates
 * for a finding are those before it. There are three main kinds of effect: the absence of a member, a symptom that the
 * other members log, and an outage that the health check has found.
 */

import type { Draft } from '../draft.ts'
import { isSymptom, isUnreadyPod, isWeakReason } from '../finding-roles.ts'
import { OUTAGE } from './load.ts'
import type { Situation } from './situation.ts'
import type { Entry } from './tiers.ts'

const EFFECTS_OF_WRONG_ID = new Set(['data.other-id', 'diagnose.bind-failed'])

export function linkConsequences(sortedEntries: readonly Entry[], situation: Situation): readonly Draft[] {
  return sortedEntries.map((entry, i) => {
    const cause = causeOf(entry, sortedEntries.slice(0, i), situation)
    return cause === undefined ? entry.finding : { ...entry.finding, consequenceOf: cause.code }
  })
}

function causeOf(effect: Entry, candidates: readonly Entry[], situation: Situation): Draft | undefined {
  switch (effect.tier) {
    case 'cause':
      return wrongIdBehind(effect, candidates) ?? reasonBehind(effect, candidates)
    case 'absence':
      return rootCausesFor(effect, candidates).find((cause) => explainsAbsence(cause, effect))?.finding
    case 'symptom':
      return rootCausesFor(effect, candidates).find((cause) => explainsSymptom(cause, effect))?.finding
    case 'outage in the health check':
      return causeOfOutage(effect, candidates, situation)
    default:
      return undefined
  }
}

function wrongIdBehind({ finding }: Entry, candidates: readonly Entry[]): Draft | undefined {
  if (!EFFECTS_OF_WRONG_ID.has(finding.code)) return undefined
  return candidates.find(({ tier }) => tier === 'duplicate id')?.finding
}

/** Any other fault of a member explains a weak reason, and a missing directory every fault in its files. */
function reasonBehind(effect: Entry, candidates: readonly Entry[]): Draft | undefined {
  if (effect.finding.consequenceOf !== undefined) return undefined
  const reasons = candidates
    .filter((candidate) => candidate.tier === 'cause' && shareMember(candidate, effect))
    .map(({ finding }) => finding)
    .filter((finding) => finding.consequenceOf === undefined && !isWeakReason(finding))
  if (isWeakReason(effect.finding)) return reasons[0]
  const missingDirectory = reasons.find(({ code, blocksStart }) => blocksStart && code === 'data.missing')
  return isAboutFiles(effect.finding) ? missingDirectory : undefined
}

function isAboutFiles({ code, variant, key }: Draft): boolean {
  if (code === 'data.config') return variant === 'no-myid'
  if (code === 'config.rejected') return key === 'myid'
  return code === 'config.myid' || variant === 'dependency' || /^(?:data|log)\./.test(code)
}

/** A root cause is in an earlier tier, and is not itself a consequence. An effect that has a cause needs no other. */
function rootCausesFor(effect: Entry, candidates: readonly Entry[]): readonly Entry[] {
  if (effect.finding.consequenceOf !== undefined) return []
  return candidates.filter(
    ({ tier, finding }) => tier !== effect.tier && tier !== 'do not stop' && finding.consequenceOf === undefined,
  )
}

function explainsAbsence(cause: Entry, absence: Entry): boolean {
  return shareMember(cause, absence) && canAffect(cause, absence.finding)
}

function explainsSymptom(cause: Entry, symptom: Entry): boolean {
  // Causes found in the logs are already linked.
  if (cause.finding.source !== 'host') return false
  // A closed client port does not affect the quorum.
  if (cause.finding.code === 'diagnose.client-port') return false
  // A fault of any member may cost the ensemble its leader.
  if (symptom.finding.code === 'diagnose.no-leader') return true
  return shareMember(cause, symptom) && isSymptom(symptom.finding)
}

function shareMember(a: Entry, b: Entry): boolean {
  return a.memberIds.some((id) => b.memberIds.includes(id))
}

/** The stall or connection limit behind an outage, or else the first current finding about an affected member. */
function causeOfOutage(
  { finding: outage, memberIds }: Entry,
  candidates: readonly Entry[],
  situation: Situation,
): Draft | undefined {
  if (outage.code === 'health.service-unready') return candidates.map(({ finding }) => finding).find(isUnreadyPod)
  if (!OUTAGE.test(outage.code)) return undefined
  const load = situation.loadBehind(outage)
  if (load !== undefined) return load.finding

  const affectedIds = memberIds.length > 0 ? memberIds : situation.unavailableIds
  // A member whose id is unknown may be any of them.
  const mayBeAffected = (id: number | null): boolean => affectedIds.includes(id) || affectedIds.includes(null)
  for (const candidate of candidates) {
    if (candidate.tier === 'other fault' || candidate.finding.recovered) continue
    if (canAffect(candidate, outage) && candidate.memberIds.some(mayBeAffected)) return candidate.finding
  }
  return undefined
}

/** Whether an entry can explain an absence or an outage. */
function canAffect({ tier, finding: cause }: Entry, effect: Draft): boolean {
  if (tier === 'do not stop' || isUnreadyPod(cause)) return false
  // The effects of a stall or a connection limit are decided by `loadBehind` alone.
  if (tier === 'reason for the health check') return false

  // What the other members log follows from the absence of a member.
  if (effect.code === 'health.member-down' && isSymptom(cause)) return false

  // The health check's report of a closed client port explains no other kind of outage.
  const isClosedPort = effect.code.endsWith('.client-port')
  if (!isClosedPort) return cause.code !== 'health.client-port'
  // The host's report of a closed client port explains that of the health check.
  if (cause.code === 'diagnose.client-port') return effect.code !== cause.code
  if (cause.code === 'config.no-client-port') return true
  // A fault in the files takes effect at the next start, so it does not close the port of a running server.
  return tier === 'duplicate id' || (tier === 'cause' && cause.source === 'log')
}
