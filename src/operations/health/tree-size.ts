/* Compares the number of znodes with that of an earlier run. Pure. */

import type { StoredSample } from '../../ensemble/state/state.ts'
import { epochOf } from '../../formats/zxid.ts'
import { type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { metric } from './rule.ts'
import { sampleHistory } from './sample-history.ts'
import type { HealthView } from './view.ts'

/** The count of a new server: the root, which counts twice, /zookeeper and its two children. */
const BUILT_IN_ZNODES = 5
const COUNTS = ['znode_count', 'ephemerals_count']
export const RESET_BY_RESTART: readonly string[] = ['packets_received', 'max_latency']

export interface TreeChange {
  readonly before: number
  readonly now: number
  /** The age of the earlier count. */
  readonly elapsedMs: number
  /** A restart or an election happened in between. */
  readonly isInterrupted: boolean
  readonly hasZxidGoneBack: boolean
  /** The earlier count may include ephemeral znodes. */
  readonly mayBeEphemeral: boolean
}

export const userZnodes = (count: number, ephemerals: number | null | undefined): number =>
  Math.max(0, count - (ephemerals ?? 0) - BUILT_IN_ZNODES)

const countingMember = ({ leader, members }: HealthView): ObservedMember | undefined =>
  leader ?? members.find((member) => stateOf(member) === 'standalone')

/** Undefined unless both this run and an earlier one have a count. */
export function treeChange(view: HealthView): TreeChange | undefined {
  const member = countingMember(view)
  const count = member === undefined ? null : metric(member, 'znode_count')
  const samples = lastCounted(view)
  if (member === undefined || count === null || samples.length === 0) return undefined

  const { zxid } = member.answer!
  const now = userZnodes(count, metric(member, 'ephemerals_count'))
  const hasZxidGoneBack = zxid !== null && zxid < BigInt(view.lastSample(member)?.highestZxid ?? 0)
  return {
    before: Math.max(...samples.map(({ metrics }) => userZnodes(metrics.znode_count!, metrics.ephemerals_count))),
    now,
    elapsedMs: view.at.getTime() - Date.parse(samples[0]!.at ?? view.before!.at),
    isInterrupted: hasZxidGoneBack || wasInterrupted(member, samples, view),
    hasZxidGoneBack,
    mayBeEphemeral: now > 0 && samples.some(({ metrics }) => metrics.ephemerals_count === undefined),
  }
}

/** Adds to the stored sum what has changed since the latest run of any job, unless a loss could explain that. */
export function netDeletions(view: HealthView): number {
  const latest = view.before?.latest ?? view.before
  if (latest === null) return 0
  const sum = latest.netDeletions ?? view.before?.netDeletions ?? 0
  const change = treeChange({ ...view, before: latest, ...sampleHistory(latest, view, view) })
  // An older count was only carried over by that run, so the change since then may be in the sum already.
  const isConsecutive = change?.elapsedMs === view.at.getTime() - Date.parse(latest.at)
  return change !== undefined && isConsecutive && !change.isInterrupted ? sum + change.before - change.now : sum
}

/** The net deletions that checks have seen since the previous run of this job. */
export function deletedSinceOwnRun(view: HealthView): number {
  const ownSum = view.before?.netDeletions
  return ownSum === undefined ? 0 : netDeletions(view) - ownSum
}

/** A run during an election sees no count. It keeps the earlier ones, because that election may lose the data. */
export function keptCounts(member: ObservedMember, view: HealthView): Record<string, number> {
  if (countingMember(view) !== undefined) return {}
  const sample = lastCounted(view).find(({ metrics }) => metrics === view.lastSample(member)?.metrics)
  return Object.fromEntries(Object.entries(sample?.metrics ?? {}).filter(([name]) => COUNTS.includes(name)))
}

/** The samples of the last run that saw a count. They may be of other members, as when a single server is scaled up. */
function lastCounted({ before }: HealthView): readonly StoredSample[] {
  const samples = Object.values(before?.members ?? {}).filter(({ metrics }) => metrics.znode_count !== undefined)
  const latest = Math.max(...samples.map(({ at }) => Date.parse(at ?? before!.at)))
  return samples.filter(({ at }) => Date.parse(at ?? before!.at) === latest)
}

/** Whether a restart or an election happened since the previous run. Each sign alone can be missing, so any counts. */
function wasInterrupted(leader: ObservedMember, earlierSamples: readonly StoredSample[], view: HealthView): boolean {
  const zxid = leader.answer!.zxid
  const epoch = Math.max(...earlierSamples.map(({ metrics }) => metrics.epoch ?? 0))
  const lastSample = view.lastSample(leader)
  if (lastSample === null || view.hasNewRole(leader) || view.hasNewProcess(leader)) return true
  const hasOtherEpoch = zxid !== null && Number(epochOf(zxid)) !== epoch
  if (hasOtherEpoch) return true
  return RESET_BY_RESTART.some((name) => (metric(leader, name) ?? Infinity) < (lastSample.metrics[name] ?? 0))
}
