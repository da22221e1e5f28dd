/* Sums the znodes and bytes that the planned edits add to the subtree of each quota, or remove from it. */

import type { Connection } from '../../../change/znodes/connection.ts'
import type { EditList } from '../../../change/znodes/edit-list.ts'
import { dataBytes } from '../../../change/znodes/edits.ts'
import type { Quota } from './read-quotas.ts'

export type Usage = Record<'count' | 'bytes', number>

/** The net change of a quota's usage. `advances` is set if a sequence counter in its subtree is advanced. */
export type Growth = Usage & { advances: boolean }

const ADDED_ZNODES = { create: 1, set: 0, delete: -1 } as const

export function sumGrowthByQuota({ real }: Connection, edits: EditList, quotas: readonly Quota[]): Map<string, Growth> {
  const growthByQuota = new Map(
    quotas.map(({ path }): [string, Growth] => [path, { count: 0, bytes: 0, advances: false }]),
  )
  const enclosingGrowth = (path: string): Growth | undefined => {
    for (let ancestor = real(path); ancestor !== ''; ancestor = ancestor.slice(0, ancestor.lastIndexOf('/'))) {
      if (growthByQuota.has(ancestor)) return growthByQuota.get(ancestor)
    }
    return undefined
  }
  const addPhase = (phase: keyof typeof ADDED_ZNODES): void => {
    for (const edit of edits.read(phase)) {
      const quotaGrowth = enclosingGrowth(edit.path)
      if (quotaGrowth === undefined) continue
      quotaGrowth.count += ADDED_ZNODES[phase]
      if (phase !== 'delete') quotaGrowth.bytes += dataBytes(edit)
      // `seen` describes the existing value, which the edit replaces or deletes.
      if ('seen' in edit) quotaGrowth.bytes -= edit.seen.bytes
    }
  }

  for (const phase of ['create', 'set', 'delete'] as const) addPhase(phase)
  for (const { path } of edits.counters.read()) {
    const quotaGrowth = enclosingGrowth(path)
    if (quotaGrowth !== undefined) quotaGrowth.advances = true
  }
  return growthByQuota
}
