/*
 * Decides whether a member has been restarted:
 *
 * 1. A server on this machine is identified by its pid and start time.
 * 2. It has restarted if a counter that lasts as long as the process (since 3.6) has decreased.
 * 3. It has not restarted if it has been in its role for longer than the elapsed time.
 * 4. It has restarted if it was down before, or if its port was closed in between.
 */
import { serverListening } from '../../datadir/server-process.ts'
import { selectMetrics } from '../../net/observe/model.ts'
import { ownNames } from '../../support/own-names.ts'
import type { RollMember } from './view.ts'

/** Kept in the journal. */
export interface Trace {
  readonly at: string
  readonly up: boolean
  /** The pid and the start time, or null if the process is not visible from this machine. */
  readonly process: string | null
  readonly counters: Readonly<Record<string, number>>
}

/** These counters survive a change of role, because ServerMetrics is created once per process. */
const COUNTERS = ['looking_count', 'connection_request_count', 'cnt_fsynctime', 'cnt_snapshottime']

export async function traceOf({ address, answer }: RollMember): Promise<Trace> {
  const port = address.clientPort ?? address.securePort
  const isLocal = port !== null && ownNames().has(address.host)
  const server = isLocal ? await serverListening(port) : undefined
  return {
    at: new Date().toISOString(),
    up: answer !== null,
    process: server === undefined ? null : `${server.pid} ${server.startedAt}`,
    counters: selectMetrics(answer, COUNTERS),
  }
}

/** Undefined if the evidence is inconclusive. `wasDown` means that the member's port was closed in between. */
export function hasRestarted(before: Trace, now: Trace, member: RollMember, wasDown: boolean): boolean | undefined {
  if (before.process !== null && now.process !== null) return before.process !== now.process
  if (wasDown || !before.up) return true
  const hasDecreased = (name: string): boolean => {
    const count = now.counters[name]
    return count !== undefined && count < (before.counters[name] ?? 0)
  }
  if (COUNTERS.some(hasDecreased)) return true
  const inRoleMs = member.answer?.metrics.get('uptime')
  const elapsedMs = Date.parse(now.at) - Date.parse(before.at)
  return inRoleMs !== undefined && inRoleMs > elapsedMs + CLOCK_DRIFT_MS ? false : undefined
}

/** The allowed drift between the member's clock and the local one. */
const CLOCK_DRIFT_MS = 1000
