import {
  CUT_OFF,
  cutOffHint,
  isCutOff,
  isSingleServerUnresponsive,
  platformRemedy,
  RECOVER_HINT,
  SINGLE_SERVER_UNRESPONSIVE,
} from '../../../ensemble/outage.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { rule } from '../rule.ts'

export const noAnswer = rule(
  {
    code: 'health.no-answer',
    summary: 'No member responds.',
    cause: 'All servers are down or unreachable because of DNS, a firewall, TLS settings or wrong ports.',
    evidence: 'The error from each interface of each member.',
    remedy: ASK_DIAGNOSE,
    source: 'no response from the AdminServer, srvr, mntr or a client session',
    expectedInMaintenance: false,
    perMember: true,
  },
  function* ({ members, membership, expected, isEnsemble }) {
    if (members.some(({ answer, unreachable }) => answer !== null || unreachable === 'tls')) return
    if (expected.singleMember && members.every(({ unreachable }) => unreachable !== undefined)) return
    const first =
      (members.find(({ unreachable }) => unreachable === undefined) ?? members[0])?.failures.at(-1)?.message ??
      'no query was sent'
    const cutOff = !expected.singleMember && isCutOff({ members, membership })
    if (!expected.singleMember && !cutOff && isSingleServerUnresponsive({ members, membership })) {
      return yield {
        severity: 'error',
        message: `${SINGLE_SERVER_UNRESPONSIVE}; ${first}`,
        evidence: { asked: 1 },
        remedy: 'Check that server and the end of its log. List all members in --connect to check the others.',
      }
    }
    const remedy = isEnsemble && !expected.singleMember ? `${RECOVER_HINT} ${ASK_DIAGNOSE}` : ASK_DIAGNOSE
    const subject = expected.singleMember ? 'the server does not respond' : cutOff ? CUT_OFF : 'no member responds'
    yield {
      severity: 'error',
      message: `${subject}; ${first}`,
      member: expected.singleMember ? members[0] : undefined,
      evidence: { asked: members.length },
      remedy: cutOff ? cutOffHint({ members }) : (platformRemedy(members) ?? remedy),
      // The other members may still be serving.
      expectedInMaintenance: expected.singleMember,
    }
  },
)
