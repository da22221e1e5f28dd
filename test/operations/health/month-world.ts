/* A generated history of a simulated ensemble: what its members report in each minute, and which faults they have. */
import * as fc from 'fast-check'
import type { Overview } from '../../../src/ensemble/overview.ts'
import type { MemberEdit } from './rule-cases.ts'
import { MINUTE, overview } from './rule-views.ts'

const KINDS = ['down', 'down', 'files', 'many files', 'restart', 'blackout', 'window', 'no runs'] as const
export const IDS: readonly number[] = [1, 2, 3]
const LEADER = 2

export interface Episode {
  readonly kind: (typeof KINDS)[number]
  readonly id: number
  readonly from: number
  readonly to: number
}

/** The leader fails only in a blackout. Some episodes repeat at short intervals. */
export async function generateEpisodes(seed: number, days: number): Promise<readonly Episode[]> {
  const series = fc.record({
    kind: fc.constantFrom(...KINDS),
    id: fc.constantFrom(1, 3),
    from: fc.integer({ min: 90, max: days * 1440 }),
    length: fc.constantFrom(3, 7, 7, 12, 12, 25, 25, 70, 200, 1600),
    repeats: fc.constantFrom(1, 1, 2, 3, 12),
  })
  const samples = await fc.sample(fc.noBias(series), { seed, numRuns: 8 + days * 4 })
  return samples.flatMap(({ kind, id, from, length, repeats }) =>
    Array.from({ length: length > 70 ? 1 : repeats }, (_, i) => {
      const start = from + 2 * i * length
      return { kind, id, from: start, to: kind === 'restart' ? start : start + length }
    }),
  )
}

export type Truth = 'absent' | 'unseen' | 'warning' | 'error'

export interface World {
  readonly overview: Overview
  readonly hasWindow: boolean
  readonly hasRuns: boolean
  /** The minute in which each serving member was started. */
  readonly starts: ReadonlyMap<number, number>
  /** The faults by rule and member, for a job with this warning threshold for open files. */
  faults(warnPercent: number): ReadonlyMap<string, Truth>
}

export function worldAt(episodes: readonly Episode[], minute: number): World {
  const active = episodes.filter(({ from, to }) => from <= minute && minute < to)
  const has = (kind: Episode['kind'], id?: number): boolean =>
    active.some((one) => one.kind === kind && one.id === (id ?? one.id))
  const up = IDS.filter((id) => !has('blackout') && !has('down', id))
  const serving = up.length > 1 ? up : []
  const stops = ({ kind, id, to }: Episode, member: number): boolean =>
    to <= minute && (kind === 'blackout' || (id === member && (kind === 'down' || kind === 'restart')))
  const starts = new Map(
    serving.map((id) => [id, Math.max(-60, ...episodes.filter((one) => stops(one, id)).map(({ to }) => to))]),
  )
  const files = (id: number): number => (has('many files', id) ? 95 : has('files', id) ? 80 : 10)
  const memberOf = (id: number): MemberEdit => {
    if (!serving.includes(id)) return { answer: up.includes(id) ? { state: 'looking', zxid: null } : null }
    const uptime = (minute - starts.get(id)!) * MINUTE + 1000
    const counters = { uptime, looking_count: 1, bytes_received_count: uptime, packets_received: uptime }
    return { metrics: { ...counters, open_file_descriptor_count: files(id), max_file_descriptor_count: 100 } }
  }
  const byUp = (...truths: Truth[]): Truth => truths[up.length]!
  const faults = (warnPercent: number): ReadonlyMap<string, Truth> =>
    new Map([
      ['no-answer', byUp('error', 'absent', 'absent', 'absent')],
      ['no-quorum', byUp('unseen', 'error', 'absent', 'absent')],
      ['no-leader', byUp('unseen', 'error', 'absent', 'absent')],
      [`not-serving ${LEADER}`, byUp('unseen', 'warning', 'absent', 'absent')],
      ['no-spare', byUp('unseen', 'unseen', 'error', 'absent')],
      ...IDS.flatMap((id): [string, Truth][] => [
        [`member-down ${id}`, up.length === 0 ? 'unseen' : up.includes(id) ? 'absent' : 'warning'],
        [
          `open-files ${id}`,
          !serving.includes(id)
            ? 'unseen'
            : files(id) >= 90
              ? 'error'
              : files(id) >= warnPercent
                ? 'warning'
                : 'absent',
        ],
      ]),
    ])
  const members = Object.fromEntries(IDS.map((id) => [id, memberOf(id)]))
  return { overview: overview({ members }), hasWindow: has('window'), hasRuns: !has('no runs'), starts, faults }
}
