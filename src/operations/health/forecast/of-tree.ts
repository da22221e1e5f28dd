/* Forecasts when the data tree of running members will outgrow initLimit and the heap. */

import { isStandalone, memberKey, type Overview } from '../../../ensemble/overview.ts'
import type { TrendPoint } from '../../../ensemble/state/state.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { HEAP_SHARE, snapshotBytes, syncMs, type TreeSize, treeHeapBytes } from '../../../tree/needs.ts'
import { type ForecastInput, type SkippedForecast, syncForecastInput } from './forecast.ts'
import { type Trend, trendOf } from './trend.ts'

/**
 * Returns the inputs of the possible forecasts as `given`, and the reasons for skipping the others as `unseen`. The
 * size of the tree comes from the leader, or else from the first member that responds.
 */
export function treeForecasts(overview: Overview, points: readonly TrendPoint[]) {
  const { leader, members, membership } = overview
  const inputs: ForecastInput[] = []
  const skippedForecasts: SkippedForecast[] = []
  const referenceMember = leader ?? members.find(({ answer }) => answer !== null) ?? null
  const size = referenceMember === null ? null : sizeOf(Object.fromEntries(referenceMember.answer!.metrics))
  if (referenceMember === null || size === null) {
    for (const what of ['init-limit', 'heap'] as const) {
      skippedForecasts.push({ what, why: `no member reports its data size: ${ENABLE_QUERIES_HINT}` })
    }
    return { given: inputs, unseen: skippedForecasts }
  }

  const referenceTrend = (select: (size: TreeSize) => number) =>
    trendOfSizes(points, memberKey(referenceMember), select)
  const settings = referenceMember.answer!.settings
  const initLimitMs = Number(settings.get('initLimit')) * Number(settings.get('tickTime'))
  const estimateSyncMs = ({ dataBytes, znodes }: TreeSize) => syncMs(snapshotBytes(dataBytes, znodes), znodes)
  // Without followers, no server has to sync a snapshot, so initLimit does not apply.
  const hasFollowers = !isStandalone(overview) && membership?.servers.size !== 1
  // The limit is NaN if either setting is not reported.
  const isLimitReported = initLimitMs > 0
  if (hasFollowers && isLimitReported) {
    inputs.push(syncForecastInput(estimateSyncMs(size), initLimitMs, referenceTrend(estimateSyncMs)))
  } else if (hasFollowers) {
    skippedForecasts.push({
      what: 'init-limit',
      why: 'no member reports its initLimit: add conf to 4lw.commands.whitelist',
    })
  }

  const membersWithHeap = members.filter((member) => maxHeapBytes(member) > 0)
  const heapInput = {
    what: 'heap',
    value: treeHeapBytes(size),
    unit: 'B',
    trend: referenceTrend(treeHeapBytes),
  } as const
  for (const member of membersWithHeap) {
    inputs.push({ ...heapInput, member: memberKey(member), limit: maxHeapBytes(member) * HEAP_SHARE })
  }
  if (membersWithHeap.length === 0) {
    skippedForecasts.push({
      what: 'heap',
      why: 'no member reports its heap size: enable the AdminServer (admin.enableServer=true) or the Prometheus provider',
    })
  }
  return { given: inputs, unseen: skippedForecasts }
}

const ENABLE_QUERIES_HINT =
  'add mntr and conf to 4lw.commands.whitelist or enable the AdminServer (admin.enableServer=true)'

/** Returns 0 if the member does not report its heap size. */
const maxHeapBytes = ({ answer }: ObservedMember): number => answer?.metrics.get('heap_max') ?? 0

function trendOfSizes(points: readonly TrendPoint[], member: string, select: (size: TreeSize) => number): Trend | null {
  return trendOf(
    points.flatMap(({ at, members }) => {
      const size = sizeOf(members[member] ?? {})
      return size === null ? [] : [{ atMs: Date.parse(at), value: select(size) }]
    }),
  )
}

/** Reads the size of the tree from a member's metrics. Returns null if the data size or znode count is missing. */
export function sizeOf(metrics: Readonly<Record<string, number>>): TreeSize | null {
  const { approximate_data_size: dataBytes, znode_count: znodes } = metrics
  if (dataBytes === undefined || znodes === undefined) return null
  return { dataBytes, znodes, ephemerals: metrics.ephemerals_count ?? 0, watches: metrics.watch_count ?? 0 }
}
