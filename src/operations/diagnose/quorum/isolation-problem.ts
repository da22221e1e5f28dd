/* Describes a member that was cut off from its peers, as network.ts detects it. */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { listText } from '../../../support/plural.ts'
import { type Problem, recoveredAt, secondsText } from '../problem.ts'
import type { Isolation } from './network.ts'

export function isolationProblem({
  member,
  wait: { rounds, end },
  peerErrors,
  stalls,
  isWitnessed,
}: Isolation): Problem {
  const start = rounds.at(-1)!
  const isDnsFailure = peerErrors[0]?.kind === 'peer-unresolved'
  const failure = isDnsFailure ? unresolvedText(peerErrors) : unreachableText(peerErrors)
  const span = secondsText((end?.time ?? member.lastTime) - start.time)
  const circumstances = isWitnessed
    ? ', while other members were running'
    : '; its network failed, or the hosts of all peers are down'
  return {
    code: isDnsFailure ? 'diagnose.peer-unresolved' : 'diagnose.isolated',
    severity: end === undefined ? 'error' : 'warning',
    message: `${member.name} ${failure} and was out of the quorum for ${span}${circumstances}`,
    events: [start, ...peerErrors, ...stalls].sort((a, b) => a.order - b.order),
    shown: peerErrors.at(-1) ?? stalls.at(-1) ?? start,
    recovery: end && recoveredAt('serving again', end.time),
  }
}

function unresolvedText(peerErrors: readonly MemberEvent[]): string {
  const names = peerErrors.map(({ subject, peer }) => subject?.replace(/(?:\/.*)?:\d+$/, '') ?? `server ${peer}`)
  return `could not resolve ${listText([...new Set(names)].sort())}`
}

function unreachableText(peerErrors: readonly MemberEvent[]): string {
  const peers = [...new Set(peerErrors.map(({ peer }) => String(peer)))].sort()
  if (peers.length < 2) return 'was isolated: it got no votes from its peers'
  return `was isolated: it could not reach the election ports of servers ${listText(peers)}`
}
