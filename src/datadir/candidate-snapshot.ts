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
const END_MARKER = Buffer.from('000000012f', 'hex')
const MAGICS = { gzip: Buffer.from('1f8b', 'hex'), snappy: Buffer.from('82534e4150505900', 'hex') } as const

/** Returns undefined if a server would read the snapshot. */
export function snapshotSkipReason({ file, namedForm }: SnapshotFile): SkipReason | undefined {
  try {
    return withQuietFile(file, (descriptor) => checkContent(descriptor, namedForm))
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined) throw error
    if (code === 'EACCES') return DENIED
    return { how: 'unreadable', why: `cannot open the file (${code})`, isLogged: false }
  }
}

function checkContent(descriptor: number, namedForm: SnapshotFile['namedForm']): SkipReason | undefined {
  const stat = fstatSync(descriptor)
  if (stat.isDirectory()) return { how: 'skips', why: 'the path is a directory', isLogged: false }

  if (namedForm === 'gzip' || namedForm === 'snappy') {
    if (hasBytesAt(descriptor, MAGICS[namedForm], 0)) return undefined
    return { how: 'skips', why: `the file is not in ${namedForm} format`, isLogged: false }
  }

  const isLongEnough = stat.size >= MIN_SNAPSHOT_BYTES
  if (isLongEnough && hasBytesAt(descriptor, END_MARKER, stat.size - END_MARKER.length)) return undefined
  return { how: 'skips', why: `the file does not end in 00 00 00 01 2f (${stat.size} bytes)`, isLogged: isLongEnough }
}

function hasBytesAt(descriptor: number, expectedBytes: Buffer, position: number): boolean {
  const buffer = Buffer.alloc(expectedBytes.length)
  const count = readSync(descriptor, buffer, 0, buffer.length, position)
  return buffer.subarray(0, count).equals(expectedBytes)
}
