/*
 * Writes an export for `ncdu -f` (format 1). A znode with children is a directory whose own size is its value's size.
 *
 *   export => "[1,1," {"progname","progver","timestamp"} "," item "]"
 *   item   => info | "[" info ("," item)* "]"               info => {"name","asize","dsize"}
 */

import { basename, dirname, join } from 'node:path'
import { refuseForeignOverwrite } from '../../../datadir/overwrite-guard.ts'
import { writeFully } from '../../../io/pieces.ts'
import { fileError } from '../../../support/errors.ts'
import { createFile, removeFile, rename } from '../../../support/owner/fs.ts'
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
    await removeFile(temporaryFile)
    const handle = await createFile(temporaryFile, 0o666)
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
    await removeFile(temporaryFile)
  }
}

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
