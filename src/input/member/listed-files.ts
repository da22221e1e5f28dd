/* The sizes and the order of the files in a member's listing. Pure. */

import { basename } from 'node:path'
import { zxidFromName } from '../../datadir/names.ts'
import { ascending } from '../../support/bigint.ts'
import type { ListedFile } from './remote-files.ts'

/** A file system that compresses reports fewer allocated bytes than a copy needs, so this is an estimate. */
export function spaceFor({ bytes, allocatedBytes }: ListedFile): number {
  return Math.min(bytes, allocatedBytes)
}

export const zxidOf = ({ path }: ListedFile, kind: 'log' | 'snapshot'): bigint | undefined =>
  zxidFromName(basename(path), kind)

export function inZxidOrder(files: readonly ListedFile[], kind: 'log' | 'snapshot'): readonly ListedFile[] {
  const namedFiles = files.filter((file) => zxidOf(file, kind) !== undefined)
  return namedFiles.sort((a, b) => ascending(zxidOf(a, kind)!, zxidOf(b, kind)!))
}
