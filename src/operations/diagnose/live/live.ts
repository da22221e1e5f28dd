/* The live part of a diagnosis: the health check, and the hint to use --collect. */

import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import type { MemberHealth } from '../../../ensemble/member-status.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { isKnownDown } from '../../../net/platform/model.ts'
import type { Finding } from '../../../support/finding.ts'
import type { HealthResult } from '../../health/check.ts'
import { isSymptom } from '../finding-roles.ts'
import type { DiagnosisFinding } from '../result.ts'
import type { ObservedState } from './present.ts'

/** These findings show a failure, but not its cause on the server. */
const SEEN_FROM_OUTSIDE = /^(?:health|client)\./

export interface LiveTarget extends FoundTarget {
  /** The state file of the health check, if it is not the default one. */
  readonly state?: string | undefined
}

export interface LiveCheck extends HealthResult {
  readonly members: readonly (MemberHealth &
    ObservedState & { readonly isIdle: boolean; readonly hasDeadThread: boolean })[]
}

/** Runs a read-only health check, and adds how each connection failed. `usesExec` allows commands on the members. */
export async function checkLive(
  live: LiveTarget,
  { usesExec }: { readonly usesExec: boolean },
  signal: AbortSignal,
): Promise<LiveCheck> {
  const [{ checkHealth }, { RULES }] = await Promise.all([
    import('../../health/check.ts'),
    import('../../health/rules/index.ts'),
  ])
  // Some rules report restarts, elections and stalls since the previous check, however old that is. They are skipped,
  // because such events are not present faults, and the logs show when they happened.
  const skip = RULES.filter(({ event, expectedInMaintenance }) => event && expectedInMaintenance).map(
    ({ code }) => code,
  )
  const ruleOptions = { only: [], skip, warn: [], critical: [] }
  const observed: ObservedMember[] = []
  const health = await checkHealth({
    live,
    ...ruleOptions,
    state: live.state,
    readOnly: true,
    omitsDiagnose: true,
    onObserved: (members) => observed.push(...members),
    server: undefined,
    // Undefined allows host checks through exec, and false allows none.
    local: usesExec ? undefined : false,
    splayMs: 0,
    signal,
  })
  const members = health.members.map((member, i): LiveCheck['members'][number] => ({
    ...member,
    isIdle: observed[i]!.answer?.metrics.get('num_alive_connections') === 0,
    hasDeadThread: (observed[i]!.answer?.metrics.get('unrecoverable_error_count') ?? 0) > 0,
    isClientPortClosed: health.findings.some((finding) => isUnreachablePort(finding, member)),
    failure: isKnownDown(member.platform) ? 'refused' : connectionFailure(observed[i]!),
  }))
  return { ...health, members }
}

function isUnreachablePort({ code, evidence = {} }: Finding, { host, clientPort }: MemberHealth): boolean {
  const isOwnPort = evidence.host === host && evidence.port === clientPort
  return code === 'health.client-port' && evidence.fault === 'unreachable' && isOwnPort
}

/** Why the last attempt to reach a member failed. Undefined if the member answered. */
function connectionFailure({ answer, failures }: ObservedMember): ObservedState['failure'] {
  const lastFailure = failures.at(-1)
  if (answer !== null || lastFailure === undefined) return undefined
  return lastFailure.relayFailed ? 'relay' : lastFailure.connectFault
}

/** Suggests --collect if the cause is unknown, or if it could add the logs of further servers. */
export function collectHint(
  live: FoundTarget | undefined,
  cause: DiagnosisFinding | undefined,
  loggedServerCount: number,
): string | undefined {
  const isCauseUnknown = cause === undefined || isSymptom(cause) || SEEN_FROM_OUTSIDE.test(cause.code)
  if (live !== undefined) {
    const { servers } = live.target
    if (servers.some(({ exec }) => exec !== null) && (isCauseUnknown || loggedServerCount < servers.length)) {
      return `To add the logs and the state of every member's host, run: zkops diagnose --collect`
    }
  }
  if (!isCauseUnknown) return undefined
  const passLogsHint =
    loggedServerCount === 0 && cause !== undefined ? 'To find the cause, pass the server logs as arguments. ' : ''
  return `${passLogsHint}With --connect ssh://HOST --sudo, --collect adds the logs and the state of every member's host (zkops help collect).`
}
