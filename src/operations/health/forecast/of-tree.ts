/* Forecasts when the data tree of running members will outgrow initLimit and the heap. */

import { isStandalone, memberKey, type Overview } from '../../../ensemble/overview.ts'
import type { TrendPoint } from '../../../ensemble/state/state.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { HEAP_SHARE, snapshotBytes, syncMs, type TreeSize, treeHeapBytes } from '../../../tree/needs.ts'
import { type ForecastInput, type ForecastInputs, syncForecastInput } from './inputs.ts'
import { type Trend, trendOf } from './trend.ts'

/** The inputs of the possible forecasts (`given`), and the reasons for skipping the others (`unseen`). */
type TreeForecasts = Pick<ForecastInputs, 'given' | 'unseen'>

interface ReportedTree {
  readonly member: ObservedMember
  readonly size: TreeSize
  readonly history: readonly TrendPoint[]
}

/** The size of the tree comes from the leader, or else from the first member that responds. */
export function treeForecasts(overview: Overview, history: readonly TrendPoint[]): TreeForecasts {
  const member = overview.leader ?? overview.members.find(({ answer }) => answer !== null)
  const size = member === undefined ? null : sizeOf(Object.fromEntries(member.answer!.metrics))
  if (member === undefined || size === null) {
    const why = `no member reports its data size: ${ENABLE_QUERIES_HINT}`
    return {
      given: [],
      unseen: [
        { what: 'init-limit', why },
        { what: 'heap', why },
      ],
    }
  }

  const tree = { member, size, history }
  const sync = syncForecast(overview, tree)
  const heap = heapForecasts(overview, tree)
  return { given: [...sync.given, ...heap.given], unseen: [...sync.unseen, ...heap.unseen] }
}

function syncForecast(overview: Overview, tree: ReportedTree): TreeForecasts {
  // Without followers, no server has to sync a snapshot, so initLimit does not apply.
  if (isStandalone(overview) || overview.membership?.servers.size === 1) return { given: [], unseen: [] }

  const { settings } = tree.member.answer!
  const initLimitMs = Number(settings.get('initLimit')) * Number(settings.get('tickTime'))
  // The limit is NaN if either setting is not reported.
  const isLimitReported = initLimitMs > 0
  if (!isLimitReported) {
    const why = 'no member reports its initLimit: add conf to 4lw.commands.whitelist'
    return { given: [], unseen: [{ what: 'init-limit', why }] }
  }
  const input = syncForecastInput(estimateSyncMs(tree.size), initLimitMs, trendOfSizes(tree, estimateSyncMs))
  return { given: [input], unseen: [] }
}

const estimateSyncMs = ({ dataBytes, znodes }: TreeSize): number => syncMs(snapshotBytes(dataBytes, znodes), znodes)

/** All members have the same tree, but each has its own heap size. */
function heapForecasts({ members }: Overview, tree: ReportedTree): TreeForecasts {
  const membersWithHeap = members.filter((member) => maxHeapBytes(member) > 0)
  if (membersWithHeap.length === 0) {
    const why =
      'no member reports its heap size: enable the AdminServer (admin.enableServer=true) or the Prometheus provider'
    return { given: [], unseen: [{ what: 'heap', why }] }
  }

  const value = treeHeapBytes(tree.size)
  const trend = trendOfSizes(tree, treeHeapBytes)
  const inputs = membersWithHeap.map((member): ForecastInput => {
    const limit = maxHeapBytes(member) * HEAP_SHARE
    return { what: 'heap', value, unit: 'B', trend, member: memberKey(member), limit }
  })
  return { given: inputs, unseen: [] }
}

const ENABLE_QUERIES_HINT =
  'add mntr and conf to 4lw.commands.whitelist or enable the AdminServer (admin.enableServer=true)'

/** Returns 0 if the member does not report its heap size. */
const maxHeapBytes = ({ answer }: ObservedMember): number => answer?.metrics.get('heap_max') ?? 0

function trendOfSizes({ member, history }: ReportedTree, select: (size: TreeSize) => number): Trend | null {
  return trendOf(
    history.flatMap(({ at, members }) => {
      const size = sizeOf(members[memberKey(member)] ?? {})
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
