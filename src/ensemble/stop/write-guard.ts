/*
 * Opening a session is a transaction, and the first one after a start creates a log. If version-2 was deleted, the
 * server then exits, and its tree is lost. A check must not be the client that causes this.
 */
import { counterOf } from '../../formats/zxid.ts'
import { hasConfigZnode } from '../../net/observe/identify.ts'
import { isInQuorum, type ObservedMember } from '../../net/observe/model.ts'
import type { Target } from '../inventory/target.ts'

export interface WriteGuardOptions {
  /** Members on this machine are surveyed too. */
  readonly includeLocal: boolean
  readonly signal: AbortSignal
}

/** Returns the warning if a session would end a server. Hosts are surveyed only before the first transaction of an epoch. */
export async function writeHazard(
  members: readonly ObservedMember[],
  target: Target,
  { includeLocal, signal }: WriteGuardOptions,
): Promise<string | undefined> {
  const leader = members.find(({ answer }) => answer?.state === 'leading')
  if (leader?.answer?.zxid == null || counterOf(leader.answer.zxid) > 0n) return undefined
  // No session is needed to find the members if conf lists them.
  if (target.sasl === undefined && (leader.answer.membership?.from === 'conf' || !hasConfigZnode(leader)))
    return undefined
  if (!includeLocal && target.servers.every(({ exec }) => exec === null)) return undefined
  const { surveyRunning } = await import('./observe.ts')
  const { missingStores } = await import('./forced-snapshot.ts')
  const { judgeStop, stopWarning } = await import('./verdict.ts')
  const surveyed = await Promise.all(
    members.filter(isInQuorum).map((one) => surveyRunning(one, target, { includeLocal, signal })),
  )
  for (const member of surveyed.filter((one) => missingStores(one).length > 0)) {
    const stop = judgeStop(member, surveyed)
    if (stop.answer !== 'no') continue
    const { problem, remedy } = stopWarning(`server ${member.id}`, stop, `${target.flags} --member ${member.id}`)
    return `${problem}. ${remedy}`
  }
  return undefined
}
