/* The members that a canary cannot test from this host. */

import { areAllMembersKnown, membersUnknown } from '../../../ensemble/clients/query-all.ts'
import type { ObservedTarget } from '../../../ensemble/observe-target.ts'
import { cutOffHint } from '../../../ensemble/outage.ts'
import { memberKey, memberName, type Overview } from '../../../ensemble/overview.ts'
import { hasUnlistedVoters } from '../../../ensemble/reachability.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Issue } from '../rule.ts'
import { MEMBERSHIP_REMEDY, unlistedVotersMessage } from '../rules/membership.ts'
import { tlsIssues, unreachableIssues } from '../rules/reachability.ts'
import { type CANARY_FINDINGS, canaryFinding } from './findings.ts'

/** Omits the members that are unreachable over the network and a leader that serves no clients, unless none is left. */
export function testedMembers({ members }: Overview): readonly ObservedMember[] {
  const reachable = members.filter(({ unreachable, answer }) => unreachable !== 'network' && !answer?.refusesClients)
  return reachable.length === 0 ? members : reachable
}

export function coverageFindings(observed: ObservedTarget): readonly Finding[] {
  const { overview } = observed
  const cutOff = overview.members
    .filter(({ unreachable }) => unreachable === 'cut-off')
    .map((member): Issue => {
      const message = `${memberName(member)} is not reachable from here (${member.failures.at(-1)?.message}); its state is unknown`
      return { severity: 'warning', member, message, remedy: cutOffHint({ members: [member] }) }
    })
  const untested = [
    ...tlsIssues(overview).map((issue) => findingOf('canary.tls-mismatch', issue)),
    ...[...unreachableIssues(overview), ...cutOff].map((issue) => findingOf('canary.unreachable', issue)),
  ]
  const note = membersUnknown(overview.members.length)
  if (hasUnlistedVoters(overview)) {
    const message = unlistedVotersMessage(overview.members)
    return [...untested, { ...note, severity: 'warning', message, remedy: MEMBERSHIP_REMEDY }]
  }
  return untested.length > 0 || areAllMembersKnown(observed) ? untested : [note]
}

function findingOf(
  code: keyof typeof CANARY_FINDINGS,
  { severity, message, member, evidence = {}, remedy }: Issue,
): Finding {
  return canaryFinding(code, severity, message, { member: memberKey(member!), evidence, remedy })
}
