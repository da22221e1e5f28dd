/* Groups connections by client address. */
import type { Connection } from '../../net/observe/connections.ts'
import { groupBy } from '../../support/group.ts'
import type { Count } from '../../support/json-types.ts'

/** Members with more connections are not polled for their list, because its cost grows with their number. */
export const MAX_LISTED = 1000

export interface TopClient {
  readonly address: string
  readonly connections: Count
  /** @description The members that the client is connected to, named as in findings. */
  readonly members: readonly string[]
  readonly queued: Count
  /** Counts only the connections that are also in the previous sample. Null if there are none. */
  readonly requestsPerS: number | null
}

export interface MemberConnections {
  readonly member: string
  readonly atMs: number
  readonly connections: readonly Pick<Connection, 'address' | 'port' | 'queued' | 'received'>[]
}

/** Sorted by number of connections, descending. */
export function clientsOf(
  before: readonly MemberConnections[],
  now: readonly MemberConnections[],
): readonly TopClient[] {
  const earlier = new Map(before.map(({ member, ...rest }) => [member, rest]))
  const rated = now.flatMap(({ member, atMs, connections }) => {
    const previous = earlier.get(member)
    const counts = new Map(
      previous?.connections.map((connection) => [`${connection.address} ${connection.port}`, connection.received]),
    )
    const seconds = (atMs - (previous?.atMs ?? atMs)) / 1000
    return connections.map(({ address, port, queued, received }) => {
      const growth = received - (counts.get(`${address} ${port}`) ?? Infinity)
      return { address, member, queued, rate: growth >= 0 && seconds > 0 ? growth / seconds : null }
    })
  })
  return [...groupBy(rated, ({ address }) => address)]
    .map(([address, connections]) => ({
      address,
      connections: connections.length,
      members: [...new Set(connections.map(({ member }) => member))].sort(),
      queued: connections.reduce((sum, { queued }) => sum + queued, 0),
      requestsPerS: connections.reduce<number | null>(
        (sum, { rate }) => (rate === null ? sum : (sum ?? 0) + rate),
        null,
      ),
    }))
    .sort((a, b) => b.connections - a.connections || (a.address < b.address ? -1 : 1))
}
