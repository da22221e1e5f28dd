import { spreadOf } from '../data.ts'
import { type Issue, isSustained, metric, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

export const znodesDiffer = rule(
  {
    code: 'health.znodes-differ',
    summary: 'Members hold different znodes, or different numbers of them.',
    cause: 'A member is lagging, or the data has diverged.',
    evidence: 'The lowest and the highest count.',
    remedy:
      'If the difference persists, keep the data of every member and compare them: zkops ensemble divergence --trees',
    source: 'znode_count of the serving members and, if it differs at one zxid, their digests and znodes',
    limits: { warn: 1, critical: 10, unit: '%' },
  },
  function* (view, limits) {
    if (view.data?.verdict === 'same') return
    const confirmedDifference = confirmedDivergence(view)
    if (confirmedDifference !== undefined)
      return yield { severity: 'error', ...confirmedDifference, expectedInMaintenance: false }
    const spread = spreadOf(view, 'znode_count')
    const reached = spread === null ? null : severityOf(spread.percent, limits)
    if (spread === null || reached === null) return
    const sustained = isSustained(view, 'health.znodes-differ')
    const severity = reached === 'error' && !sustained ? 'warning' : reached
    const message = `members hold between ${spread.least} and ${spread.most} znodes (${rounded(spread.percent)}%)`
    yield { severity, message, evidence: { ...spread }, expectedInMaintenance: !sustained }
  },
)

/** Finds differing counts, or a divergence that health.digest-mismatches misses because no member counts mismatches. */
function confirmedDivergence({ data, members }: HealthView): Omit<Issue, 'severity'> | undefined {
  const differences = data?.findings.filter(({ severity }) => severity === 'error') ?? []
  const [first] = differences
  const divergent = differences.flatMap(({ member }) => member ?? [])
  const byCounts = differences.find(({ code }) => code === 'divergence.counts')
  if (byCounts === undefined) {
    if (first === undefined || members.some((member) => metric(member, 'digest_mismatches_count'))) return undefined
    return { message: first.message, evidence: { divergent, zxid: first.zxid, ...first.evidence } }
  }
  const values = (byCounts.evidence!.counts as readonly { readonly znodes: number }[]).map(({ znodes }) => znodes)
  const [min, max] = [Math.min(...values), Math.max(...values)]
  const evidence = { divergent, least: min, most: max, percent: ((max - min) * 100) / max, ...byCounts.evidence }
  return { message: byCounts.message, evidence }
}
