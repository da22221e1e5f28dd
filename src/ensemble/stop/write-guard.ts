/*
 * Opening a session is a transaction, and the first one after a start creates a log. If version-2 was deleted, the
 * server then exits, and its tree is lost. A check must not be the client that causes this.
 */

import { counterOf } from '../../formats/zxid.ts'
import { hasConfigZnode } from '../../net/observe/config-reader.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { Target } from '../inventory/target.ts'

export interface WriteGuardOptions {
  /** Members on this machine are surveyed too. */
  readonly includeLocal: boolean
  /** The caller opens sessions in any case, not only to find the members. */
  readonly opensSessions?: boolean
  readonly signal: AbortSignal
}

/** Whether zkops would open a session that may be the first transaction since the member's start. */
function mayCreateLog(member: ObservedMember, { sasl }: Target, opensSessions: boolean): boolean {
  const { answer } = member
  // The zxid of a standalone server does not show whether it has a log open, so any session is a risk.
  if (answer?.state === 'standalone') return opensSessions
  // In an ensemble, the leader decides: a transaction in its epoch shows that the logs are already open.
  if (answer?.state !== 'leading' || answer.zxid === null || counterOf(answer.zxid) > 0n) return false
  if (opensSessions || sasl !== undefined) return true
  // Without the output of conf, the membership is read in a session.
  return answer.membership?.from !== 'conf' && hasConfigZnode(member)
}

/** Returns a warning if opening a session could make a server exit, and undefined if no such risk is found. */
export async function writeHazard(
  members: readonly ObservedMember[],
  target: Target,
  { includeLocal, opensSessions = false, signal }: WriteGuardOptions,
): Promise<string | undefined> {
  if (!members.some((member) => mayCreateLog(member, target, opensSessions))) return undefined
  // Without `exec` or local access, no host can be surveyed.
  if (!includeLocal && target.servers.every(({ exec }) => exec === null)) return undefined

  const { surveyRunning } = await import('./observe.ts')
  const { isServing, missingStores } = await import('./forced-snapshot.ts')
  const { judgeStop, stopWarning } = await import('./verdict.ts')
  const surveyedMembers = await Promise.all(
    members.filter(isServing).map((member) => surveyRunning(member, target, { includeLocal, signal })),
  )
  for (const member of surveyedMembers) {
    // A member is at risk only if a version-2 directory is missing and it has no log open.
    if (missingStores(member).length === 0 || member.survey?.process?.openLogs.length) continue
    const stopVerdict = judgeStop(member, surveyedMembers)
    if (stopVerdict.answer !== 'no') continue
    const { problem, remedy } = stopWarning(`server ${member.id}`, stopVerdict, ` --member ${member.id}`)
    return `${problem}. ${remedy}`
  }
  return undefined
}

/**
 * Whether this is a 3.4 ensemble that shows no transaction yet. Opening a session is a transaction. After the first
 * one, 3.4 has a log but no snapshot, which 3.5 rejects.
 */
export function mustAvoidWrites(members: readonly Pick<ObservedMember, 'answer'>[]): boolean {
  const hasTransactions = members.some(({ answer }) => counterOf(answer?.zxid ?? 0n) > 0n)
  return !hasTransactions && members.some(({ answer }) => answer?.version?.startsWith('3.4.'))
}
