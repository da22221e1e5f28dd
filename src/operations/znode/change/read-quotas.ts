/*
 * Reads the quotas of a live ensemble. The quota of /a/b is stored below /zookeeper/quota/a/b, with its limits in
 * zookeeper_limits and its usage in zookeeper_stats.
 */

import { readQuota } from '../../../formats/payload/quota.ts'
import type { Session } from '../../../net/client/types.ts'
import { ignoreCodes } from '../../../support/errors.ts'
import { isWithin } from '../../../support/znode-path.ts'

const QUOTA_ROOT = '/zookeeper/quota'

type Values = Readonly<Record<string, unknown>>

export interface Quota {
  /** The path on the servers. */
  readonly path: string
  readonly limits: Values
  readonly usage: Values
}

/**
 * Finds the quotas at or below `path` that overlap `changedPath`. The empty path is the root. Quotas cannot be nested,
 * so the search ends at the first one on each branch.
 */
export async function overlappingQuotas(session: Session, changedPath: string, path: string): Promise<Quota[]> {
  const directory = `${QUOTA_ROOT}${path}`
  const listing = await session.children(directory).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  const names = listing?.names ?? []
  if (path !== '' && names.includes('zookeeper_limits')) {
    const limits = await readValues(session, `${directory}/zookeeper_limits`)
    const usage = await readValues(session, `${directory}/zookeeper_stats`)
    return [{ path, limits, usage }]
  }

  const overlapping = names
    .map((name) => `${path}/${name}`)
    .filter((child) => isWithin(changedPath, child) || isWithin(child, changedPath))
  return (await Promise.all(overlapping.map((child) => overlappingQuotas(session, changedPath, child)))).flat()
}

/** Empty if the znode is missing or unreadable, or has no valid data. */
async function readValues(session: Session, path: string): Promise<Values> {
  const bytes = await session.get(path).catch(ignoreCodes('server.no-node', 'server.no-auth'))
  const decoded = bytes == null ? null : readQuota(path, bytes)
  if (decoded?.kind !== 'quota') return {}
  return 'limits' in decoded ? decoded.limits : decoded.usage
}
