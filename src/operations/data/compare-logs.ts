/* Compares the transaction logs of each pair of members, and summarizes the pairs for data compare. */

import { listLogs } from '../../datadir/data-files.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { noProgress } from '../../support/progress.ts'
import type { DataVerdict } from '../../tree/verdict/verdict.ts'
import { type CompareLogsResult, compareLogs } from '../log/diff/compare.ts'
import type { CompareDataResult, ComparedMember, ComparedPair, MemberPair } from './compare.ts'
import type { MemberEpochs } from './epoch/inspect.ts'
import { withoutDeadBranches } from './snapshot-sync.ts'

/** One member's transaction can conflict with every other member, so these findings are reported once per zxid. */
const CONFLICT_CODES: ReadonlySet<string> = new Set(['diff.different-txn', 'diff.digest-differs'])

const CONFLICT_REMEDY =
  'Do not wipe any member unless this result names a directory to continue with. First save the znodes that compare.exclusive lists.'

/** Compares every pair of members that have logs, and appends the differences to `findings`. */
export async function comparePairs(
  members: readonly ComparedMember[],
  treeVerdict: DataVerdict,
  options: ReadOptions,
  findings: Finding[],
): Promise<MemberPair[]> {
  const pairs: MemberPair[] = []
  const membersWithLogs: ComparedMember[] = []
  for (const member of members) {
    if (await holdsLogs(member)) membersWithLogs.push(member)
    else if (members.length > 1) findings.push(noLogsFinding(member, members, treeVerdict))
  }
  for (const [i, a] of membersWithLogs.entries()) {
    for (const b of membersWithLogs.slice(i + 1)) {
      // The data verdict names each member by its index.
      const names = [a, b].map((member) => `${members.indexOf(member)}`)
      const treePair = treeVerdict.pairs.find((candidate) => names.includes(candidate.a) && names.includes(candidate.b))
      const sameAt = treePair?.verdict === 'same' ? treePair.zxid : undefined
      const sideOf = ({ location }: ComparedMember) => ({ where: location.logs, data: location.snapshots, sameAt })
      const logs = await compareLogs([sideOf(a), sideOf(b)], { ...options, progress: noProgress })
      pairs.push({ a, b, logs: withoutDeadBranches(logs) })
      addDiffFindings(findings, logs)
    }
  }
  return pairs
}

/** Gaps and copies are omitted, because log verify reports them once per log. */
function addDiffFindings(findings: Finding[], logs: CompareLogsResult): void {
  const differences = logs.findings.filter(({ code }) => code.startsWith('diff.') && !code.startsWith('diff.form-'))
  for (const finding of differences) {
    if (!CONFLICT_CODES.has(finding.code)) {
      findings.push(finding)
    } else if (!findings.some(({ code, zxid }) => code === finding.code && zxid === finding.zxid)) {
      findings.push({ ...finding, remedy: CONFLICT_REMEDY })
    }
  }
}

export async function holdsLogs({ location }: MemberEpochs): Promise<boolean> {
  const { logs, logNamedDirectories } = await listLogs(location.logs)
  return logs.length + logNamedDirectories.length > 0
}

/** A member that was just synced by a snapshot has no log. If it is as current as the others, this is only a note. */
function noLogsFinding(
  { directory, reach }: ComparedMember,
  members: readonly ComparedMember[],
  treeVerdict: DataVerdict,
): Finding {
  const isCurrent = treeVerdict.verdict === 'same' && members.every((other) => other.reach.lastZxid === reach.lastZxid)
  const message =
    'the directory contains no transaction logs (log.<zxid>), so its history cannot be compared with the others'
  return { code: 'compare.no-logs', severity: isCurrent ? 'info' : 'warning', message, file: directory }
}

const VERDICTS_BY_SEVERITY = ['identical', 'prefix', 'hole', 'diverged'] as const

/**
 * Returns the worst verdict of the pairs, but none better than `bestVerdict`. A directory without logs is in no pair,
 * so the caller accounts for it by passing `prefix`.
 */
export function worstVerdict(
  pairs: readonly MemberPair[],
  bestVerdict: CompareLogsResult['verdict'],
): CompareLogsResult['verdict'] {
  return VERDICTS_BY_SEVERITY.findLast(
    (verdict) => verdict === bestVerdict || pairs.some(({ logs }) => logs.verdict === verdict),
  )!
}

/** The zxid range that all pairs share. Null if any pair shares none, or if the ranges do not overlap. */
export function commonRange(pairs: readonly MemberPair[]): CompareLogsResult['common'] {
  const ranges = pairs.flatMap(({ logs }) => logs.common ?? [])
  if (ranges.length === 0 || ranges.length < pairs.length) return null
  const fromZxid = ranges.map((range) => range.fromZxid).reduce(maxOf)
  const toZxid = ranges.map((range) => range.toZxid).reduce(minOf)
  return toZxid < fromZxid ? null : { fromZxid, toZxid }
}

export function earliestDifference(pairs: readonly MemberPair[]): CompareDataResult['firstDifference'] {
  const differences = pairs.flatMap(({ logs }) => logs.firstDifference ?? [])
  const [earliest] = differences.sort((a, b) => (a.zxid < b.zxid ? -1 : 1))
  return earliest === undefined ? null : { zxid: earliest.zxid, path: earliest.path }
}

/** The runs of transactions that only one member of the pair has, with the directory of each member. */
export function oneSidedRuns({ a, b, logs }: MemberPair): CompareDataResult['only'] {
  return logs.only.map((run) => {
    const holder = run.where === a.location.logs ? a : b
    const otherMember = holder === a ? b : a
    return { ...run, where: holder.directory, lacking: otherMember.directory }
  })
}

export function pairSummary({ a, b, logs }: MemberPair): ComparedPair {
  const { verdict, common, compared, firstDifference } = logs
  return { a: a.directory, b: b.directory, verdict, common, different: compared.different, firstDifference }
}
