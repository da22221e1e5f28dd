/* The ids, roles and server lists of the members, and the layout of the voters. */

import { isQuorum } from '../../../config/ensemble.ts'
import { differingLists } from '../../../ensemble/overview.ts'
import { hasUnlistedVoters } from '../../../ensemble/reachability.ts'
import { isKeeper } from '../../../net/observe/keeper.ts'
import { idOf, type ObservedMember, servesInEnsemble, stateOf } from '../../../net/observe/model.ts'
import { listGroups } from '../../../net/observe/server-lists.ts'
import { groupBy } from '../../../support/group.ts'
import { hostText } from '../../../support/host-port.ts'
import { plural } from '../../../support/plural.ts'
import {
  ensembleNeed,
  inEnsemble,
  knownIds,
  knownRoles,
  knownVoters,
  memberNeed,
  noNeed,
  reportedByAny,
} from '../coverage.ts'
import { whyUnreported } from '../gaps.ts'
import { idsOf, memberRule, metric, namesOf, type Rule, rule } from '../rule.ts'
import { isStrayAddress, votersAmong } from '../view.ts'
import { inventoryIssues } from './inventory-issues.ts'

const RECONFIG_GRACE_MS = 60_000

export const MEMBERSHIP_REMEDY =
  'List all members in --connect, --config or zkops.yaml, or add conf to 4lw.commands.whitelist (3.5 and later).'

const membersUnknown: Rule = rule({
  code: 'health.members-unknown',
  summary: 'No server reports the full membership.',
  cause:
    "ZooKeeper 3.4 does not report it. Later releases do in conf and /zookeeper/config, but neither could be read. The AdminServer's voting view omits observers.",
  evidence:
    'The number of members specified and the number of learners that the leader has. The members come from conf, or else from /zookeeper/config, because the AdminServer omits observers, groups and weights. A list that you pass counts as complete unless a response contradicts it. If an entry has no client port, zkops tries the port that a member reports or the one in --connect, and then 2181. For an entry of 0.0.0.0, it continues the numbering of the other hosts (zk-0 and zk-1 give zk-2), and accepts that server only if it reports the expected id and peers.',
  remedy: MEMBERSHIP_REMEDY,
  source: 'conf (3.5 and later), voting_view (3.6 and later), /zookeeper/config (3.5 and later)',
  needs: noNeed,
  expectedInMaintenance: false,
  *check(view) {
    const { members, membership, leader, expected } = view
    const learners = leader === null ? null : metric(leader, 'learners')
    const evidence = { named: members.length, learners }
    if (hasUnlistedVoters(view)) return yield { severity: 'warning', message: unlistedVotersMessage(members), evidence }
    const hasEnsembleMember = members.some((member) => servesInEnsemble(stateOf(member)))
    const votersOnly = membership?.from === 'voting-view'
    const areAllListed = expected.servers !== null || (membership !== null && !votersOnly)
    if (!hasEnsembleMember || areAllListed) return

    // The ensemble consists of the leader and its learners, which are the followers and observers.
    const unlistedCount = learners === null ? null : learners + 1 - members.length
    if (unlistedCount === 0) return
    const surplusText =
      unlistedCount === null || unlistedCount < 0 ? 'there may be more members' : `the leader has ${unlistedCount} more`
    const specifiedText = members.length === 1 ? 'the one specified' : `the ${members.length} specified`
    const message = votersOnly
      ? `no server lists the observers: ${surplusText} than the ${members.length} voters`
      : `cannot read the membership (${causeOf(members)}): ${surplusText} than ${specifiedText}`
    yield { severity: 'info', message, evidence }
  },
})

export function unlistedVotersMessage(members: readonly ObservedMember[]): string {
  return `cannot read the membership, so the other voters were not checked: ${causeOf(members)}`
}

const SESSION_CAUSES: Readonly<Record<string, string>> = {
  'server.session-closed-require-sasl': 'the server requires a login: SASL with --jaas, or digest with --auth-user',
  'server.no-auth':
    'access to /zookeeper/config is denied: check --auth-user and its password, --jaas or the client certificate',
  'server.auth-failed': 'the server rejected the login: check --auth-user and --auth-scheme',
}

function causeOf(members: readonly ObservedMember[]): string {
  const session = members.flatMap(({ failures }) => failures).find(({ source }) => source === 'client')
  if (session !== undefined) return SESSION_CAUSES[session.code] ?? session.message
  if (members.some(isKeeper)) return '/keeper/config does not list these servers'
  const hasRelease34 = members.some(({ answer }) => answer?.version?.startsWith('3.4.'))
  return hasRelease34 ? 'ZooKeeper 3.4 does not report it' : 'neither conf nor /zookeeper/config lists these servers'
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
      const groups = groupBy(members, ({ answer }) =>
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
      const byList = listGroups(members).map((group) => group.members)
      const byVersion = groupBy(members, ({ answer }) =>
        answer?.membership?.from === 'conf' ? String(answer.membership.version) : undefined,
      )
      // Versions are compared only if the server lists agree. Members outside the largest group are the outliers.
      const [largestGroup, ...others] =
        byList.length > 1 ? byList : [...byVersion.values()].sort((a, b) => b.length - a.length)
      const outliers = others.flat()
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
    cause: 'Members were added or removed without updating the inventory, or the file is not the one in use.',
    evidence: 'The ids that appear on only one side, and the roles that differ.',
    remedy: ({ live }) => `Update zkops.yaml or zoo.cfg to match the running membership: ${live('reconfig show')}`,
    source: 'conf, voting_view or /zookeeper/config, compared with the inventory',
    needs: inEnsemble(
      ensembleNeed('unused', ({ expected }) => expected.servers !== null),
      reportedByAny(({ membership }) => membership !== null),
    ),
    *check(view) {
      const strayAddresses = view.members.filter((member) => stateOf(member) === 'down' && isStrayAddress(member, view))
      const message = `listed, but neither responding nor the address of a member: ${namesOf(strayAddresses)}`
      if (strayAddresses.length > 0) yield { severity: 'warning', message, remedy: 'Correct the connect string.' }
      yield* inventoryIssues(view)
    },
  }),
  membersUnknown,
  rule({
    code: 'health.even-voters',
    summary: 'The ensemble has an even number of voters.',
    cause:
      'The extra voter adds load but no fault tolerance: four voters tolerate one failure, as do three; two tolerate none.',
    evidence: 'The number of voters.',
    remedy: 'Add or remove a voter, or demote one to an observer.',
    source: 'QuorumMaj',
    needs: knownVoters,
    *check({ isEnsemble, quorum, membership, moreVoters, votersAssumed }) {
      if (!isEnsemble || moreVoters || votersAssumed) return
      const { voters } = quorum
      const hasGroups = (membership?.groups.size ?? 0) > 0
      if (voters === 0 || voters % 2 !== 0 || hasGroups) return
      const message = `${voters} voters tolerate ${plural(voters / 2 - 1, 'failure')}, the same as ${voters - 1}`
      yield { severity: 'warning', message, evidence: { voters } }
    },
  }),
  rule({
    code: 'health.domain-majority',
    summary: 'The loss of one zone would stop the ensemble.',
    cause: 'One zone holds enough of the serving voters that the rest cannot form a quorum.',
    evidence: 'The zone, the number of serving voters in it, and the quorum size.',
    remedy: 'Restore the voters in the other zones, or spread the voters over three zones.',
    source: 'the zones in the inventory',
    needs: inEnsemble(
      ensembleNeed('unused', ({ expected }) => expected.zones.size > 0),
      knownRoles,
    ),
    *check(view) {
      const { expected, quorum, isEnsemble, hasQuorum, membership } = view
      if (!isEnsemble || !hasQuorum || expected.zones.size === 0) return
      if (votersAmong(view).some((member) => stateOf(member) === 'unknown')) return
      const servingVoters = votersAmong(view).filter((member) => ['leading', 'following'].includes(stateOf(member)))
      const zones = servingVoters.map((member) => expected.zones.get(idOf(member) ?? -1))
      const isSingleZone = new Set(expected.zones.values()).size < 2
      if (zones.includes(undefined) || isSingleZone) return
      for (const zone of new Set(zones)) {
        const votersInZone = zones.filter((other) => other === zone).length
        const remainingIds = servingVoters
          .filter((_, i) => zones[i] !== zone)
          .map((member) => BigInt(idOf(member) ?? -1))
        const survivesLoss =
          membership === null ? remainingIds.length >= quorum.needed : isQuorum(membership, new Set(remainingIds))
        if (survivesLoss) continue
        const message = `${votersInZone} of the ${servingVoters.length} serving voters are in ${zone}: losing that zone loses the quorum`
        yield {
          severity: 'warning',
          message,
          evidence: { zone, there: votersInZone, serving: servingVoters.length, needed: quorum.needed },
        }
      }
    },
  }),
]
