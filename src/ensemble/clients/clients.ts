/* Groups connections by client address. */
import type { Connection } from '../../net/observe/connections.ts'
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
  const previousSamples = new Map(before.map((sample) => [sample.member, sample]))
  const ratedConnections = now.flatMap((sample) => withRates(sample, previousSamples.get(sample.member)))
  return [...Map.groupBy(ratedConnections, ({ address }) => address)]
    .map(([address, connections]) => summarize(address, connections))
    .sort((a, b) => b.connections - a.connections || (a.address < b.address ? -1 : 1))
}

interface RatedConnection extends Pick<Connection, 'address' | 'queued'> {
  readonly member: string
  /** Requests per second. Null if the connection is new, or its counter was reset. */
  readonly rate: number | null
}

const keyOf = ({ address, port }: Pick<Connection, 'address' | 'port'>): string => `${address} ${port}`

function withRates(sample: MemberConnections, previous: MemberConnections | undefined): readonly RatedConnection[] {
  const previousCounts = new Map(previous?.connections.map((connection) => [keyOf(connection), connection.received]))
  const seconds = previous === undefined ? 0 : (sample.atMs - previous.atMs) / 1000
  return sample.connections.map((connection) => {
    const { address, queued, received } = connection
    const previousCount = previousCounts.get(keyOf(connection))
    const isComparable = previousCount !== undefined && received >= previousCount && seconds > 0
    return { address, member: sample.member, queued, rate: isComparable ? (received - previousCount) / seconds : null }
  })
}

function summarize(address: string, connections: readonly RatedConnection[]): TopClient {
  const rates = connections.map(({ rate }) => rate).filter((rate) => rate !== null)
  return {
    address,
    connections: connections.length,
    members: [...new Set(connections.map(({ member }) => member))].sort(),
    queued: connections.reduce((sum, { queued }) => sum + queued, 0),
    requestsPerS: rates.length === 0 ? null : rates.reduce((sum, rate) => sum + rate, 0),
  }
}
