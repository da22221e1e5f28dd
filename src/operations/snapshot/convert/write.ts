/* Writes a converted snapshot into a new directory, and reads it back before the directory gets its final name. */

import { join } from 'node:path'
import { fillDirectory } from '../../../datadir/new-directory.ts'
import type { VerifySnapshotResult } from '../../../datadir/read/examine-snapshot.ts'
import type { ReadableSnapshot, ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import { compressPieces } from '../../../datadir/write/compress.ts'
import { verifyWritten } from '../../../datadir/write/verify-written.ts'
import type { Compression } from '../../../io/decompress.ts'
import type { Check } from '../../../support/change.ts'
import { type BlockPlan, blocksOf } from './blocks.ts'
import { convertedBytes } from './converted-bytes.ts'
import type { SelectionCounts } from './count-selection.ts'
import type { Selection } from './selection.ts'

/** What is read, and what the output must contain. */
export interface Conversion {
  readonly snapshot: ReadableSnapshot
  readonly selection: Selection
  readonly counts: SelectionCounts
  /** The blocks that follow the znodes, such as the digest. */
  readonly blocks: BlockPlan
  readonly compression: Compression
  /** The file name of the new snapshot. */
  readonly name: string
  readonly zxid: bigint
  readonly keptSessions: number
}

export async function writeConverted(
  conversion: Conversion,
  options: ReadSnapshotOptions & { readonly output: string },
): Promise<readonly Check[]> {
  const { snapshot, selection, counts, blocks, compression, name } = conversion
  const pieces = convertedBytes(snapshot, selection, (digest) => blocksOf(blocks, counts.block, digest), options)
  return fillDirectory(options, async (directory) => {
    await directory.write(name, async (write) => {
      for await (const piece of compressPieces(pieces, compression)) await write(piece)
    })
    return verifyWritten(join(directory.temporary, name), (written) => isAsPlanned(written, conversion), options)
  })
}

/** Only a digest that is known to differ fails the check, because the output may have none. */
function isAsPlanned(written: VerifySnapshotResult, { counts, keptSessions, zxid }: Conversion): boolean {
  const { nodes, sessions, nameZxid, digest } = written
  return nodes === counts.nodes && sessions === keptSessions && nameZxid === zxid && digest?.match !== false
}
