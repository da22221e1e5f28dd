/* Merges the member, timeline and replay records of manifests. The result does not depend on their order. */
import { epochOf } from '../formats/zxid.ts'
import { maxOf } from '../support/bigint.ts'
import type { Manifest, Succession, TimelineState } from './format.ts'

export type Facts = Required<Pick<Manifest, 'positions' | 'successions' | 'replays'>>

export function mergeFacts(manifests: Iterable<Partial<Facts>>): Facts {
  const manifestList = [...manifests]
  return {
    positions: bestByKey(
      manifestList.flatMap(({ positions = [] }) => positions),
      ({ timeline, source, zxid }) => `${timeline} ${epochOf(zxid)} ${source}`,
      (a, b) => (a.zxid === b.zxid ? a.epoch > b.epoch : a.zxid > b.zxid),
    ),
    successions: bestByKey(
      manifestList.flatMap(({ successions = [] }) => successions),
      ({ timeline, by, source }) => `${timeline} ${by} ${source}`,
      overridesSuccession,
    ),
    replays: bestByKey(
      manifestList.flatMap(({ replays = [] }) => replays),
      ({ timeline, fromZxid, failed }) => `${timeline} ${fromZxid} ${failed}`,
      (a, b) => a.toZxid > b.toZxid,
    ),
  }
}

/** Both are states of one timeline. */
export function mergeStates(a: TimelineState, b: TimelineState): TimelineState {
  const retiredZxid = maxOf(a.retiredZxid ?? 0n, b.retiredZxid ?? 0n)
  return {
    timeline: a.timeline,
    acceptedEpoch: Math.max(a.acceptedEpoch, b.acceptedEpoch),
    floorZxid: maxOf(a.floorZxid, b.floorZxid),
    closed: a.closed || b.closed,
    ...(retiredZxid > 0n && { retiredZxid }),
  }
}

const isRevocation = ({ zxid }: Succession): boolean => zxid === 0n

function overridesSuccession(candidate: Succession, incumbent: Succession): boolean {
  if (isRevocation(incumbent)) return false
  return isRevocation(candidate) || candidate.zxid > incumbent.zxid
}

/** Keeps one item per key, chosen by `isBetter`. */
function bestByKey<T>(items: readonly T[], keyOf: (item: T) => string, isBetter: (a: T, b: T) => boolean): T[] {
  const bestItems = new Map<string, T>()
  for (const item of items) {
    const key = keyOf(item)
    if (!bestItems.has(key) || isBetter(item, bestItems.get(key)!)) bestItems.set(key, item)
  }
  return [...bestItems.values()]
}
