import type { StoredSample } from '../../../ensemble/state/state.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { metric, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

/** The count of a new server: the root, which counts twice, /zookeeper and its two children. */
const BUILT_IN = 5
/** Locks and probes alone create and delete a few znodes. */
const MIN_ZNODES = 5
const RESET_BY_RESTART = ['packets_received', 'max_latency']

export const treeShrank = rule(
  {
    code: 'health.tree-shrank',
    summary: 'Most znodes have disappeared since the previous run.',
    cause:
      'Members without data, or with an older copy, elected a leader, and the others synced to it. Or clients deleted them: without a restart or an election, this is a note unless the tree is empty.',
    evidence: 'The previous and the current number of znodes, without the ephemeral ones if those are reported.',
    remedy:
      'If the loss was not intended, stop the clients and copy the data directories of all members before old snapshots are purged. Then restore the znodes from a backup or an earlier snapshot.',
    source: "znode_count of the leader, and of all members in the state file; srvr's Node count",
    storedMetrics: ['znode_count', 'ephemerals_count', ...RESET_BY_RESTART],
    limits: { warn: 50, critical: 90, unit: '%' },
    expectedInMaintenance: false,
    event: true,
    // The loss counts as undone once half of the missing znodes are back.
    lasts: ({ before, now, interrupted }, { members }) =>
      interrupted === true &&
      members.some((member) => {
        const count = userZnodes(metric(member, 'znode_count') ?? Infinity, metric(member, 'ephemerals_count'))
        return count < (Number(before) + Number(now)) / 2
      }),
  },
  function* (view, limits) {
    const member = view.leader ?? view.members.find((one) => stateOf(one) === 'standalone')
    const count = member === undefined ? null : metric(member, 'znode_count')
    const earlier = lastCounted(view)
    if (member === undefined || count === null || earlier.length === 0) return
    const before = Math.max(...earlier.map(({ metrics }) => userZnodes(metrics.znode_count!, metrics.ephemerals_count)))
    const now = userZnodes(count, metric(member, 'ephemerals_count'))
    const percent = ((before - now) * 100) / before
    const reached = before < MIN_ZNODES ? null : severityOf(percent, limits)
    if (reached === null) return
    const isInterrupted = wasInterrupted(member, earlier, view)
    const mayBeEphemeral = now > 0 && earlier.some(({ metrics }) => metrics.ephemerals_count === undefined)
    const isProven = isInterrupted && !mayBeEphemeral
    const when = isInterrupted ? ', across a restart or an election' : ''
    yield {
      // Clients may drain a queue, but they seldom delete every znode.
      severity: isProven ? reached : isInterrupted || now === 0 ? 'warning' : 'info',
      message: `${before - now} of ${before} znodes disappeared since the previous run${when}${mayBeEphemeral ? '; some may have been ephemeral' : ''}`,
      evidence: { before, now, percent: rounded(percent), interrupted: isInterrupted },
    }
  },
)

const userZnodes = (count: number, ephemerals: number | null | undefined): number =>
  Math.max(0, count - (ephemerals ?? 0) - BUILT_IN)

/** The samples of the last run that saw a count. They may be of other members, as when a single server is scaled up. */
function lastCounted({ before }: HealthView): readonly StoredSample[] {
  const counted = Object.values(before?.members ?? {}).filter(({ metrics }) => metrics.znode_count !== undefined)
  const latest = Math.max(...counted.map(({ at }) => Date.parse(at ?? before!.at)))
  return counted.filter(({ at }) => Date.parse(at ?? before!.at) === latest)
}

/** New data directories can repeat the epoch, and a busy server soon passes its old counts, so any sign is enough. */
function wasInterrupted(leader: ObservedMember, earlier: readonly StoredSample[], view: HealthView): boolean {
  const zxid = leader.answer!.zxid
  const epoch = Math.max(...earlier.map(({ metrics }) => metrics.epoch ?? 0))
  const own = view.lastSample(leader)
  if (own === null || (metric(leader, 'uptime') ?? Infinity) < view.elapsedMs(leader)!) return true
  if (zxid !== null && (Number(epochOf(zxid)) !== epoch || zxid < BigInt(own.highestZxid ?? 0))) return true
  return RESET_BY_RESTART.some((name) => (metric(leader, name) ?? Infinity) < (own.metrics[name] ?? 0))
}
