/* The reasons why a rule lacks its data, and the steps that supply it. */

import { type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { POD_READ_PERMISSIONS } from '../../net/platform/model.ts'
import { GET_HOSTS, GET_ROOT } from '../../support/advice.ts'
import { groupDefinedBy } from '../../support/group.ts'
import { namesOf } from './rule.ts'

const REASONS = {
  host: 'no access to the host',
  exec: 'no result from the host',
  off: 'host checks are off (--no-local)',
  process: 'the server process or its zoo.cfg cannot be read on the host',
  unit: 'no systemd unit shows how the server is started',
  memory: 'the heap size or the memory limit cannot be read on the host',
  pod: 'no access to the pod',
  role: 'kubectl may not or cannot read the objects of the pod',
  stateless: 'no state file; pass --state',
  history: 'no earlier sample in the state file',
  whitelist: 'not reported; needs mntr and conf in the whitelist',
  admin: 'not reported; needs the AdminServer',
  slow: 'not reported; the AdminServer did not answer in time',
  unreported: 'not reported by this release or metrics provider, or not yet',
  newer: 'the release is newer than those that zkops knows',
  membership: 'not all voters are known and reachable',
  unused: 'not used with these flags and settings',
  session: 'requests are outstanding, and no session could be timed',
  certificate: 'no certificate was received',
  rewritten: 'zoo.cfg has changed since the start, but servers with a dynamic file rewrite it themselves',
  login: 'no session could be opened to test the login',
  stored: '/zookeeper/config could not be read; it may need a login',
  port: 'a client port cannot be reached from this machine, or is at its connection limit',
  silent: 'not serving or not responding',
} as const

export type Reason = keyof typeof REASONS

export interface Gap {
  readonly reason: Reason
  /** The members that the rule could not check; undefined if it checked none. */
  readonly members?: readonly ObservedMember[] | undefined
}

/** A first run has no earlier sample, and a check on one member's host is not meant to inspect the other hosts. */
export function leavesUndecided({ reason, members }: Gap): boolean {
  const isOtherHost = reason === 'host' && members !== undefined
  return reason !== 'history' && !isOtherHost
}

export const gapText = ({ reason, members }: Gap): string =>
  members === undefined ? REASONS[reason] : `${namesOf(members)}: ${REASONS[reason]}`

export const isUnresponsive = (member: ObservedMember): boolean =>
  member.answer === null || stateOf(member) === 'looking'

/** Why a member lacks data that four-letter commands report. */
export function whyUnreported({ answer }: ObservedMember): Reason {
  const isBlocked = answer?.via !== 'admin' && answer?.missingData.some(({ setting }) => setting.startsWith('4lw.'))
  if (!isBlocked) return 'unreported'
  return answer?.isAdminLate ? 'slow' : 'whitelist'
}

/** Why a member lacks data that only the AdminServer reports. Release 3.4 has none. */
export function whyNotFromAdmin({ answer }: ObservedMember): Reason {
  if (answer?.via === 'admin' || answer?.version?.startsWith('3.4.')) return 'unreported'
  return answer?.isAdminLate ? 'slow' : 'admin'
}

const STEPS: Readonly<Partial<Record<Reason, string>>> = {
  host: GET_HOSTS,
  role: POD_READ_PERMISSIONS,
  stateless: 'pass --state FILE',
  whitelist: 'add mntr and conf to 4lw.commands.whitelist',
  admin: 'enable the AdminServer, or make it reachable',
  slow: 'raise --timeout, because the AdminServer is slow or its port is filtered',
}

/**
 * The step that closes the most gaps. Host checks and pod reads that were configured and failed take precedence, and then `disks`, the
 * gap of the one rule that the summary names.
 */
export function bestStep(gaps: readonly Gap[], disks?: Gap): string | undefined {
  const failed = gaps.find(({ reason }) => reason === 'process')
  if (failed !== undefined) return `${GET_ROOT} (${gapText(failed)})`
  if (gaps.some(({ reason }) => reason === 'role')) return STEPS.role
  if (disks?.reason === 'off') return 'omit --no-local'
  if (disks?.reason === 'host') return STEPS.host
  const byStep = [...groupDefinedBy(gaps, ({ reason }) => STEPS[reason])]
  return byStep.sort(([, a], [, b]) => b.length - a.length)[0]?.[0]
}
