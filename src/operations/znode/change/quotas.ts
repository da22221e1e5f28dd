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
  const growth = growthOf(connection, edits, quotas)
  return quotas.flatMap((quota) => exceededFindings(quota, growth.get(quota.path)!))
}

/** Reports one exceeded limit, and prefers a hard one. */
function exceededFindings({ path, limits, usage }: Quota, growth: Growth): Finding[] {
  const usageAfter = (unit: keyof Usage): number => Number(usage[unit] ?? 0) + growth[unit]
  const exceededLimit = LIMITS.find(({ key, unit }) => {
    const limit = Number(limits[key] ?? NO_LIMIT)
    // Advancing a sequence counter needs space for one temporary child.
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

/** The quotas at or below `path` that overlap `changedPath`. Quotas cannot be nested. */
async function overlappingQuotas(session: Session, changedPath: string, path: string): Promise<Quota[]> {
  const directory = `${QUOTA_ROOT}${path}`
  const listing = await session.children(directory).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  const names = listing?.names ?? []
  if (path !== '' && names.includes('zookeeper_limits')) {
    const read = async (name: string): Promise<Values> => {
      const bytes = await session.get(`${directory}/${name}`).catch(ignoreCodes('server.no-node', 'server.no-auth'))
      const decoded = bytes == null ? null : readQuota(`${directory}/${name}`, bytes)
      if (decoded?.kind !== 'quota') return {}
      return 'limits' in decoded ? decoded.limits : decoded.usage
    }
    return [{ path, limits: await read('zookeeper_limits'), usage: await read('zookeeper_stats') }]
  }
  const overlapping = names
    .map((name) => `${path}/${name}`)
    .filter((child) => isWithin(changedPath, child) || isWithin(child, changedPath))
  return (await Promise.all(overlapping.map((child) => overlappingQuotas(session, changedPath, child)))).flat()
}

type Growth = Usage & { advances: boolean }

const ADDED_ZNODES = { create: 1, set: 0, delete: -1 } as const

function growthOf({ real }: Connection, edits: EditList, quotas: readonly Quota[]): Map<string, Growth> {
  const growth = new Map(quotas.map(({ path }): [string, Growth] => [path, { count: 0, bytes: 0, advances: false }]))
  const enclosingGrowth = (path: string): Growth | undefined => {
    for (let ancestor = real(path); ancestor !== ''; ancestor = ancestor.slice(0, ancestor.lastIndexOf('/'))) {
      if (growth.has(ancestor)) return growth.get(ancestor)
    }
    return undefined
  }
  const addPhase = (phase: keyof typeof ADDED_ZNODES): void => {
    for (const edit of edits.read(phase)) {
      const sum = enclosingGrowth(edit.path)
      if (sum === undefined) continue
      sum.count += ADDED_ZNODES[phase]
      if (phase !== 'delete') sum.bytes += dataBytes(edit)
      if ('seen' in edit) sum.bytes -= edit.seen.bytes
    }
  }

  for (const phase of ['create', 'set', 'delete'] as const) addPhase(phase)
  for (const { path } of edits.counters.read()) {
    const sum = enclosingGrowth(path)
    if (sum !== undefined) sum.advances = true
  }
  return growth
}
