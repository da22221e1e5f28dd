import type { Count } from '../../support/json-types.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'

const MAX_SEQUENCE = 2 ** 31 - 1
const WARNING_SHARE = 0.8
const ERROR_SHARE = 0.95

export interface Sequence {
  /** @description The next sequence number, which is the number of children ever created. Null after an overflow. */
  readonly next: Count | null
  /** @description Numbers left before the counter overflows. */
  readonly headroom: Count
}

/** Whether the server could have assigned this suffix. Rules out a Unix time, as in `build-1700000000`. */
export function isAssigned(directory: TreeNode, sequence: string): boolean {
  return Number(sequence) < (directory.creates ?? 0)
}

/** Reports a counter that is close to overflow. `path` is the recipe's path. */
export function sequenceOf(
  path: string,
  directory: TreeNode,
  children: readonly { readonly sequence: string }[],
  { report }: Context,
): Sequence | null {
  const next = directory.creates
  if (next === null) return null
  if (children.some(({ sequence }) => sequence.startsWith('-'))) {
    const message = `the sequence counter of ${directory.path} has overflowed: new znodes overtake older ones`
    report.add('recipe.sequence-overflow', 'error', message, { path })
    return { next: null, headroom: 0 }
  }

  const used = next / MAX_SEQUENCE
  if (used >= WARNING_SHARE) {
    const message = `the sequence counter of ${directory.path} has used ${Math.floor(used * 100)}% of its range`
    report.add('recipe.sequence-overflow', used >= ERROR_SHARE ? 'error' : 'warning', message, {
      path,
      evidence: { next },
    })
  }
  return { next, headroom: MAX_SEQUENCE - next }
}
