/* Merges the member, timeline and replay records of manifests. The result does not depend on their order. */
import { epochOf } from '../formats/zxid.ts'
import type { Manifest } from './format.ts'

export type Facts = Required<Pick<Manifest, 'positions' | 'successions' | 'replays'>>

export function mergeFacts(manifests: Iterable<Partial<Facts>>): Facts {
  const all = [...manifests]
  return {
    positions: bestByKey(
      all.flatMap(({ positions = [] }) => positions),
      ({ timeline, source, zxid }) => `${timeline} ${epochOf(zxid)} ${source}`,
      (a, b) => (a.zxid === b.zxid ? a.epoch > b.epoch : a.zxid > b.zxid),
    ),
    successions: bestByKey(
      all.flatMap(({ successions = [] }) => successions),
      ({ timeline, by, source }) => `${timeline} ${by} ${source}`,
      (a, b) => b.zxid !== 0n && (a.zxid === 0n || a.zxid > b.zxid),
    ),
    replays: bestByKey(
      all.flatMap(({ replays = [] }) => replays),
      ({ timeline, fromZxid, failed }) => `${timeline} ${fromZxid} ${failed}`,
      (a, b) => a.toZxid > b.toZxid,
    ),
  }
}

/** Keeps one item per key, chosen by `isBetter`. */
function bestByKey<T>(items: readonly T[], keyOf: (item: T) => string, isBetter: (a: T, b: T) => boolean): T[] {
  const kept = new Map<string, T>()
  for (const item of items) {
    const name = keyOf(item)
    if (!kept.has(name) || isBetter(item, kept.get(name)!)) kept.set(name, item)
  }
  return [...kept.values()]
}
