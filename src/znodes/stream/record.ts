/* Subtrees as streams of complete znodes in tree order, from an ensemble, a data directory or an export file. */

import { type Acl, comparePaths } from '../../change/znodes/model.ts'
import type { SavedCounter } from '../../change/znodes/sequence.ts'
import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { Stat } from '../../tree/kernel/tree-kernel.ts'

/** The stat as clients see it. */
export interface RecordStat extends Stat {
  readonly numChildren: number
}

export interface ZnodeRecord {
  readonly path: string
  readonly type: NodeKind
  readonly ttlMs?: number | undefined
  /** Undefined if the value is redacted or unreadable. */
  readonly data: Uint8Array | null | undefined
  /** The size of a redacted value. */
  readonly redactedBytes?: number | undefined
  /** Undefined if the ACL is unreadable. */
  readonly acl: readonly Acl[] | undefined
  /** True if permission to list the children is denied. */
  readonly unreadable?: boolean | undefined
  readonly stat?: RecordStat | undefined
  readonly counter?: SavedCounter | undefined
  /** The data version and the mtime are separate from `stat`, which is not loaded from export files. */
  readonly version?: number | undefined
  readonly mtime?: string | undefined
}

/** Pairs the items of two streams in tree order by their path. */
export async function* mergeByPath<A extends { readonly path: string }, B extends { readonly path: string }>(
  left: AsyncIterable<A>,
  right: AsyncIterable<B>,
): AsyncGenerator<readonly [A, B | undefined] | readonly [undefined, B]> {
  const as = left[Symbol.asyncIterator]()
  const bs = right[Symbol.asyncIterator]()
  try {
    let a = await as.next()
    let b = await bs.next()
    while (!a.done || !b.done) {
      const order = a.done ? 1 : b.done ? -1 : comparePaths(a.value.path, b.value.path)
      yield order > 0 ? [undefined, b.value as B] : [a.value as A, order === 0 ? (b.value as B) : undefined]
      if (order <= 0) a = await as.next()
      if (order >= 0) b = await bs.next()
    }
  } finally {
    await as.return?.()
    await bs.return?.()
  }
}
