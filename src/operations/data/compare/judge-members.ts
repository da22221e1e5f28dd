/* Determines from logs and epoch files which member would win an election, and what was never committed. */

import { electionOrder } from '../../../datadir/startup/epoch/vote.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { ascending, hex64, maxOf, minOf } from '../../../support/bigint.ts'
import { type Finding, hasError, makeFinding } from '../../../support/finding.ts'
import type { ComparedDirectory, ComparedMember, MemberPair } from '../compare.ts'

const BEFORE_FIRST_ZXID = 0n
/** The last zxid of epoch 0. */
const LAST_STANDALONE_ZXID = 0xffff_ffffn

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

const majoritySize = (voters: readonly ComparedMember[]): number => Math.floor(voters.length / 2) + 1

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

/** A majority is known to have the member's transactions up to `agreedTo`, and may have had them up to `sharedTo`. */
function majorityReach(
  member: ComparedMember,
  voters: readonly ComparedMember[],
  memberPairs: readonly MemberPair[],
): { readonly agreedTo: bigint; readonly sharedTo: bigint } {
  const agreedZxids: bigint[] = []
  const sharedZxids: bigint[] = []
  for (const voter of voters) {
    if (voter === member) {
      agreedZxids.push(member.reach.lastZxid)
      sharedZxids.push(member.reach.lastZxid)
      continue
    }
    const pair = memberPairs.find(({ a, b }) => a === voter || b === voter)
    if (pair !== undefined) agreedZxids.push(agreement(pair))
    sharedZxids.push(maxSharedZxid(member, voter, pair))
  }

  // The Nth highest zxid is the highest that N voters have reached.
  const reachedByMajority = (zxids: readonly bigint[]): bigint =>
    zxids.toSorted(ascending).at(-majoritySize(voters)) ?? BEFORE_FIRST_ZXID
  return { agreedTo: reachedByMajority(agreedZxids), sharedTo: reachedByMajority(sharedZxids) }
}

/** A majority may have had the member's transactions up to `sharedTo`. */
function uncommittedTail(lastZxid: bigint, sharedTo: bigint): ComparedDirectory['tail'] {
  // A standalone server commits everything that it logs, in epoch 0.
  const committedTo = epochOf(sharedTo) === 0n ? maxOf(sharedTo, minOf(lastZxid, LAST_STANDALONE_ZXID)) : sharedTo
  // Counter 0 is not a transaction. A snapshot has that zxid if it was sent before the epoch's first transaction.
  if (lastZxid <= committedTo || counterOf(lastZxid) === 0n) return null
  return { fromZxid: committedTo + 1n, toZxid: lastZxid }
}

function duplicateIdFindings(rows: readonly ComparedDirectory[]): readonly Finding[] {
  return rows.flatMap(({ myid, directory }, i): readonly Finding[] => {
    const first = rows.slice(0, i).find((other) => myid !== null && other.myid === myid)
    if (first === undefined) return []
    const message = `myid is ${myid}, the same as in ${first.directory}: one directory is a copy of the other, but each is counted as a member`
    return [{ code: 'compare.same-id', severity: 'warning', message, file: directory }]
  })
}

/** The zxid up to which both members have the same transactions. */
function agreement({ logs }: MemberPair): bigint {
  return logs.common === null ? BEFORE_FIRST_ZXID : [logs.common.toZxid, ...divergencePoints(logs)].reduce(minOf)
}

/** The last common zxid before each divergence. A dead branch does not count: its member has discarded it. */
function divergencePoints({ firstDifference, only, compared }: MemberPair['logs']): readonly bigint[] {
  const branchPoints = only.flatMap(({ kind, dead, after }) =>
    kind === 'branch' && !dead && after !== null ? [after] : [],
  )
  return compared.different > 0 && firstDifference !== null
    ? [...branchPoints, firstDifference.zxid - 1n]
    : branchPoints
}

/**
 * The zxid up to which `other` may have had the transactions of `member`. A transaction is ruled out only by logs of
 * the same history that begin before it, because an empty or purged directory may have contained it earlier.
 */
function maxSharedZxid(member: ComparedMember, other: ComparedMember, pair: MemberPair | undefined): bigint {
  if (pair === undefined || pair.logs.common === null || pair.logs.compared.different > 0) return member.reach.lastZxid
  const last = minOf(member.reach.lastZxid, other.reach.lastZxid)
  // A snapshot can be ahead of the member's logs, which then understate what the two have in common.
  const endsInSnapshot = [member, other].some(({ reach }) => reach.snapshot?.nameZxid === reach.lastZxid)
  return endsInSnapshot && divergencePoints(pair.logs).length === 0 ? last : agreement(pair)
}

/** Returns undefined if the top two candidates are tied. */
function electionWinner(rows: readonly ComparedDirectory[]): ComparedDirectory | undefined {
  const sorted = [...rows].sort((a, b) => electionOrder(b, a))
  if (sorted.length > 1 && electionOrder(sorted[0]!, sorted[1]!) === 0) return undefined
  return sorted[0]
}

function tailFindings(rows: readonly ComparedDirectory[], majority: number, voters: number): Finding[] {
  const noun = voters === rows.length ? 'directories' : 'voter directories'
  return rows.flatMap(({ directory, role, tail }) => {
    if (tail === null) return []
    const meaning =
      role === 'observer'
        ? 'committed anyway, because observers receive only committed transactions: the voters have lost them, or other voters have them'
        : 'never committed, if these are all of the members, all were stopped, and none is damaged or was restored from a copy'
    const message = `${hex64(tail.fromZxid)} to ${hex64(tail.toZxid)} are in fewer than ${majority} of the ${voters} ${noun}: ${meaning}`
    const evidence = { ...tail }
    return [makeFinding('compare.tail', 'warning', message, { file: directory, zxid: tail.fromZxid, evidence })]
  })
}

/**
 * Reports transactions discarded in a snapshot sync, unless enough voters skipped them to rule out a commit. A voter
 * that has since been wiped has no logs from that time, so it may have had those transactions.
 */
function discardedFindings(
  members: readonly ComparedMember[],
  voters: readonly ComparedMember[],
  pairs: readonly MemberPair[],
): Finding[] {
  const majority = majoritySize(voters)
  return members.flatMap(({ location, directory }): readonly Finding[] => {
    const deadRuns = pairs.flatMap(({ a, b, logs }) => {
      const run = logs.only.find(({ dead, where }) => dead && where === location.logs)
      const skippedBy = a.location === location ? b : a
      return run === undefined ? [] : [{ run, skippedBy }]
    })
    const votersWithoutRun = voters.filter((voter) => deadRuns.some(({ skippedBy }) => skippedBy === voter))
    const possibleHolders = voters.length - votersWithoutRun.length
    if (deadRuns.length === 0 || possibleHolders < majority) return []
    const { fromZxid, toZxid, records } = deadRuns[0]!.run
    const message = `this member discarded ${hex64(fromZxid)} to ${hex64(toZxid)} in a snapshot sync, and only ${votersWithoutRun.length} of ${voters.length} voters are known never to have had them: committed transactions may have been lost`
    const remedy =
      'Check whether one member was wiped while another was lagging. Run zkops log dump on the old log to see the lost writes.'
    const evidence = { fromZxid, toZxid, records }
    return [makeFinding('compare.given-up', 'warning', message, { file: directory, zxid: fromZxid, evidence, remedy })]
  })
}

/** `differs`: the winner's tree is proven to differ from that of the chosen directory. */
export function wrongWinner(winner: ComparedDirectory, chosen: ComparedDirectory, differs: boolean): Finding[] {
  const chosenDirectory = chosen.directory
  const hasAll = electionOrder(winner, chosen) === 0 || (winner.tail === null && winner.lastZxid >= chosen.lastZxid)
  const isEquivalent = winner.sound && hasAll && !differs
  if (winner === chosen || isEquivalent) return []

  const message = `this member would win an election although ${chosenDirectory} has the data to continue with, and the others would follow it`
  const nextStep = differs ? 'resync it with "zkops data repair --remedy data.resync"' : 'run "zkops data doctor" on it'
  const remedy =
    chosen.role === 'observer'
      ? `Keep this member stopped. ${chosenDirectory} is an observer and cannot lead: to continue with its data, see "zkops help recover".`
      : `Keep this member stopped until ${chosenDirectory} is the leader, then ${nextStep}.`
  const evidence = { sound: winner.sound, currentEpoch: winner.currentEpoch, lastZxid: winner.lastZxid }
  return [makeFinding('compare.wrong-winner', 'error', message, { file: winner.directory, evidence, remedy })]
}
