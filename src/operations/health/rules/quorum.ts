/* Whether the members form one quorum with one leader. */

import {
  CUT_OFF,
  cutOffHint,
  isCutOff,
  isSingleServerUnresponsive,
  isUnreached,
  noQuorumHint,
  platformRemedy,
  RECOVER_HINT,
  SINGLE_SERVER_UNRESPONSIVE,
  unreachedVoters,
} from '../../../ensemble/outage.ts'
import { memberKey, neededText } from '../../../ensemble/overview.ts'
import type { Remedy } from '../../../ensemble/remedies.ts'
import { splitOffText } from '../../../ensemble/split-off.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { SET_ASIDE } from '../../../support/advice.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { allOf, ensembleNeed, hasLeader, knownRoles, knownVoters, noNeed } from '../coverage.ts'
import { type Issue, idsOf, memberRule, namesOf, type Rule, rule } from '../rule.ts'
import type { HealthView } from '../view.ts'

const diagnoseRemedy: Remedy = ({ askDiagnose }) => askDiagnose
const recoverRemedy: Remedy = ({ askDiagnose }) => `${RECOVER_HINT} ${askDiagnose}`

export const noAnswer: Rule = rule({
  code: 'health.no-answer',
  summary: 'No member responds.',
  cause: 'All servers are down or unreachable because of DNS, a firewall, TLS settings or wrong ports.',
  evidence:
    'The error from each interface of each member. If enough voters for a quorum time out, have no route or do not resolve, this host may be cut off, and the verdict is unknown.',
  remedy: diagnoseRemedy,
  source: 'no response from the AdminServer, srvr, mntr or a client session',
  needs: noNeed,
  expectedInMaintenance: false,
  perMember: true,
  *check({ members, membership, expected, isEnsemble }) {
    // A TLS mismatch shows that the server is running. Other rules report that, and a member that is only unreachable.
    if (members.some(({ answer, unreachable }) => answer !== null || unreachable === 'tls')) return
    if (expected.singleMember && members.every(({ unreachable }) => unreachable !== undefined)) return

    const example = members.find(({ unreachable }) => unreachable === undefined) ?? members[0]
    const failure = example?.failures.at(-1)?.message ?? 'no query was sent'
    if (expected.singleMember) {
      return yield {
        severity: 'error',
        message: `the server does not respond; ${failure}`,
        member: members[0],
        evidence: { asked: members.length },
        remedy: platformRemedy(members) ?? diagnoseRemedy,
        // The other members may still be serving.
        expectedInMaintenance: true,
      }
    }

    const cutOff = isCutOff({ members, membership })
    if (!cutOff && isSingleServerUnresponsive({ members, membership })) {
      return yield {
        severity: 'error',
        message: `${SINGLE_SERVER_UNRESPONSIVE}; ${failure}`,
        evidence: { asked: 1 },
        remedy: 'Check that server and the end of its log. List all members in --connect to check the others.',
      }
    }

    const remedy = isEnsemble ? recoverRemedy : diagnoseRemedy
    const subject = cutOff ? CUT_OFF : 'no member responds'
    yield {
      severity: 'error',
      message: `${subject}; ${failure}`,
      evidence: { asked: members.length },
      remedy: cutOff ? cutOffHint({ members }) : (platformRemedy(members) ?? remedy),
    }
  },
})

const ASSUMED_VOTERS_NOTE = " (counted from the inventory: the members' own server lists may differ)"

export const noQuorum: Rule = rule({
  code: 'health.no-quorum',
  summary: 'The quorum is lost or in doubt. Without one, the ensemble accepts no writes.',
  cause: 'Too many voters are down, partitioned, or unable to agree on a leader.',
  evidence:
    'The number of voters, the number serving, and the quorum size. Without a leader, the list of voters is read through exec, or else taken from the inventory.',
  remedy: ({ askDiagnose }) => `Do not wipe a data directory to make a server start. ${askDiagnose}`,
  source: 'QuorumMaj.containsQuorum, QuorumHierarchical.containsQuorum',
  needs: ensembleNeed('membership', ({ hasQuorum, isEnsemble }) => hasQuorum || !isEnsemble),
  expectedInMaintenance: false,
  *check(view) {
    const { isEnsemble, hasQuorum, quorum, unseenVoters, members } = view
    if (!isEnsemble || hasQuorum) return
    // Voters that cannot be queried may be serving.
    const maxServing = quorum.serving + unseenVoters
    // Without any answer, no-answer reports the outage, unless a TLS mismatch shows that a member runs.
    const isLostBehindTls =
      maxServing < quorum.needed &&
      members.some(({ unreachable }) => unreachable === 'tls') &&
      !members.some(isUnreached)
    if (members.every(({ answer }) => answer === null) && !isLostBehindTls) return
    const issue = maxServing >= quorum.needed ? doubtfulQuorum(view, maxServing) : lostQuorum(view)
    if (issue !== undefined) yield issue
  },
})

const requirementText = ({ quorum, votersAssumed }: HealthView): string =>
  neededText(quorum) + (votersAssumed ? ASSUMED_VOTERS_NOTE : '')

/** Undefined if no voter is known to be out, or if there may be one to spare and nothing suggests an election. */
function doubtfulQuorum(view: HealthView, maxServing: number): Issue | undefined {
  const { quorum, unseenVoters, members, membership } = view
  const { serving, voters, needed } = quorum
  const isLooking = serving === 0 && members.some((member) => stateOf(member) === 'looking')
  const mayAllServe = maxServing === voters
  const mayHaveSpare = maxServing > needed && !isLooking
  if (mayAllServe || mayHaveSpare) return undefined

  const verdict = isLooking ? 'no member is known to serve, so the quorum is probably lost' : 'the quorum may be lost'
  return {
    severity: 'error',
    message: `${verdict}: ${serving} of ${voters} voters are seen serving, the state of ${unseenVoters} is unknown, ${requirementText(view)}`,
    evidence: { ...quorum, unseenVoters },
    remedy: noQuorumHint({ members, membership }),
    expectedInMaintenance: !isLooking,
  }
}

function lostQuorum(view: HealthView): Issue {
  const { quorum, moreVoters, members, membership } = view
  const { serving, voters } = quorum
  const hint = noQuorumHint({ members, membership })
  const unreachedMembers = unreachedVoters({ members, membership })
  if (unreachedMembers.length > 0) {
    const message = `quorum is lost, unless ${namesOf(unreachedMembers)} cannot be reached only from here: ${serving} of ${voters} voters are seen serving, ${requirementText(view)}`
    return { severity: 'error', message, evidence: { ...quorum, unreached: idsOf(unreachedMembers) }, remedy: hint }
  }
  // Without a leader, no member reports the membership.
  if (moreVoters) {
    const message =
      'the one named server is not serving, and the other members are unknown: they may or may not have a quorum'
    const remedy = `List all members in --connect: a leader with leaderServes=no also responds this way. ${hint}`
    return { severity: 'error', message, evidence: { ...quorum }, remedy }
  }
  const message = `quorum is lost: ${serving} of ${voters} voters are serving, ${requirementText(view)}`
  return { severity: 'error', message, evidence: { ...quorum }, remedy: hint }
}

export const QUORUM_RULES: readonly Rule[] = [
  noAnswer,
  noQuorum,
  rule({
    code: 'health.no-leader',
    summary: 'Members respond, but none is the leader.',
    cause: 'An election is in progress or stuck, or the leader serves its followers but is unreachable from here.',
    evidence: 'The states of the members that respond.',
    remedy:
      "An election normally takes seconds. If it does not finish, check that the members can reach each other's election ports.",
    source: 'FastLeaderElection',
    needs: hasLeader,
    expectedInMaintenance: false,
    *check({ isEnsemble, leader, members, membership }) {
      const states = members.map(stateOf).filter((state) => state !== 'down')
      if (!isEnsemble || leader !== null || states.length === 0) return
      if (states.some((state) => state === 'serving' || state === 'unknown')) return
      const hasFollowers = states.includes('following')
      // If the membership is unknown, the leader may be a member that was not queried.
      if (hasFollowers && membership === null && states.length === members.length) return
      const message = hasFollowers
        ? 'members follow a leader that does not respond to this host'
        : 'no member is the leader'
      yield { severity: hasFollowers ? 'warning' : 'error', message, evidence: { states } }
    },
  }),
  rule({
    code: 'health.two-leaders',
    summary: 'More than one member claims to be the leader.',
    cause:
      'Members with different server lists or duplicate ids have formed two ensembles (split brain), or an old leader has not noticed yet that it was replaced.',
    evidence: 'The leaders and their epochs.',
    remedy: ({ askDiagnose }) => `One of them serves outside the quorum. ${SET_ASIDE} ${askDiagnose}`,
    source: 'two members in the leading state in two consecutive samples',
    needs: allOf(knownVoters, knownRoles),
    expectedInMaintenance: false,
    *check({ members }) {
      // Responses with the same id, epoch and membership come from one server, which health.same-id reports.
      const servers = groupDefinedBy(members, (member) => {
        if (stateOf(member) !== 'leading') return undefined
        const { zxid, membership } = member.answer!
        return `${member.answer!.id ?? memberKey(member)} ${epochOf(zxid ?? 0n)} ${membership?.text}`
      })
      const leaders = [...servers.values()].map(([first]) => first!)
      if (leaders.length < 2) return
      const epochs = leaders.map(({ answer }) => (answer?.zxid == null ? null : Number(epochOf(answer.zxid))))
      const shareEpoch = new Set(epochs).size < epochs.length
      const message = `${namesOf(leaders)} each claim to be the leader${shareEpoch ? ', in the same epoch' : ''}`
      yield { severity: 'error', message, evidence: { leaders: idsOf(leaders), epochs } }
    },
  }),
  rule({
    code: 'health.no-spare',
    summary: 'One more failure would stop the ensemble.',
    cause: 'Voters are down or not serving, and the rest form only a minimal quorum.',
    evidence:
      'The number of voters, the number serving, and the quorum size. The failure tolerance is that of the worst case, with groups and weights, under the server list of every member.',
    remedy: 'Restore the missing voters before any other restart or change.',
    source: 'the synced voters and the leader, compared with the quorum size',
    needs: ensembleNeed(
      'membership',
      ({ moreVoters, unseenVoters, quorum }) => !moreVoters && (unseenVoters === 0 || quorum.canLose > 0),
    ),
    *check({ isEnsemble, hasQuorum, quorum, unseenVoters, members }) {
      if (members.every(({ answer }) => answer === null)) return
      const { voters, needed, serving } = quorum
      // Voters that cannot be queried may be serving.
      const maxServing = serving + unseenVoters
      if (!isEnsemble || !hasQuorum || voters < 3) return
      if (serving === voters || maxServing > needed) return
      const count = unseenVoters === 0 ? serving : `at most ${maxServing}`
      const message = `${count} of ${voters} voters are serving and ${neededText(quorum)}: one more failure loses the quorum`
      yield { severity: 'error', message, evidence: { ...quorum } }
    },
  }),
  memberRule({
    code: 'health.standalone',
    summary: 'A member of an ensemble is running in standalone mode.',
    cause: 'The server was started with no other members configured, so it writes to a separate data set.',
    evidence:
      'The server mode, and the expected number of members or the voters in its /zookeeper/config. After a deliberate shrink, skip this rule, or clear that list with a backup and "zkops backup restore".',
    remedy: ({ askDiagnose }) => `${SET_ASIDE} ${askDiagnose}`,
    source: 'ZooKeeperServerMain is started when there is at most one server.N entry',
    needs: allOf(
      knownRoles,
      ensembleNeed('stored', ({ formerVoters }) => formerVoters !== null),
    ),
    expectedInMaintenance: false,
    *check(member, { expected, members, membership, before, formerVoters }) {
      const expectsEnsemble = expected.ensemble || members.length > 1 || (membership?.servers.size ?? 0) > 1
      const wasEnsemble = (before?.voters ?? 0) > 1
      if (stateOf(member) !== 'standalone') return
      if (formerVoters?.length && !expectsEnsemble) {
        const message = splitOffText('the server', formerVoters)
        return yield { severity: 'error', message, evidence: { expected: formerVoters.length } }
      }
      if (!expectsEnsemble && !wasEnsemble) return
      const expectedCount = Math.max(expected.servers?.length ?? 0, members.length, before?.voters ?? 0)
      yield {
        severity: 'error',
        message: `the server runs standalone, but ${expectedCount} members are expected`,
        evidence: { expected: expectedCount },
      }
    },
  }),
]
