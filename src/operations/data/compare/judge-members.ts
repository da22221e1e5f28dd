/* Determines from logs and epoch files which member would win an election, and what was never committed. */

import { electionOrder } from '../../../datadir/startup/epoch/vote.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import type { ComparedDirectory, ComparedMember, MemberPair } from '../compare.ts'
import { BEFORE_FIRST_ZXID, majorityReach, majoritySize, uncommittedTail } from './majority.ts'
import { discardedFindings, duplicateIdFindings, tailFindings } from './member-findings.ts'

interface MemberAssessment {
  readonly wouldWin: ComparedDirectory | undefined
  readonly directories: readonly ComparedDirectory[]
  readonly findings: readonly Finding[]
}

export function judgeMembers(members: readonly ComparedMember[], pairs: readonly MemberPair[]): MemberAssessment {
  // The observers are compared if there are no voters.
  const participants = members.filter(({ role }) => role !== 'observer')
  const voters = participants.length === 0 ? members : participants
  const rows = members.map((member) => directoryRow(member, voters, pairs))
  const wouldWin = electionWinner(
    rows.filter((_, i) => voters.includes(members[i]!) && members[i]!.start !== 'refuses'),
  )
  return {
    wouldWin,
    directories: rows,
    findings: [
      ...duplicateIdFindings(rows),
      ...tailFindings(rows, majoritySize(voters), voters.length),
      ...discardedFindings(members, voters, pairs),
    ],
  }
}

function directoryRow(
  member: ComparedMember,
  voters: readonly ComparedMember[],
  pairs: readonly MemberPair[],
): ComparedDirectory {
  const { directory, myid, role, row, reach, location } = member
  const memberPairs = pairs.filter(({ a, b }) => a === member || b === member)
  const { agreedTo, sharedTo } = majorityReach(member, voters, memberPairs)
  // `only` lists the runs that one side alone has, and `where` is that side. The gap is in the opposite one.
  const hasGap = memberPairs.some(({ logs }) =>
    logs.only.some(({ kind, where }) => kind === 'hole' && where !== location.logs),
  )
  const isDamaged = hasError(reach.findings) || member.start !== 'serves'
  const logSummary = memberPairs[0]?.logs.sides.find(({ where }) => where === location.logs)
  return {
    ...row,
    directory,
    myid,
    role,
    snapshot: reach.snapshot?.file ?? null,
    firstLoggedZxid: logSummary?.firstZxid ?? null,
    loggedRecords: logSummary?.records ?? 0,
    sound: !hasGap && !isDamaged,
    agreedTo: agreedTo === BEFORE_FIRST_ZXID ? null : agreedTo,
    tail: uncommittedTail(reach.lastZxid, sharedTo),
  }
}

/** Returns undefined if the top two candidates are tied. */
function electionWinner(rows: readonly ComparedDirectory[]): ComparedDirectory | undefined {
  const sorted = [...rows].sort((a, b) => electionOrder(b, a))
  if (sorted.length > 1 && electionOrder(sorted[0]!, sorted[1]!) === 0) return undefined
  return sorted[0]
}
