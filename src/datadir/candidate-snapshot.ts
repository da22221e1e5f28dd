/*
 * The check that a server makes before it reads a snapshot (SnapStream.isValidSnapshot, Util.isValidSnapshot). It
 * inspects the end of an uncompressed file, or the beginning of a compressed one.
 */
import { fstatSync, readSync } from 'node:fs'
import { withQuietFile } from '../io/quiet-open.ts'
import { systemErrorCode } from '../support/errors.ts'
import type { SnapshotFile } from './data-files.ts'

/** Why a server skips a snapshot without reading it: the check fails, or the file cannot be opened. */
export interface SkipReason {
  readonly how: 'skips' | 'unreadable'
  readonly why: string
  /** The server logs "Invalid snapshot". */
  readonly isLogged: boolean
}

/** The reason given for a snapshot without read permission, which may well be intact. */
export const DENIED: SkipReason = { how: 'unreadable', why: 'permission denied', isLogged: false }
const MIN_SNAPSHOT_BYTES = 10
/** The path "/" that ends every uncompressed snapshot. */
const END_MARKER_HEX = '000000012f'
const MAGICS = { gzip: '1f8b', snappy: '82534e4150505900' } as const

/** Returns undefined if a server would read the snapshot. */
export function snapshotSkipReason({ file, namedForm }: SnapshotFile): SkipReason | undefined {
  try {
    return withQuietFile(file, (descriptor) => {
      const stat = fstatSync(descriptor)
      const skipped = (why: string, isLogged = false): SkipReason => ({ how: 'skips', why, isLogged })
      if (stat.isDirectory()) return skipped('the path is a directory')
      const hasBytes = (hex: string, position: number) => {
        const into = Buffer.alloc(hex.length / 2)
        const count = readSync(descriptor, into, 0, into.length, position)
        return into.toString('hex', 0, count) === hex
      }
      if (namedForm === 'gzip' || namedForm === 'snappy') {
        return hasBytes(MAGICS[namedForm], 0) ? undefined : skipped(`the file is not in ${namedForm} format`)
      }
      if (stat.size >= MIN_SNAPSHOT_BYTES && hasBytes(END_MARKER_HEX, stat.size - END_MARKER_HEX.length / 2)) {
        return undefined
      }
      return skipped(`the file does not end in 00 00 00 01 2f (${stat.size} bytes)`, stat.size >= MIN_SNAPSHOT_BYTES)
    })
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined) throw error
    if (code === 'EACCES') return DENIED
    return { how: 'unreadable', why: `cannot open the file (${code})`, isLogged: false }
  }
}
