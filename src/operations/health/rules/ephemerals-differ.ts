import { spreadOf } from '../data.ts'
import { isSustained, lowerSeverity, rounded, rule, severityOf } from '../rule.ts'

export const ephemeralsDiffer = rule(
  {
    code: 'health.ephemerals-differ',
    summary: 'Members hold different numbers of ephemeral znodes.',
    cause: 'A member is lagging or has stale ephemeral znodes.',
    evidence: 'The lowest and the highest count.',
    remedy: 'If the difference persists, compare the members: zkops ensemble divergence --trees',
    source: 'ephemerals_count of the serving members',
    limits: { warn: 5, critical: null, unit: '%' },
  },
  function* (view, limits) {
    const spread = spreadOf(view, 'ephemerals_count')
    const reached = spread === null ? null : severityOf(spread.percent, limits)
    if (spread === null || reached === null) return
    const severity = isSustained(view, 'health.ephemerals-differ') ? reached : lowerSeverity(reached)
    const message = `members hold between ${spread.least} and ${spread.most} ephemerals (${rounded(spread.percent)}%)`
    yield { severity, message, evidence: { ...spread } }
  },
)
