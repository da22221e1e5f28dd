/* Selects the members that the canary tests, and reports those that it cannot test. */

import { areAllMembersKnown, membersUnknown } from '../../../ensemble/clients/query-all.ts'
import type { ObservedTarget } from '../../../ensemble/observe-target.ts'
import { cutOffHint } from '../../../ensemble/outage.ts'
import { memberKey, memberName, memberStateText, type Overview } from '../../../ensemble/overview.ts'
import { hasUnlistedVoters } from '../../../ensemble/reachability.ts'
import { remedyText } from '../../../ensemble/remedies.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Issue } from '../rule.ts'
import { tlsIssues } from '../rules/client-ports.ts'
import { MEMBERSHIP_REMEDY, unlistedVotersMessage } from '../rules/members-unknown.ts'
import { unreachableIssues } from '../rules/reachability.ts'
import { canaryFinding } from './findings.ts'
import type { CanaryCode } from './judge.ts'

/** Omits the members that are unreachable over the network and a leader that serves no clients, unless none is left. */
export function testedMembers({ members }: Overview): readonly ObservedMember[] {
  const testableMembers = members.filter(
    ({ unreachable, answer }) => unreachable !== 'network' && !answer?.refusesClients,
  )
  return testableMembers.length === 0 ? members : testableMembers
}

/** Reports what the test could not cover: members that cannot be reached, and members that are not known. */
export function coverageFindings(observed: ObservedTarget): readonly Finding[] {
  const { overview } = observed
  const cutOffIssues = overview.members.filter(({ unreachable }) => unreachable === 'cut-off').map(cutOffIssue)
  const findings = [
    ...tlsIssues(overview).map((issue) => findingOf('canary.tls-mismatch', issue)),
    ...[...unreachableIssues(overview), ...cutOffIssues].map((issue) => findingOf('canary.unreachable', issue)),
  ]
  const membersUnknownNote = membersUnknown(overview.members.length)
  if (hasUnlistedVoters(overview)) {
    const message = unlistedVotersMessage(overview.members)
    return [...findings, { ...membersUnknownNote, severity: 'warning', message, remedy: MEMBERSHIP_REMEDY }]
  }
  return findings.length > 0 || areAllMembersKnown(observed) ? findings : [membersUnknownNote]
}

function cutOffIssue(member: ObservedMember): Issue {
  const state = `not reachable from here (${member.failures.at(-1)?.message}); its state is unknown`
  const message = memberStateText(memberName(member), state)
  return { severity: 'warning', member, message, remedy: cutOffHint({ members: [member] }) }
}

function findingOf(code: CanaryCode, { severity, message, member, evidence = {}, remedy }: Issue): Finding {
  return canaryFinding(code, severity, message, {
    member: memberKey(member!),
    evidence,
    remedy: remedy && remedyText(remedy),
  })
}
