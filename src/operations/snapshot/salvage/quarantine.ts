/*
 * Saves the rejected bytes of a damaged snapshot as separate files. Offsets refer to the decompressed data, except for
 * ranges that cannot be decompressed, which are copied from the compressed file.
 */
import { basename, join } from 'node:path'
import type { NewDirectory } from '../../../datadir/new-directory.ts'
import { openSalvage } from '../../../datadir/salvage-source.ts'
import { openAt } from '../../../io/byte-source.ts'
import { type RangeReader, rangesOf } from '../../../io/range-reader.ts'
import type { Range } from './content.ts'
import type { Intact } from './intact.ts'

export interface Quarantined extends Range {
  /** Relative to the output directory. Servers ignore such names. */
  readonly name: string
  readonly compressed: boolean
}

/** A small compressed file could fill the disk, so data beyond this limit is not copied. */
const MAX_DECOMPRESSED_BYTES = 1 << 30

export function quarantineOf({
  snapshot,
  compression,
  survey,
  compressionDamage,
  checksums,
}: Intact): readonly Quarantined[] {
  const { front, nodesAt, lost, trailer, bytes } = survey
  const name = snapshot.file === '-' ? 'stdin' : basename(snapshot.file)
  const frontDamaged = front.header !== 'whole' || front.sessions !== 'whole' || front.acls !== 'whole'
  const end = trailer === null ? bytes : trailer.offset + trailer.bytes
  const ranges: Range[] = [
    ...(frontDamaged ? [{ from: 0, to: nodesAt }] : []),
    ...lost,
    ...(trailer !== null && checksums.wrong > 0 ? [{ from: trailer.offset, to: end }] : []),
    { from: end, to: bytes },
  ]
  let remainingBytes = compression === 'none' ? Number.POSITIVE_INFINITY : MAX_DECOMPRESSED_BYTES
  const decompressed = ranges.filter(({ from, to }) => to > from && (remainingBytes -= to - from) >= 0)
  return [
    ...decompressed.map(({ from, to }) => ({ from, to, compressed: false, name: fileName('bytes', from, to, name) })),
    ...compressionDamage
      .filter(({ from, to }) => to > from)
      .map(({ from, to }) => ({ from, to, compressed: true, name: fileName('packed-bytes', from, to, name) })),
  ]
}

function fileName(kind: string, from: number, to: number, snapshotName: string): string {
  return join('quarantine', `${kind}-${from}-${to}.${snapshotName}`)
}

/** The ranges must be in order. Throws `input.*` and `stopped.*`. */
export async function writeQuarantined(
  ranges: readonly Quarantined[],
  { file, namedForm }: Intact['snapshot'],
  directory: NewDirectory,
  signal: AbortSignal,
): Promise<void> {
  let decompressed: RangeReader | undefined
  let raw: RangeReader | undefined
  try {
    for (const { name, from, to, compressed } of ranges) {
      await directory.write(name, async (write) => {
        if (compressed) raw ??= rangesOf(file, await openAt(file, 0, signal))
        else decompressed ??= rangesOf(file, await openSalvage(file, namedForm, signal))
        await (compressed ? raw! : decompressed!).copy(from, to, write)
      })
    }
  } finally {
    await decompressed?.close()
    await raw?.close()
  }
}
