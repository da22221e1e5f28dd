/* Sums up the preflight of each member in one answer. Pure. */

import { memberKey } from '../../ensemble/overview.ts'
import type { Answer, Proof } from '../../ensemble/preflight/answer.ts'
import type { PendingChange } from '../../ensemble/preflight/pending.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { podAddressOf } from '../../net/platform/pod-host.ts'
import type { HealthView } from './view.ts'

export interface MemberRestart {
  /** @description The member's id, or the address that was queried. */
  readonly member: string
  /** @description Whether it would start, rejoin and serve. */
  readonly answer: 'yes' | 'no' | 'unknown'
  /** @description What a yes rests on; see zkops help preflight. */
  readonly proof: Proof | null
  /** @description What its next start would change. */
  readonly pending: readonly PendingChange[]
}

export interface RestartSummary {
  readonly members: readonly MemberRestart[]
}

export const answersOf = (member: ObservedMember, { nextStarts }: HealthView): readonly Answer[] =>
  nextStarts?.get(memberKey(member))?.answers ?? []

export const cannotRestart = (member: ObservedMember, view: HealthView): boolean =>
  answersOf(member, view).some((one) => one.answer === 'no' && !one.starts)

/** The settings whose running value is reported, and then the flags, Java and the release. */
export function pendingOf(member: ObservedMember, { local, nextStarts }: HealthView): readonly PendingChange[] {
  const differences = local.get(memberKey(member))?.config?.differences ?? []
  const settings = differences.map(({ key, runs, says }) => ({ subject: key, running: runs, next: says }))
  return [...settings, ...(nextStarts?.get(memberKey(member))?.pending ?? [])]
}

/** A check inside a pod sees the files of its server, but not the objects from which the next pod is made. */
export const isUnexaminedPod = (member: ObservedMember, { pods }: HealthView): boolean =>
  podAddressOf(member.address.host) !== undefined && !pods?.has(memberKey(member))

export function restartSummary(view: HealthView): RestartSummary {
  const members = view.members.map((member): MemberRestart => {
    const [proof = null] = answersOf(member, view).flatMap((one) => (one.answer === 'yes' && one.proof) || [])
    const facts = { member: memberKey(member), pending: pendingOf(member, view) }
    if (cannotRestart(member, view)) return { ...facts, answer: 'no', proof: null }
    const hasUnknownPaths = answersOf(member, view).some(({ question }) => question === 'paths')
    if (hasUnknownPaths || isUnexaminedPod(member, view)) return { ...facts, answer: 'unknown', proof: null }
    return { ...facts, answer: proof === null ? 'unknown' : 'yes', proof }
  })
  return { members }
}
