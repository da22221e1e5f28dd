/* Exports to ncdu, either from a tree in memory or while streaming a snapshot. */
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { requireFound, type TreeSource } from '../../../znodes/source.ts'
import { type NcduOptions, ncduFile, ncduItems, type WriteItem } from './ncdu-file.ts'

const ROOT = Buffer.from('/')

/** Throws the errors of `required` and `ncduFile`. */
export async function writeNcdu(source: TreeSource, path: string, options: NcduOptions): Promise<void> {
  const sizes = requireFound(source, path, await source.sizes(path))
  const { root: top, firsts } = sizes
  await ncduFile(options, async (write) => {
    const items = ncduItems(write)
    const put = (level: number, number: number, name: Uint8Array): void =>
      items.item(level, name, 0, name.length, sizes.dataBytes(number))
    put(0, top, Buffer.from(path))
    // For each open znode: its next child and the end of its children.
    const open = [{ next: firsts[top]!, end: firsts[top + 1]! }]
    for (let level = open.at(-1); level !== undefined; level = open.at(-1)) {
      if (level.next === level.end) {
        open.pop()
        continue
      }
      const child = level.next++
      put(open.length, child, sizes.name(child))
      open.push({ next: firsts[child]!, end: firsts[child + 1]! })
    }
    items.end()
    return true
  })
}

export interface NcduStream {
  /** Accepts only batches that `usageStream` has accepted. */
  add(batch: NodeBatch): void
  end(): void
}

/** Servers write snapshots in depth-first order, so the export can be streamed. */
export function ncduStream(path: string, write: WriteItem): NcduStream {
  const target = Buffer.from(path === '/' ? '' : path)
  const items = ncduItems(write)
  /** The depth of the target while it is open; -1 otherwise. */
  let base = -1
  let found = false
  /** The path length at each level. */
  const pathBytes: number[] = []
  return {
    add({ bytes, table, view, count }) {
      for (let row = 0; row < count; row++) {
        const at = row * ROW_WORDS
        const start = table[at + ROW.at]! + 4
        const dataAt = table[at + ROW.dataAt]!
        const depth = table[at + ROW.flags]! >>> 8
        if (base < 0) {
          const isTarget = dataAt - start === target.length && target.compare(bytes, start, dataAt) === 0
          if (found || !isTarget || table[at + ROW.flags]! & NODE_FLAG.parentNotOpen) continue
          found = true
          base = depth
        } else if (depth <= base) {
          base = -1
          continue
        }
        const level = depth - base
        pathBytes[level] = dataAt - start
        const size = Math.max(0, view.getInt32(dataAt))
        if (level > 0) items.item(level, bytes, start + pathBytes[level - 1]! + 1, dataAt, size)
        else if (dataAt === start) items.item(0, ROOT, 0, 1, size)
        else items.item(0, bytes, start, dataAt, size)
      }
    },
    end: () => items.end(),
  }
}
