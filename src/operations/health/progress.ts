/*
 * Decides whether a member with outstanding requests is working or stalled. It is stalled if its zxid stands still and
 * it grants no new session. This takes about one timeout.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { accessOf } from '../../ensemble/access.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import { type ObservedMember, type ObserveOptions, sessionTimeoutOf } from '../../net/observe/model.ts'
import { resample } from '../../net/observe/roster.ts'
import { clientEndpoint } from '../../net/observe/source.ts'
import { acceptsWrites } from './measure.ts'
import { metric } from './rule.ts'

export type Progress =
  | { readonly kind: 'working' | 'unknown' }
  | { readonly kind: 'stalled'; readonly waitedMs: number; readonly outstanding: number }

/** A busy server applies a write in this time, and so needs no session. */
const PAUSE_MS = 100
/** A server that closes the connection sooner has refused the session. A later close is the session's own timeout. */
const REFUSAL_MS = 2000

const outstandingOf = (member: ObservedMember): number => metric(member, 'outstanding_requests') ?? 0

/**
 * The progress of each serving member that has outstanding requests, by `memberKey`. Latency cannot show a hung fsync,
 * because only completed requests are measured. The evidence is in srvr, so the default whitelist is enough.
 */
export async function measureProgress(
  { members }: Overview,
  target: Target,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Progress>> {
  const busyMembers = members.filter(
    (member) => acceptsWrites(member) && outstandingOf(member) > 0 && sessionTimeoutOf(member) === undefined,
  )
  if (busyMembers.length === 0) return new Map()
  const options = { ...(await accessOf(target)), signal }
  await sleep(PAUSE_MS, undefined, { signal })
  return new Map(
    await Promise.all(
      busyMembers.map(async (member) => [memberKey(member), await progressOf(member, options)] as const),
    ),
  )
}

/** A queue that does not move is only a suspicion: it may consist of reads, or the counter may have leaked. */
async function progressOf(member: ObservedMember, options: ObserveOptions): Promise<Progress> {
  const sinceFirstSample = async (): Promise<'working' | 'unknown' | 'unchanged'> => {
    const laterSample = (await resample([member], options))[0]!
    if (!acceptsWrites(laterSample) || laterSample.answer!.zxid === null) return 'unknown'
    return laterSample.answer!.zxid === member.answer!.zxid && outstandingOf(laterSample) > 0 ? 'unchanged' : 'working'
  }
  const beforeSession = await sinceFirstSample()
  if (beforeSession !== 'unchanged') return { kind: beforeSession }

  const endpoint = clientEndpoint({ address: member.address, tls: options.tls })
  if (endpoint === null) return { kind: 'unknown' }
  const { timeSession } = await import('../../net/client/session-probe.ts')
  const session = await timeSession({ host: member.address.host, ...endpoint }, options)
  if (session?.outcome === 'granted') return { kind: 'working' }
  if (session === undefined || (session.outcome === 'closed' && session.ms < REFUSAL_MS)) return { kind: 'unknown' }

  // An overloaded server may not reach the session in time, but it applies the writes that are queued before it.
  const afterSession = await sinceFirstSample()
  if (afterSession !== 'unchanged') return { kind: afterSession }
  return { kind: 'stalled', waitedMs: Math.round(session.ms), outstanding: outstandingOf(member) }
}
