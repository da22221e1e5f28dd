/* Collects the evidence for the comparison in compare.ts. */
import { posix } from 'node:path'
import type { Session } from '../../net/client/session.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'
import type { DataSample, ParentStat } from './compare.ts'

/** A server does not read its zxid and its count atomically, so a sample needs two consecutive responses. */
export function dataSample(
  first: MemberResponse | null | undefined,
  second: MemberResponse | null,
): DataSample | undefined {
  const znodes = second?.metrics.get('znode_count')
  if (second?.zxid == null || znodes === undefined) return undefined
  const isExact = first?.zxid === second.zxid && first.metrics.get('znode_count') === znodes
  return { zxid: hex64(second.zxid), znodes, isExact }
}

const MAX_ZNODES = 200
/** A longer list of children may exceed the size limit of a reply. */
const MAX_CHILDREN = 1000

/** Reads the stats of `paths`, or else of the parents nearest to the root. Missing and protected znodes are skipped. */
export async function readParents(session: Session, paths?: readonly string[]): Promise<Record<string, ParentStat>> {
  const parents: Record<string, ParentStat> = {}
  const visit = async (path: string): Promise<readonly string[]> => {
    const stat = await session.exists(path)
    if (stat === null || (paths === undefined && stat.numChildren === 0)) return []
    const { czxid, pzxid, cversion, numChildren } = stat
    parents[path] = { czxid: hex64(czxid), pzxid: hex64(pzxid), cversion, numChildren }
    if (paths !== undefined || numChildren > MAX_CHILDREN) return []
    // A starting server changes /zookeeper without a transaction.
    return (await session.children(path)).names
      .map((name) => posix.join(path, name))
      .filter((child) => child !== '/zookeeper')
  }

  let level = paths ?? ['/']
  let remaining = MAX_ZNODES
  while (level.length > 0) {
    const children = await Promise.all(
      level.map((path) => visit(path).catch(ignoreCodes('server.no-node', 'server.no-auth'))),
    )
    remaining -= level.length
    level = children.flatMap((names) => names ?? []).slice(0, remaining)
  }
  return parents
}
