import { fstatSync, type Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import { deferredFiles } from './deferred-files.ts'

export interface DiskSize {
  /** The file length. */
  readonly apparentBytes: number
  /** The size of the allocated blocks, which is smaller for a sparse file. */
  readonly allocatedBytes: number
}

const STDIN = 0
/** The unit of st_blocks. */
const BLOCK_BYTES = 512

/** The space that a file takes on its disk; 0 for a missing one. */
export const allocatedBytesOf = (stat: Stats | undefined): number => (stat?.blocks ?? 0) * BLOCK_BYTES

/** `-` is standard input. Returns undefined for a pipe or a missing file. */
export async function diskSize(file: string): Promise<DiskSize | undefined> {
  try {
    const stats = file === '-' ? fstatSync(STDIN) : await stat(file)
    if (!stats.isFile()) return undefined
    const allocatedBytes = deferredFiles.get(file)?.allocatedBytes ?? allocatedBytesOf(stats)
    return { apparentBytes: stats.size, allocatedBytes }
  } catch {
    return undefined
  }
}
