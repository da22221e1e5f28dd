import type { Membership, Role } from './quorum.ts'

/**
 * The intermediate memberships when one server changes at a time: voters join first, then roles change, then servers
 * leave. The last one is `to`.
 */
export function oneByOne(
  { servers: from }: Pick<Membership, 'servers'>,
  { servers: to }: Pick<Membership, 'servers'>,
  { highestLeavesFirst = false } = {},
): ReadonlyMap<number, Role>[] {
  const ids = [...new Set([...from.keys(), ...to.keys()])].sort((a, b) => a - b)
  const joining = ids.filter((id) => !from.has(id))
  const changing = ids.filter((id) => from.has(id) && to.has(id) && from.get(id) !== to.get(id))
  const promoted = changing.filter((id) => to.get(id) === 'participant')
  const demoted = changing.filter((id) => to.get(id) === 'observer')
  const leaving = ids.filter((id) => !to.has(id))
  if (highestLeavesFirst) leaving.reverse()
  const currentServers = new Map(from)
  return [...joining, ...promoted, ...demoted, ...leaving].map((id) => {
    const role = to.get(id)
    if (role === undefined) currentServers.delete(id)
    else currentServers.set(id, role)
    return new Map(currentServers)
  })
}
