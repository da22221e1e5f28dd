import { permsText } from '../txnlog/perms.ts'
import type { AclList } from '../txnlog/types.ts'
import type { AclTable } from './acls.ts'

/** Two indexes below this limit fit in one safe integer. */
const INDEX_LIMIT = 2 ** 26

/**
 * Returns a test of whether ACLs of two snapshots are equal, ignoring the order of entries. Each reference is passed as
 * two words. An undefined ACL equals only another undefined one.
 */
export function sameAcls(
  before: AclTable,
  after: AclTable,
): (beforeHigh: number, beforeLow: number, afterHigh: number, afterLow: number) => boolean {
  const cache = new Map<number, boolean>()
  // Adjacent znodes usually have the same ACL.
  let lastComparison = { key: Number.NaN, same: false }
  return (beforeHigh, beforeLow, afterHigh, afterLow) => {
    const key = compactIndex(beforeHigh, beforeLow) * INDEX_LIMIT + compactIndex(afterHigh, afterLow)
    // The key is NaN for a reference that is too large to cache. NaN equals no key, so such ACLs are always compared.
    if (key === lastComparison.key) return lastComparison.same
    let same = cache.get(key)
    if (same === undefined) {
      same = listKey(before.list(refOf(beforeHigh, beforeLow))) === listKey(after.list(refOf(afterHigh, afterLow)))
      if (!Number.isNaN(key)) cache.set(key, same)
    }
    lastComparison = { key, same }
    return same
  }
}

/** Maps a reference in the range that servers generate to a small number, and any other to NaN. */
function compactIndex(high: number, low: number): number {
  const isOpenAcl = high === 0xffffffff && low === 0xffffffff
  if (isOpenAcl) return 0
  return high === 0 && low < INDEX_LIMIT - 1 ? low + 1 : Number.NaN
}

function refOf(high: number, low: number): bigint {
  return BigInt.asIntN(64, (BigInt(high) << 32n) | BigInt(low))
}

function listKey(list: AclList | undefined): string {
  if (list === undefined) return 'undefined'
  if (list === null) return 'null'
  const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString('latin1'))
  return JSON.stringify(
    list.map(({ perms, scheme, id }) => JSON.stringify([permsText(perms), text(scheme), text(id)])).sort(),
  )
}
