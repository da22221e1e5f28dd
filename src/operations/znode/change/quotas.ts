/* Warns when a change exceeds a quota. A server does not count the writes within a multi, so it may not refuse them. */
import type { Connection } from '../../../change/znodes/connection.ts'
import { dataBytes, type EditList } from '../../../change/znodes/edits.ts'
import { znodeFinding } from '../../../change/znodes/findings.ts'
import { readQuota } from '../../../formats/payload/quota.ts'
import type { Session } from '../../../net/client/types.ts'
import { ignoreCodes } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { isWithin } from '../../../support/znode-path.ts'
import type { PlanContext } from './plan-context.ts'

const QUOTA_ROOT = '/zookeeper/quota'
const NO_LIMIT = -1
const LIMITS = [
  { key: 'countHardLimit', unit: 'count', isHard: true },
  { key: 'byteHardLimit', unit: 'bytes', isHard: true },
  { key: 'count', unit: 'count', isHard: false },
  { key: 'bytes', unit: 'bytes', isHard: false },
] as const

type Values = Readonly<Record<string, unknown>>
type Usage = Record<'count' | 'bytes', number>

interface Quota {
  /** The path on the servers. */
  readonly path: string
  readonly limits: Values
  readonly usage: Values
}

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
    // Advancing a sequence counter creates one temporary child, so reaching the hard count limit is already too much.
    // Any other limit is reported only if the change increases the usage.
    const needsChild = key === 'countHardLimit' && growth.advances
    const isExceeded = needsChild ? usageAfter(unit) >= limit : growth[unit] > 0 && usageAfter(unit) > limit
    return limit >= 0 && isExceeded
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

/**
 * Finds the quotas at or below `path` that overlap `changedPath`. The empty path is the root. Quotas cannot be nested,
 * so the search ends at the first one on each branch.
 */
async function overlappingQuotas(session: Session, changedPath: string, path: string): Promise<Quota[]> {
  const directory = `${QUOTA_ROOT}${path}`
  const listing = await session.children(directory).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  const names = listing?.names ?? []
  if (path !== '' && names.includes('zookeeper_limits')) {
    const readValues = async (name: string): Promise<Values> => {
      const bytes = await session.get(`${directory}/${name}`).catch(ignoreCodes('server.no-node', 'server.no-auth'))
      // The bytes are undefined if the znode is missing or unreadable, and null if it has no data.
      const decoded = bytes == null ? null : readQuota(`${directory}/${name}`, bytes)
      if (decoded?.kind !== 'quota') return {}
      return 'limits' in decoded ? decoded.limits : decoded.usage
    }
    return [{ path, limits: await readValues('zookeeper_limits'), usage: await readValues('zookeeper_stats') }]
  }
  const overlapping = names
    .map((name) => `${path}/${name}`)
    .filter((child) => isWithin(changedPath, child) || isWithin(child, changedPath))
  return (await Promise.all(overlapping.map((child) => overlappingQuotas(session, changedPath, child)))).flat()
}

/** The net change of a quota's usage. `advances` is set if a sequence counter in its subtree is advanced. */
type Growth = Usage & { advances: boolean }

const ADDED_ZNODES = { create: 1, set: 0, delete: -1 } as const

function sumGrowthByQuota({ real }: Connection, edits: EditList, quotas: readonly Quota[]): Map<string, Growth> {
  const growthByQuota = new Map(
    quotas.map(({ path }): [string, Growth] => [path, { count: 0, bytes: 0, advances: false }]),
  )
  const enclosingGrowth = (path: string): Growth | undefined => {
    for (let ancestor = real(path); ancestor !== ''; ancestor = ancestor.slice(0, ancestor.lastIndexOf('/'))) {
      if (growthByQuota.has(ancestor)) return growthByQuota.get(ancestor)
    }
    return undefined
  }
  const addPhase = (phase: keyof typeof ADDED_ZNODES): void => {
    for (const edit of edits.read(phase)) {
      const quotaGrowth = enclosingGrowth(edit.path)
      if (quotaGrowth === undefined) continue
      quotaGrowth.count += ADDED_ZNODES[phase]
      if (phase !== 'delete') quotaGrowth.bytes += dataBytes(edit)
      // `seen` describes the existing value, which the edit replaces or deletes.
      if ('seen' in edit) quotaGrowth.bytes -= edit.seen.bytes
    }
  }

  for (const phase of ['create', 'set', 'delete'] as const) addPhase(phase)
  for (const { path } of edits.counters.read()) {
    const quotaGrowth = enclosingGrowth(path)
    if (quotaGrowth !== undefined) quotaGrowth.advances = true
  }
  return growthByQuota
}
