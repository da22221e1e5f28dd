/* Recent values for the graphs, limited to the number that a wide screen can show. */
import type { TopMember, TopSample } from './sample.ts'

export interface TopHistory {
  readonly requests: readonly number[]
  readonly writes: readonly number[]
  readonly latency: readonly number[]
  /** The request rates of each member in the latest sample. */
  readonly members: ReadonlyMap<string, readonly number[]>
}

const MAX_SAMPLES = 240

export const NO_HISTORY: TopHistory = { requests: [], writes: [], latency: [], members: new Map() }

export function appendSample(history: TopHistory, sample: TopSample): TopHistory {
  return {
    requests: appendValue(history.requests, sample.requestsPerS),
    writes: appendValue(history.writes, sample.writesPerS),
    latency: appendValue(history.latency, sample.latencyMs),
    members: new Map(
      sample.members.map((member) => [
        topKey(member),
        appendValue(history.members.get(topKey(member)), member.requestsPerS),
      ]),
    ),
  }
}

export const topKey = ({ id, host, clientPort }: TopMember): string => (id === null ? `${host}:${clientPort}` : `${id}`)

/** An unknown value is recorded as 0. */
function appendValue(values: readonly number[] | undefined, value: number | null): readonly number[] {
  return [...(values ?? []), value ?? 0].slice(-MAX_SAMPLES)
}
