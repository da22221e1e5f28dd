/* Warns when a change exceeds a quota. A server does not count the writes within a multi, so it may not refuse them. */

import { znodeFinding } from '../../../change/znodes/findings.ts'
import type { Finding } from '../../../support/finding.ts'
import type { PlanContext } from './plan-context.ts'
import { type Growth, sumGrowthByQuota, type Usage } from './quota-growth.ts'
import { overlappingQuotas, type Quota } from './read-quotas.ts'

const NO_LIMIT = -1
const LIMITS = [
  { key: 'countHardLimit', unit: 'count', isHard: true },
  { key: 'byteHardLimit', unit: 'bytes', isHard: true },
  { key: 'count', unit: 'count', isHard: false },
  { key: 'bytes', unit: 'bytes', isHard: false },
] as const

/** Takes only one request if the ensemble has no quotas. */
export async function quotaFindings({ connection, data, edits }: PlanContext): Promise<Finding[]> {
  if (edits.phases.create.count + edits.phases.set.count + edits.counters.pairs === 0) return []
  const quotas = await connection.read((session) => overlappingQuotas(session, connection.real(data.path), ''))
  if (quotas.length === 0) return []
  const growthByQuota = sumGrowthByQuota(connection, edits, quotas)
  return quotas.flatMap((quota) => exceededFindings(quota, growthByQuota.get(quota.path)!))
}

/** Reports one exceeded limit, and prefers a hard one. */
function exceededFindings({ path, limits, usage }: Quota, growth: Growth): Finding[] {
  const usageAfter = (unit: keyof Usage): number => Number(usage[unit] ?? 0) + growth[unit]
  const exceededLimit = LIMITS.find(({ key, unit }) => {
    const limit = Number(limits[key] ?? NO_LIMIT)
    const isSet = limit >= 0
    if (!isSet) return false
    // Advancing a sequence counter creates one temporary child, so reaching the hard count limit is already too much.
    if (key === 'countHardLimit' && growth.advances) return usageAfter(unit) >= limit
    return growth[unit] > 0 && usageAfter(unit) > limit
  })
  if (exceededLimit === undefined) return []

  const { key, unit, isHard } = exceededLimit
  const effect = isHard
    ? 'with enforceQuota, the change may stop partway, and applications cannot add to the subtree'
    : 'the servers will log warnings'
  const message = `${path} will have ${usageAfter(unit)} ${unit === 'count' ? 'znodes' : 'bytes'}, and its ${isHard ? 'hard' : 'soft'} quota is ${limits[key]}: ${effect}`
  const evidence = { quota: key, limit: Number(limits[key]), usage: usageAfter(unit) }
  return [znodeFinding('znode.quota', 'warning', message, { path, evidence })]
}
