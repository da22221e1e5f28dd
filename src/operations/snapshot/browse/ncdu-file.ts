/*
 * Writes an export for `ncdu -f` (format 1). A znode with children is a directory whose own size is its value's size.
 *
 *   export => "[1,1," {"progname","progver","timestamp"} "," item "]"
 *   item   => info | "[" info ("," item)* "]"               info => {"name","asize","dsize"}
 */
import { open, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { refuseForeignOverwrite } from '../../../datadir/overwrite-guard.ts'
import { INT_BYTES } from '../../../formats/jute/reader.ts'
import { DEPTH_SHIFT, NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { writeFully } from '../../../io/pieces.ts'
import { fileError } from '../../../support/errors.ts'
import { requireFound, type TreeSource } from '../../../znodes/source.ts'

export interface NcduOptions {
  readonly file: string
  /** The zkops version. */
  readonly version: string
}

/** Receives the JSON text of the item in chunks of about 1 MiB. */
type WriteItem = (bytes: Uint8Array) => void

const START = '[1,'

/**
 * Writes an export. `fill` writes the top-level item, or returns false to cancel. An existing file is replaced only if
 * it is an export. Throws `refused.target-exists`, `input.*` and the errors of `fill`.
 */
export async function ncduFile(
  { file, version }: NcduOptions,
  fill: (write: WriteItem) => Promise<boolean>,
): Promise<void> {
  const temporary = join(dirname(file), `.${basename(file)}.zkops-new`)
  let filled = false
  try {
    await refuseForeignOverwrite(file, START, 'valid ncdu export')
    await rm(temporary, { force: true })
    const handle = await open(temporary, 'wx')
    const write = (bytes: Uint8Array): void => writeFully(handle.fd, bytes)
    try {
      const metadata = JSON.stringify({ progname: 'zkops', progver: version, timestamp: Math.floor(Date.now() / 1000) })
      write(Buffer.from(`${START}1,${metadata},\n`))
      filled = await fill(write)
      write(Buffer.from(']\n'))
    } finally {
      await handle.close()
    }
    if (filled) await rename(temporary, file)
  } catch (error) {
    throw fileError(error, file)
  } finally {
    if (!filled) await rm(temporary, { force: true })
  }
}

const CHUNK_BYTES = 1 << 20
/** The overhead per item: brackets, field names and two sizes. */
const ITEM_OVERHEAD_BYTES = 80
const COMMA = Buffer.from(',\n ')
const NAME = Buffer.from('{"name":')
const ASIZE = Buffer.from(',"asize":')
const DSIZE = Buffer.from(',"dsize":')
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d
const CLOSE_BRACE = 0x7d
const QUOTE = 0x22
const BACKSLASH = 0x5c
const DIGIT_ZERO = 0x30

/** Writes the items of a tree, parents before children. */
interface NcduItems {
  /** `level` is 0 for the top item, and at most one more than the previous level. The name is at [from, to). */
  item(level: number, bytes: Uint8Array, from: number, to: number, size: number): void
  end(): void
}

/** Writes bytes into one buffer, so that an ordinary znode needs no string. */
function ncduItems(write: WriteItem): NcduItems {
  let output = Buffer.allocUnsafe(2 * CHUNK_BYTES)
  let at = 0
  let level = -1
  /** The index of the space before the previous item. It becomes a bracket if that item has a child. */
  let before = 0
  const put = (text: Buffer): void => {
    for (let i = 0; i < text.length; i++) output[at++] = text[i]!
  }
  const putNumber = (value: number): void => {
    let digits = 1
    for (let rest = value; rest >= 10; rest = Math.floor(rest / 10)) digits++
    at += digits
    for (let i = at - 1, rest = value; i >= at - digits; i--, rest = Math.floor(rest / 10)) {
      output[i] = DIGIT_ZERO + (rest % 10)
    }
  }
  const flush = (neededBytes: number): void => {
    if (at >= CHUNK_BYTES) {
      write(output.subarray(0, at))
      at = 0
    }
    if (at + neededBytes <= output.length) return
    const larger = Buffer.allocUnsafe(2 * (at + neededBytes))
    output.copy(larger, 0, 0, at)
    output = larger
  }
  const putName = (bytes: Uint8Array, from: number, to: number): void => {
    const start = at
    output[at++] = QUOTE
    for (let i = from; i < to; i++) {
      const byte = bytes[i]!
      const isPrintableAscii = byte >= 0x20 && byte <= 0x7e
      if (!isPrintableAscii || byte === QUOTE || byte === BACKSLASH) {
        at = start
        at += output.write(JSON.stringify(Buffer.from(bytes.subarray(from, to)).toString()), at)
        return
      }
      output[at++] = byte
    }
    output[at++] = QUOTE
  }
  return {
    item(itemLevel, bytes, from, to, size) {
      if (itemLevel > level) output[before] = OPEN_BRACKET
      else for (; level > itemLevel; level--) output[at++] = CLOSE_BRACKET
      // A character takes at most six bytes, and each open level needs a closing bracket.
      flush(ITEM_OVERHEAD_BYTES + 6 * (to - from) + itemLevel)
      if (itemLevel > 0) put(COMMA)
      else output[at++] = OPEN_BRACKET
      before = at - 1
      level = itemLevel
      put(NAME)
      putName(bytes, from, to)
      if (size > 0) {
        put(ASIZE)
        putNumber(size)
        put(DSIZE)
        putNumber(size)
      }
      output[at++] = CLOSE_BRACE
    },
    end() {
      // The last item has no bracket to close, unless it is the top item.
      for (let left = Math.max(1, level); left > 0; left--) output[at++] = CLOSE_BRACKET
      write(output.subarray(0, at))
    },
  }
}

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

  /** The path of the znode is at [start, dataAt). */
  const addItem = (level: number, bytes: Uint8Array, start: number, dataAt: number, size: number): void => {
    pathBytes[level] = dataAt - start
    if (level > 0) items.item(level, bytes, start + pathBytes[level - 1]! + 1, dataAt, size)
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
        if (base < 0) {
          const isTarget = dataAt - start === target.length && target.compare(bytes, start, dataAt) === 0
          if (found || !isTarget || table[at + ROW.flags]! & NODE_FLAG.parentNotOpen) continue
          found = true
          base = depth
        } else if (depth <= base) {
          base = -1
          continue
        }
        addItem(depth - base, bytes, start, dataAt, Math.max(0, view.getInt32(dataAt)))
      }
    },
    end: () => items.end(),
  }
}
