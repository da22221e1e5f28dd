/* The ids, roles and server lists of the members, and the layout of the voters. */

import { differingLists } from '../../../ensemble/overview.ts'
import { type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { listGroups } from '../../../net/observe/server-lists.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { hostText } from '../../../support/host-port.ts'
import { ensembleNeed, inEnsemble, knownIds, knownRoles, memberNeed, reportedByAny } from '../coverage.ts'
import { whyUnreported } from '../gaps.ts'
import { idsOf, memberRule, namesOf, type Rule, rule } from '../rule.ts'
import { isStrayAddress } from '../view.ts'
import { inventoryIssues } from './inventory-issues.ts'
import { membersUnknown } from './members-unknown.ts'
import { domainMajority, evenVoters } from './voter-layout.ts'

const RECONFIG_GRACE_MS = 60_000

/** Groups the members by server list or, if all lists agree, by its version. The largest group is first. */
function groupByConfiguration(members: readonly ObservedMember[]): readonly (readonly ObservedMember[])[] {
  const byList = listGroups(members).map((group) => group.members)
  if (byList.length > 1) return byList
  const byVersion = groupDefinedBy(members, ({ answer }) =>
    answer?.membership?.from === 'conf' ? String(answer.membership.version) : undefined,
  )
  return [...byVersion.values()].sort((a, b) => b.length - a.length)
}

export const MEMBERSHIP_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.wrong-id',
    summary: 'A server reports an unexpected id.',
    cause: 'A copied myid file, swapped addresses, or an outdated inventory.',
    evidence: 'The expected and the reported id.',
    remedy: 'Compare myid with the server.N entries. Never run two members with the same id at the same time.',
    source: 'serverId from conf or the AdminServer',
    needs: knownIds,
    expectedInMaintenance: false,
    *check({ address, answer }) {
      const reportedId = answer?.id ?? null
      if (reportedId === null || address.id === null || reportedId === address.id) return
      // A standalone server reports id 0 whatever its myid is.
      if (answer?.state === 'standalone' && reportedId === 0) return
      const message = `the server reports id ${reportedId}`
      yield { severity: 'error', message, evidence: { expected: address.id, said: reportedId } }
    },
  }),
  rule({
    code: 'health.same-id',
    summary: 'Two addresses report the same server id.',
    cause: 'One server is listed twice (an alias or a load balancer), or two servers share a myid.',
    evidence: 'The id and the addresses that report it.',
    remedy: 'List each member once. If these are two processes, correct the myid of one.',
    source: 'serverId from conf or the AdminServer',
    needs: knownIds,
    *check({ members }) {
      // A standalone server has no id and reports 0.
      const groups = groupDefinedBy(members, ({ answer }) =>
        answer?.id == null || answer.state === 'standalone' ? undefined : String(answer.id),
      )
      for (const [id, duplicates] of groups) {
        if (duplicates.length < 2) continue
        const addresses = duplicates.map(({ address }) =>
          hostText(address.host, address.clientPort ?? address.securePort),
        )
        const message = `${addresses.join(' and ')} both answer as server ${id}`
        yield {
          severity: 'warning',
          member: duplicates[1],
          message,
          evidence: { id, places: addresses, members: namesOf(duplicates) },
        }
      }
    },
  }),
  memberRule({
    code: 'health.role-differs',
    summary: "A member's role differs from its configured role.",
    cause: "peerType in the member's zoo.cfg differs, or the member runs with an old configuration.",
    evidence: 'The configured role and the actual state.',
    remedy: ({ restart }) => `Correct peerType or the server list of the member, and apply it with "${restart}".`,
    source: 'QuorumPeer.learnerType',
    needs: inEnsemble(
      knownRoles,
      memberNeed(whyUnreported, ({ address }) => address.role !== null),
    ),
    *check(member) {
      const state = stateOf(member)
      const votes = state === 'leading' || state === 'following'
      const hasActiveRole = votes || state === 'observing'
      if (member.address.role === null || !hasActiveRole) return
      const actualRole = votes ? 'participant' : 'observer'
      if (member.address.role === actualRole) return
      const message = `the server is ${state}, but its configured role is ${member.address.role}`
      yield { severity: 'warning', message, evidence: { role: member.address.role, state } }
    },
  }),
  rule({
    code: 'health.config-differs',
    summary: 'Members disagree about the ensemble membership.',
    cause: 'A reconfiguration has not reached all members, or their configuration files differ.',
    evidence:
      'The entries that differ, and the configuration version of each member. Without reconfig, zkops opens a session on each member that reports no server list, to read its /zookeeper/config.',
    remedy: ({ askDiagnose }) =>
      `After a reconfiguration, wait a minute. Otherwise a member may have writes that the others lack. ${askDiagnose}`,
    source: 'conf, voting_view or /zookeeper/config of each member',
    needs: inEnsemble(memberNeed(whyUnreported, ({ answer }) => answer?.membership != null)),
    *check(view) {
      const { members } = view
      const [largestGroup, ...smallerGroups] = groupByConfiguration(members)
      const outliers = smallerGroups.flat()
      if (outliers.length === 0) return
      const versions = members.map(({ answer }) => answer?.membership?.version ?? null)
      const severity = view.breach('health.config-differs', null).forMs > RECONFIG_GRACE_MS ? 'error' : 'warning'
      const message =
        differingLists(members) ??
        `${namesOf(outliers)} ${outliers.length === 1 ? 'has' : 'have'} a different configuration version than ${namesOf(largestGroup!)}`
      yield { severity, message, evidence: { odd: idsOf(outliers), versions } }
    },
  }),
  rule({
    code: 'health.members-differ',
    summary: 'The ensemble membership differs from the inventory or the configuration file.',
    cause:
      'A membership change is unfinished, members were added or removed without updating the inventory, or the file is not the one in use.',
    evidence: 'The ids that appear on only one side, and the roles that differ.',
    remedy:
      'If a resize or another membership change is unfinished, complete its steps. Otherwise update zoo.cfg and any inventory to match the running membership: zkops reconfig show',
    source: 'conf, voting_view or /zookeeper/config, compared with the inventory',
    needs: inEnsemble(
      ensembleNeed('unused', ({ expected }) => expected.servers !== null),
      reportedByAny(({ membership }) => membership !== null),
    ),
    *check(view) {
      const strayAddresses = view.members.filter((member) => stateOf(member) === 'down' && isStrayAddress(member, view))
      const message = `listed, but neither responding nor the address of a member: ${namesOf(strayAddresses)}`
      const remedy =
        'Correct the connect string. If it is that of a generated job, generate and install the jobs again.'
      if (strayAddresses.length > 0) yield { severity: 'warning', message, remedy }
      yield* inventoryIssues(view)
    },
  }),
  membersUnknown,
  evenVoters,
  domainMajority,
]
