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
  const lefts = left[Symbol.asyncIterator]()
  const rights = right[Symbol.asyncIterator]()
  try {
    let a = await lefts.next()
    let b = await rights.next()
    while (!a.done || !b.done) {
      const order = compareHeads(a, b)
      if (order < 0) yield [a.value as A, undefined]
      else if (order > 0) yield [undefined, b.value as B]
      else yield [a.value as A, b.value as B]
      if (order <= 0) a = await lefts.next()
      if (order >= 0) b = await rights.next()
    }
  } finally {
    await lefts.return?.()
    await rights.return?.()
  }
}

type Head = IteratorResult<{ readonly path: string }>

/** A stream that has ended sorts last. */
function compareHeads(a: Head, b: Head): number {
  if (a.done) return 1
  if (b.done) return -1
  return comparePaths(a.value.path, b.value.path)
}
