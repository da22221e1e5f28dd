/* Forecasts when the data tree of running members will outgrow initLimit and the heap. */

import { isStandalone, memberKey, type Overview } from '../../../ensemble/overview.ts'
import type { TrendPoint } from '../../../ensemble/state/state.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { HEAP_SHARE, snapshotBytes, syncMs, type TreeSize, treeHeapBytes } from '../../../tree/needs.ts'
import { type ForecastInput, type SkippedForecast, syncForecastInput, type Trend, trendOf } from './forecast.ts'

export function treeForecasts(overview: Overview, points: readonly TrendPoint[]) {
  const { leader, members, membership } = overview
  const given: ForecastInput[] = []
  const unseen: SkippedForecast[] = []
  const largest = leader ?? members.find(({ answer }) => answer !== null) ?? null
  const size = largest === null ? null : sizeOf(Object.fromEntries(largest.answer!.metrics))
  if (largest === null || size === null) {
    for (const what of ['init-limit', 'heap'] as const) {
      unseen.push({ what, why: `no member reports its data size: ${ENABLE_QUERIES}` })
    }
    return { given, unseen }
  }

  const trend = (select: (size: TreeSize) => number) => trendOfSizes(points, memberKey(largest), select)
  const settings = largest.answer!.settings
  const limit = Number(settings.get('initLimit')) * Number(settings.get('tickTime'))
  const needed = ({ dataBytes, znodes }: TreeSize) => syncMs(snapshotBytes(dataBytes, znodes), znodes)
  if (isStandalone(overview) || membership?.servers.size === 1) {
    // No follower has to sync a snapshot, so initLimit does not apply.
  } else if (limit > 0) {
    given.push(syncForecastInput(needed(size), limit, trend(needed)))
  } else {
    unseen.push({ what: 'init-limit', why: 'no member reports its initLimit: add conf to 4lw.commands.whitelist' })
  }

  const heaps = members.filter((member) => heapOf(member) > 0)
  const heap = { what: 'heap', value: treeHeapBytes(size), unit: 'B', trend: trend(treeHeapBytes) } as const
  for (const member of heaps) given.push({ ...heap, member: memberKey(member), limit: heapOf(member) * HEAP_SHARE })
  if (heaps.length === 0) {
    unseen.push({
      what: 'heap',
      why: 'no member reports its heap size: enable the AdminServer (admin.enableServer=true) or the Prometheus provider',
    })
  }
  return { given, unseen }
}

const ENABLE_QUERIES = 'add mntr and conf to 4lw.commands.whitelist or enable the AdminServer (admin.enableServer=true)'

const heapOf = ({ answer }: ObservedMember): number => answer?.metrics.get('heap_max') ?? 0

function trendOfSizes(points: readonly TrendPoint[], member: string, select: (size: TreeSize) => number): Trend | null {
  return trendOf(
    points.flatMap(({ at, members }) => {
      const size = sizeOf(members[member] ?? {})
      return size === null ? [] : [{ atMs: Date.parse(at), value: select(size) }]
    }),
  )
}

export function sizeOf(numbers: Readonly<Record<string, number>>): TreeSize | null {
  const { approximate_data_size: dataBytes, znode_count: znodes } = numbers
  if (dataBytes === undefined || znodes === undefined) return null
  return { dataBytes, znodes, ephemerals: numbers.ephemerals_count ?? 0, watches: numbers.watch_count ?? 0 }
}
