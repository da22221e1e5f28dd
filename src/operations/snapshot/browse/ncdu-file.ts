/*
 * Writes an export for `ncdu -f` (format 1). A znode with children is a directory whose own size is its value's size.
 *
 *   export => "[1,1," {"progname","progver","timestamp"} "," item "]"
 *   item   => info | "[" info ("," item)* "]"               info => {"name","asize","dsize"}
 */
import { open, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { refuseForeignOverwrite } from '../../../datadir/overwrite-guard.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { DEPTH_SHIFT, NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { writeFully } from '../../../io/pieces.ts'
import { fileError } from '../../../support/errors.ts'
import { requireFound, type TreeSource } from '../../../znodes/source.ts'
import { ncduItems, type WriteItem } from './ncdu-items.ts'

export interface NcduOptions {
  readonly file: string
  /** The zkops version. */
  readonly version: string
}

const EXPORT_PREFIX = '[1,'

/**
 * Writes an export. `fill` writes the top-level item, or returns false to cancel. An existing file is replaced only if
 * it is an export. Throws `refused.target-exists`, `input.*` and the errors of `fill`.
 */
export async function ncduFile(
  { file, version }: NcduOptions,
  fill: (write: WriteItem) => Promise<boolean>,
): Promise<void> {
  const temporaryFile = join(dirname(file), `.${basename(file)}.zkops-new`)
  let isFilled = false
  try {
    await refuseForeignOverwrite(file, EXPORT_PREFIX, 'valid ncdu export')
    await rm(temporaryFile, { force: true })
    const handle = await open(temporaryFile, 'wx')
    const write = (bytes: Uint8Array): void => writeFully(handle.fd, bytes)
    try {
      const metadata = JSON.stringify({ progname: 'zkops', progver: version, timestamp: Math.floor(Date.now() / 1000) })
      write(Buffer.from(`${EXPORT_PREFIX}1,${metadata},\n`))
      isFilled = await fill(write)
      write(Buffer.from(']\n'))
    } finally {
      await handle.close()
    }
    if (isFilled) await rename(temporaryFile, file)
  } catch (error) {
    throw fileError(error, file)
  } finally {
    if (!isFilled) await rm(temporaryFile, { force: true })
  }
}

const ROOT = Buffer.from('/')
const OUTSIDE_TARGET = -1

/** Exports the subtree at `path` in depth-first order. Throws the errors of `requireFound` and `ncduFile`. */
export async function writeNcdu(source: TreeSource, path: string, options: NcduOptions): Promise<void> {
  const sizes = requireFound(source, path, await source.sizes(path))
  // The znodes are numbered. The children of znode i have the numbers [firsts[i], firsts[i + 1]).
  const { root: top, firsts } = sizes
  await ncduFile(options, async (write) => {
    const items = ncduItems(write)
    const writeZnode = (level: number, znode: number, name: Uint8Array): void =>
      items.item(level, name, 0, name.length, sizes.dataBytes(znode))
    writeZnode(0, top, Buffer.from(path))
    // For each open znode: its next child and the end of its children.
    const ancestors = [{ next: firsts[top]!, end: firsts[top + 1]! }]
    for (let parent = ancestors.at(-1); parent !== undefined; parent = ancestors.at(-1)) {
      if (parent.next === parent.end) {
        ancestors.pop()
        continue
      }
      const child = parent.next++
      writeZnode(ancestors.length, child, sizes.name(child))
      ancestors.push({ next: firsts[child]!, end: firsts[child + 1]! })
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
  /** The depth of the target while the stream is inside its subtree, and otherwise OUTSIDE_TARGET. */
  let targetDepth = OUTSIDE_TARGET
  let hasSeenTarget = false
  /** The path length at each level. */
  const pathLengths: number[] = []

  /**
   * The path of the znode is at [start, dataAt). The top item is named by its full path, which is stored empty for the
   * root. All others are named by what follows their parent's path.
   */
  const addItem = (level: number, bytes: Uint8Array, start: number, dataAt: number, size: number): void => {
    pathLengths[level] = dataAt - start
    if (level > 0) items.item(level, bytes, start + pathLengths[level - 1]! + 1, dataAt, size)
    else if (dataAt === start) items.item(0, ROOT, 0, 1, size)
    else items.item(0, bytes, start, dataAt, size)
  }

  return {
    add({ bytes, table, view, count }) {
      for (let row = 0; row < count; row++) {
        const at = row * ROW_WORDS
        const start = table[at + ROW.at]! + INT_BYTES
        const dataAt = table[at + ROW.dataAt]!
        const depth = table[at + ROW.flags]! >>> DEPTH_SHIFT
        if (targetDepth === OUTSIDE_TARGET) {
          const isTarget = dataAt - start === target.length && target.compare(bytes, start, dataAt) === 0
          if (hasSeenTarget || !isTarget || table[at + ROW.flags]! & NODE_FLAG.parentNotOpen) continue
          hasSeenTarget = true
          targetDepth = depth
        } else if (depth <= targetDepth) {
          targetDepth = OUTSIDE_TARGET
          continue
        }
        // Null data has the length -1, and is exported with the size 0.
        addItem(depth - targetDepth, bytes, start, dataAt, Math.max(0, view.getInt32(dataAt)))
      }
    },
    end: () => items.end(),
  }
}
