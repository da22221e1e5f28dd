/* The one-line summary of an ensemble, which status, top and the health checks share. */

import type { MemberHealth, VoterSummary } from '../../ensemble/member-status.ts'
import { CUT_OFF, SINGLE_SERVER_UNRESPONSIVE } from '../../ensemble/outage.ts'
import { neededText } from '../../ensemble/overview.ts'
import type { QuorumView } from '../../ensemble/votes.ts'
import type { Finding } from '../../support/finding.ts'
import { hostText } from '../../support/host-port.ts'
import { spanText } from '../common/amounts.ts'

interface EnsembleSummary extends VoterSummary {
  /** Null if only a single server was checked. */
  readonly quorum: QuorumView | null
  readonly hasQuorum: boolean | null
  readonly members: readonly MemberHealth[]
  readonly findings?: readonly Finding[]
}

export const TLS_MISMATCH = 'cannot query any member with these TLS settings'

/** The one-line summary, such as `3 of 3 voters synced; can lose 1; leader 2 for 3 d`. */
export function ensembleSentence(summary: EnsembleSummary): string {
  const product = summary.members.find((member) => member.product !== undefined)?.product
  return product === undefined ? stateSentence(summary) : `${product}, ${stateSentence(summary)}`
}

function stateSentence(summary: EnsembleSummary): string {
  const { quorum, moreVoters: hasUnknownVoters, standalone, leader, leaderUptimeMs, members } = summary
  // `via` is the interface through which a member answered, or null if the member did not answer.
  if (members.every(({ via }) => via === null)) return noResponseSentence(summary)
  if (standalone) return 'one server, standalone'
  if (quorum === null) return members.map(singleServerText).join('; ')
  if (summary.findings?.some(({ code }) => code === 'health.two-leaders')) return 'more than one leader'

  const { serving, voters } = quorum
  const uptimeNote = leaderUptimeMs === null ? '' : ` for ${spanText(leaderUptimeMs)}`
  const leaderText = members.some(({ state }) => state === 'leading')
    ? `leader ${leader ?? '?'}${uptimeNote}`
    : 'no leader seen'
  if (hasUnknownVoters) return `${serving} of ${voters} known voters synced, membership unknown; ${leaderText}`
  return quorumSentence(summary, quorum, leaderText)
}

/** Describes a check in which no member answered. `unreachable` is set if the member may still be running. */
function noResponseSentence({ quorum, members }: EnsembleSummary): string {
  if (members.some(({ unreachable }) => unreachable === 'tls')) return TLS_MISMATCH
  if (members.some(({ unreachable }) => unreachable === 'cut-off')) return CUT_OFF
  if (quorum !== null) {
    // If the only known member has no known role, nothing is known about the rest of the ensemble.
    return members.length === 1 && members[0]!.role === null ? SINGLE_SERVER_UNRESPONSIVE : 'no member responds'
  }
  if (members[0]?.unreachable === undefined) return 'the server does not respond'
  return 'the server is not reachable from here'
}

function quorumSentence(summary: EnsembleSummary, quorum: QuorumView, leaderText: string): string {
  const { unseenVoters, hasQuorum, majorityAssumed } = summary
  const { serving, voters, needed, canLose } = quorum
  const unseenNote = unseenVoters === 0 ? '' : `, ${unseenVoters} not seen`
  const syncedText = `${serving} of ${voters} voters synced${unseenNote}`

  // `hasQuorum` is null if it is unknown. Unless the quorum is confirmed, it counts as lost if every voter was seen, or
  // if even the unseen voters could not complete it.
  const isLost = !hasQuorum && (unseenVoters === 0 || serving + unseenVoters < needed)
  if (isLost) {
    const loss = mayHaveQuorum(summary) ? 'no quorum seen from here' : 'quorum is lost'
    return `${syncedText}; ${loss}: ${neededText(quorum)}; ${leaderText}`
  }

  // Unseen voters may be serving too, so "can lose 0" is stated only if every voter was seen.
  const isMarginKnown = unseenVoters === 0 || canLose > 0
  if (!isMarginKnown) return `${syncedText}; ${leaderText}`
  const assumption = majorityAssumed ? '; equal votes assumed' : ''
  return `${syncedText}; can lose ${canLose}; ${leaderText}${assumption}`
}

/** Whether the no-quorum finding says that voters that cannot be reached from here could form a quorum. */
const mayHaveQuorum = ({ findings = [] }: EnsembleSummary): boolean =>
  findings.some(({ code, evidence }) => code === 'health.no-quorum' && evidence?.unreached !== undefined)

const singleServerText = ({ id, host, clientPort, state }: MemberHealth): string =>
  `${id === null ? hostText(host, clientPort) : `server ${id}`} is ${state}`
