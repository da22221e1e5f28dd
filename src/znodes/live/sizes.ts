/* The sizes of a live subtree, in typed arrays: about 40 bytes per znode plus its name. */

import { childPath } from '../../support/znode-path.ts'
import { subtreeTotals } from '../../tree/tree-index.ts'
import type { SubtreeSizes } from '../source.ts'
import type { VisitedZnode } from './sorted-walk.ts'

const PAGE_BITS = 12
const PAGE_ZNODES = 1 << PAGE_BITS
const SLOT_MASK = PAGE_ZNODES - 1

/** The columns of PAGE_ZNODES znodes in the order of the walk. Pages are never copied as the tree grows. */
interface Page {
  readonly parents: Uint32Array
  readonly bytes: Uint32Array
  /** Where each name ends in `names`. */
  readonly ends: Uint32Array
  names: string
}

export async function liveSizes(
  walk: AsyncIterable<readonly VisitedZnode[]>,
  start: string,
): Promise<SubtreeSizes | 'missing'> {
  const { pages, count } = await collect(walk)
  if (count === 0) return 'missing'
  // An index is a position in the walk. A number is a position in the level order that SubtreeSizes uses.
  const pageOf = (index: number): Page => pages[index >> PAGE_BITS]!
  const { order, firsts, parents } = byLevel(count, (index) => pageOf(index).parents[index & SLOT_MASK]!)
  const dataBytes = (number: number): number => {
    const index = order[number]!
    return pageOf(index).bytes[index & SLOT_MASK]!
  }
  const name = (number: number): string => {
    const index = order[number]!
    const { names, ends } = pageOf(index)
    const slot = index & SLOT_MASK
    return names.slice(slot === 0 ? 0 : ends[slot - 1], ends[slot])
  }
  const path = (number: number): string => {
    const names: string[] = []
    for (let at = number; at !== 0; at = parents[at]!) names.push(name(at))
    return names.length === 0 ? start : childPath(start, names.reverse().join('/'))
  }
  const totals = subtreeTotals(count, parents, dataBytes)
  return { root: 0, firsts, path, name: (number) => Buffer.from(name(number)), dataBytes, totals: () => totals }
}

async function collect(
  walk: AsyncIterable<readonly VisitedZnode[]>,
): Promise<{ pages: readonly Page[]; count: number }> {
  const pages: Page[] = []
  let names: string[] = []
  let count = 0
  let nameEnd = 0
  const finishPage = (): void => {
    if (pages.length > 0) pages[pages.length - 1]!.names = names.join('')
    names = []
    nameEnd = 0
  }
  const add = ({ name, parent, stat }: VisitedZnode): void => {
    const slot = count++ & SLOT_MASK
    if (slot === 0) {
      finishPage()
      pages.push({
        parents: new Uint32Array(PAGE_ZNODES),
        bytes: new Uint32Array(PAGE_ZNODES),
        ends: new Uint32Array(PAGE_ZNODES),
        names: '',
      })
    }
    const page = pages[pages.length - 1]!
    names.push(name)
    nameEnd += name.length
    page.parents[slot] = parent?.index ?? 0
    page.bytes[slot] = stat?.dataLength ?? 0
    page.ends[slot] = nameEnd
  }
  for await (const batch of walk) batch.forEach(add)
  finishPage()
  return { pages, count }
}

/** Numbers the znodes level by level. `order` maps a number to the index in the walk. */
function byLevel(count: number, parentOf: (index: number) => number) {
  // Links the children of each znode into a list. The root is never a child, so its index 0 ends a list.
  const firstChild = new Uint32Array(count)
  const nextSibling = new Uint32Array(count)
  for (let index = count - 1; index > 0; index--) {
    nextSibling[index] = firstChild[parentOf(index)]!
    firstChild[parentOf(index)] = index
  }

  // A breadth-first traversal, with `order` as its queue.
  const order = new Uint32Array(count)
  const parents = new Uint32Array(count)
  const firsts = new Uint32Array(count + 1).fill(count)
  for (let number = 0, next = 1; number < count; number++) {
    firsts[number] = next
    for (let child = firstChild[order[number]!]!; child !== 0; child = nextSibling[child]!) {
      parents[next] = number
      order[next++] = child
    }
  }
  return { order, firsts, parents }
}
