import { noQuorumHint, unreachedVoters } from '../../../ensemble/outage.ts'
import { neededText } from '../../../ensemble/quorum.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { idsOf, namesOf, rule } from '../rule.ts'

const ASSUMED = " (counted from the inventory: the members' own server lists may differ)"

export const noQuorum = rule(
  {
    code: 'health.no-quorum',
    summary: 'The quorum is lost or in doubt. Without one, the ensemble accepts no writes.',
    cause: 'Too many voters are down, partitioned, or unable to agree on a leader.',
    evidence: 'The number of voters, the number serving, and the quorum size.',
    remedy: `Do not wipe a data directory to make a server start. ${ASK_DIAGNOSE}`,
    source: 'QuorumMaj.containsQuorum, QuorumHierarchical.containsQuorum',
    expectedInMaintenance: false,
  },
  function* ({ isEnsemble, hasQuorum, quorum, unseenVoters, moreVoters, votersAssumed, members, membership }) {
    if (!isEnsemble || hasQuorum || !members.some(({ answer }) => answer !== null)) return
    const { serving, voters, needed } = quorum
    const needs = neededText(quorum) + (votersAssumed ? ASSUMED : '')
    // Voters that cannot be queried may be serving.
    const maxServing = serving + unseenVoters
    const unreached = unreachedVoters({ members, membership })
    if (maxServing >= needed) {
      const isLooking = serving === 0 && members.some((member) => stateOf(member) === 'looking')
      if (maxServing === voters || (maxServing > needed && !isLooking)) return
      const verdict = isLooking
        ? 'no member is known to serve, so the quorum is probably lost'
        : 'the quorum may be lost'
      return yield {
        severity: 'error',
        message: `${verdict}: ${serving} of ${voters} voters are seen serving, the state of ${unseenVoters} is unknown, ${needs}`,
        evidence: { ...quorum, unseenVoters },
        remedy: noQuorumHint({ members, membership }),
        expectedInMaintenance: !isLooking,
      }
    }
    if (unreached.length > 0) {
      return yield {
        severity: 'error',
        message: `quorum is lost, unless ${namesOf(unreached)} cannot be reached only from here: ${serving} of ${voters} voters are seen serving, ${needs}`,
        evidence: { ...quorum, unreached: idsOf(unreached) },
        remedy: noQuorumHint({ members, membership }),
      }
    }
    // Without a leader, no member reports the membership.
    const message = moreVoters
      ? 'the one named server is not serving, and the other members are unknown: they may or may not have a quorum'
      : `quorum is lost: ${serving} of ${voters} voters are serving, ${needs}`
    const hint = noQuorumHint({ members, membership })
    const remedy = moreVoters
      ? `List all members in --connect: a leader with leaderServes=no also responds this way. ${hint}`
      : hint
    yield { severity: 'error', message, evidence: { ...quorum }, remedy }
  },
)
