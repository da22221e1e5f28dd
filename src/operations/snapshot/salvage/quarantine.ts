/* Keeps the bytes that a salvage rejects. Each range of the damaged snapshot becomes one file in quarantine/. */

import { basename, join } from 'node:path'
import type { NewDirectory } from '../../../datadir/new-directory.ts'
import { openSalvage } from '../../../datadir/salvage-source.ts'
import { openAt } from '../../../io/byte-source.ts'
import { type RangeReader, rangesOf } from '../../../io/range-reader.ts'
import type { Intact } from './intact.ts'
import type { Range } from './run-reader.ts'

export interface Quarantined extends Range {
  /** Relative to the output directory. Servers ignore such names. */
  readonly name: string
  readonly compressed: boolean
}

/** A small compressed file could fill the disk, so data beyond this limit is not copied. */
const MAX_DECOMPRESSED_BYTES = 1 << 30

export function quarantineOf(intact: Intact): readonly Quarantined[] {
  const { snapshot, compression, compressionDamage } = intact
  const snapshotName = snapshot.file === '-' ? 'stdin' : basename(snapshot.file)
  const maxBytes = compression === 'none' ? Number.POSITIVE_INFINITY : MAX_DECOMPRESSED_BYTES

  const files: Quarantined[] = []
  for (const { from, to } of leadingRanges(rejectedRanges(intact), maxBytes)) {
    files.push({ from, to, compressed: false, name: fileName('bytes', from, to, snapshotName) })
  }
  for (const { from, to } of compressionDamage) {
    if (to > from) files.push({ from, to, compressed: true, name: fileName('packed-bytes', from, to, snapshotName) })
  }
  return files
}

/** In file order: the sections before the znodes if damaged, the lost ranges, a damaged trailer, and any extra bytes. */
function rejectedRanges({ survey, checksums }: Intact): Range[] {
  const { front, nodesAt, lost, trailer, bytes } = survey
  const isFrontDamaged = front.header !== 'whole' || front.sessions !== 'whole' || front.acls !== 'whole'
  const end = trailer === null ? bytes : trailer.offset + trailer.bytes

  const ranges: Range[] = [...lost]
  if (isFrontDamaged) ranges.unshift({ from: 0, to: nodesAt })
  if (trailer !== null && checksums.wrong > 0) ranges.push({ from: trailer.offset, to: end })
  ranges.push({ from: end, to: bytes })
  return ranges
}

/** The first non-empty ranges that fit in `maxBytes` together. */
function leadingRanges(ranges: readonly Range[], maxBytes: number): Range[] {
  const leading: Range[] = []
  let bytes = 0
  for (const range of ranges.filter(({ from, to }) => to > from)) {
    bytes += range.to - range.from
    if (bytes > maxBytes) break
    leading.push(range)
  }
  return leading
}

function fileName(kind: string, from: number, to: number, snapshotName: string): string {
  return join('quarantine', `${kind}-${from}-${to}.${snapshotName}`)
}

/**
 * Saves the rejected bytes of a damaged snapshot as separate files. Offsets refer to the decompressed data, except for
 * ranges that cannot be decompressed, which are copied from the compressed file. The ranges must be in order. Throws
 * `input.*` and `stopped.*`.
 */
export async function writeQuarantined(
  ranges: readonly Quarantined[],
  { file, namedForm }: Intact['snapshot'],
  directory: NewDirectory,
  signal: AbortSignal,
): Promise<void> {
  let decompressingReader: RangeReader | undefined
  let rawReader: RangeReader | undefined
  try {
    for (const { name, from, to, compressed } of ranges) {
      await directory.write(name, async (write) => {
        if (compressed) {
          rawReader ??= rangesOf(file, await openAt(file, 0, signal))
          await rawReader.copy(from, to, write)
        } else {
          decompressingReader ??= rangesOf(file, await openSalvage(file, namedForm, signal))
          await decompressingReader.copy(from, to, write)
        }
      })
    }
  } finally {
    await decompressingReader?.close()
    await rawReader?.close()
  }
}
