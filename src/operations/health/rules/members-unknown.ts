/* Reports that the check may have missed members, and why their list could not be read. */

import { hasUnlistedVoters } from '../../../ensemble/reachability.ts'
import { isKeeper } from '../../../net/observe/keeper.ts'
import { type ObservedMember, servesInEnsemble, stateOf } from '../../../net/observe/model.ts'
import { noNeed } from '../coverage.ts'
import { metric, type Rule, rule } from '../rule.ts'

export const MEMBERSHIP_REMEDY =
  'List all members in --connect or --config, or add conf to 4lw.commands.whitelist (3.5 and later).'

export const membersUnknown: Rule = rule({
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
