/* Summarizes the log comparisons of all pairs of members for the result of data compare. */

import { maxOf, minOf } from '../../../support/bigint.ts'
import type { CompareLogsResult } from '../../log/diff/compare.ts'
import type { CompareDataResult, ComparedPair, MemberPair } from '../compare.ts'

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
