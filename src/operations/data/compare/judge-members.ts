/* Determines from logs and epoch files which member would win an election, and what was never committed. */

import { electionOrder } from '../../../datadir/startup/epoch/vote.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { ascending, hex64, maxOf, minOf } from '../../../support/bigint.ts'
import { type Finding, hasError, makeFinding } from '../../../support/finding.ts'
import type { ComparedDirectory, ComparedMember, MemberPair } from '../compare.ts'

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
  const majority = Math.floor(voters.length / 2) + 1
  const majorityOf = (reached: readonly bigint[]): bigint => reached.toSorted(ascending).at(-majority) ?? 0n
  const rows = members.map((member): ComparedDirectory => {
    const { directory, myid, role, row, reach, location } = member
    const own = pairs.filter(({ a, b }) => a === member || b === member)
    const others = voters.filter((other) => other !== member)
    const pairWith = (other: ComparedMember) => own.find(({ a, b }) => a === other || b === other)
    const ownVote = voters.includes(member) ? [reach.lastZxid] : []
    const agreed = others.map(pairWith).flatMap((pair) => (pair === undefined ? [] : [agreement(pair)]))
    const agreedTo = majorityOf([...ownVote, ...agreed])
    const sharedTo = majorityOf([...ownVote, ...others.map((other) => maxSharedZxid(member, other, pairWith(other)))])
    const lacks = own.some(({ logs }) =>
      logs.only.some(({ kind, where }) => kind === 'hole' && where !== location.logs),
    )
    const damaged = hasError(reach.findings) || member.start !== 'serves'
    const side = own[0]?.logs.sides.find(({ where }) => where === location.logs)
    return {
      ...row,
      directory,
      myid,
      role,
      snapshot: reach.snapshot?.file ?? null,
      firstLoggedZxid: side?.firstZxid ?? null,
      loggedRecords: side?.records ?? 0,
      sound: !lacks && !damaged,
      agreedTo: agreedTo === 0n ? null : agreedTo,
      tail: uncommittedTail(reach.lastZxid, sharedTo),
    }
  })
  const wouldWin = electionWinner(
    rows.filter((_, i) => voters.includes(members[i]!) && members[i]!.start !== 'refuses'),
  )
  return {
    wouldWin,
    directories: rows,
    findings: [
      ...duplicateIdFindings(rows),
      ...tailFindings(rows, majority, voters.length),
      ...discardedFindings(members, voters, pairs),
    ],
  }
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
  return logs.common === null ? 0n : [logs.common.toZxid, ...divergencePoints(logs)].reduce(minOf)
}

/** The last common zxid before each divergence. */
function divergencePoints({ firstDifference, only, compared }: MemberPair['logs']): readonly bigint[] {
  const parts = only.flatMap(({ kind, dead, after }) => (kind === 'branch' && !dead && after !== null ? [after] : []))
  return compared.different > 0 && firstDifference !== null ? [...parts, firstDifference.zxid - 1n] : parts
}

/**
 * The zxid up to which `other` may have had the transactions of `member`. A transaction is ruled out only by logs of
 * the same history that begin before it, because an empty or purged directory may have contained it earlier.
 */
function maxSharedZxid(member: ComparedMember, other: ComparedMember, pair: MemberPair | undefined): bigint {
  if (pair === undefined || pair.logs.common === null || pair.logs.compared.different > 0) return member.reach.lastZxid
  const last = minOf(member.reach.lastZxid, other.reach.lastZxid)
  const bySnapshot = [member, other].some(({ reach }) => reach.snapshot?.nameZxid === reach.lastZxid)
  return bySnapshot && divergencePoints(pair.logs).length === 0 ? last : agreement(pair)
}

/** Returns undefined if the top two candidates are tied. */
function electionWinner(rows: readonly ComparedDirectory[]): ComparedDirectory | undefined {
  const sorted = [...rows].sort((a, b) => electionOrder(b, a))
  if (sorted.length > 1 && electionOrder(sorted[0]!, sorted[1]!) === 0) return undefined
  return sorted[0]
}

function tailFindings(rows: readonly ComparedDirectory[], majority: number, voters: number): Finding[] {
  const all = voters === rows.length ? 'directories' : 'voter directories'
  return rows.flatMap(({ directory, role, tail }) => {
    if (tail === null) return []
    const meaning =
      role === 'observer'
        ? 'committed anyway, because observers receive only committed transactions: the voters have lost them, or other voters have them'
        : 'never committed, if these are all of the members, all were stopped, and none is damaged or was restored from a copy'
    const message = `${hex64(tail.fromZxid)} to ${hex64(tail.toZxid)} are in fewer than ${majority} of the ${voters} ${all}: ${meaning}`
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
  const majority = Math.floor(voters.length / 2) + 1
  return members.flatMap(({ location, directory }): readonly Finding[] => {
    const found = pairs.flatMap(({ a, b, logs }) => {
      const run = logs.only.find(({ dead, where }) => dead && where === location.logs)
      const passedBy = a.location === location ? b : a
      return run === undefined ? [] : [{ run, passedBy }]
    })
    const lacking = voters.filter((voter) => found.some(({ passedBy }) => passedBy === voter))
    if (found.length === 0 || voters.length - lacking.length < majority) return []
    const { fromZxid, toZxid, records } = found[0]!.run
    const message = `this member discarded ${hex64(fromZxid)} to ${hex64(toZxid)} in a snapshot sync, and only ${lacking.length} of ${voters.length} voters are known never to have had them: committed transactions may have been lost`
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
