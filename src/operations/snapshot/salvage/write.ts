/* Writes a salvaged snapshot and the bytes that it rejects. */

import { basename, join } from 'node:path'
import { accessOf, fillDirectory, type NewDirectory } from '../../../datadir/new-directory.ts'
import type { VerifySnapshotResult } from '../../../datadir/read/examine-snapshot.ts'
import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import { openSalvage } from '../../../datadir/salvage-source.ts'
import type { MemberTextFile } from '../../../datadir/write/member-texts.ts'
import { verifyWritten } from '../../../datadir/write/verify-written.ts'
import { openAt } from '../../../io/byte-source.ts'
import { type RangeReader, rangesOf } from '../../../io/range-reader.ts'
import type { Check } from '../../../support/change.ts'
import { contentBytes, type SalvagedContent } from './content.ts'
import type { Intact } from './intact.ts'
import type { Range } from './run-reader.ts'

interface Quarantined extends Range {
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

  const ranges: Range[] = [...lost]
  if (frontDamaged) ranges.unshift({ from: 0, to: nodesAt })
  if (trailer !== null && checksums.wrong > 0) ranges.push({ from: trailer.offset, to: end })
  ranges.push({ from: end, to: bytes })
  const maxBytes = compression === 'none' ? Number.POSITIVE_INFINITY : MAX_DECOMPRESSED_BYTES
  const decompressedRanges = leadingRanges(ranges, maxBytes)
  return [
    ...decompressedRanges.map(({ from, to }) => ({
      from,
      to,
      compressed: false,
      name: fileName('bytes', from, to, name),
    })),
    ...compressionDamage
      .filter(({ from, to }) => to > from)
      .map(({ from, to }) => ({ from, to, compressed: true, name: fileName('packed-bytes', from, to, name) })),
  ]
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
async function writeQuarantined(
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

/** A data directory to be written. */
export interface SalvageDraft {
  readonly content: SalvagedContent
  /** The file name of the snapshot in version-2. */
  readonly name: string
  readonly nodes: number
  readonly zxid: bigint
  readonly texts: readonly MemberTextFile[]
  readonly quarantined: readonly Quarantined[]
  /** Intact nodes whose parents are lost, as a snapshot that no server loads. */
  readonly orphans: { readonly name: string; readonly content: SalvagedContent } | null
}

export interface WriteOptions extends ReadSnapshotOptions {
  readonly output: string
}

/** Verifies the output before renaming it. Throws `input.*` or `stopped.*` after removing the partial output. */
export async function writeSalvaged(draft: SalvageDraft, options: WriteOptions): Promise<readonly Check[]> {
  const { content, name, texts, quarantined, orphans } = draft
  const { output, signal, progress } = options
  return fillDirectory(options, accessOf([content.snapshot.file]), async (directory) => {
    const snapshot = join('version-2', name)
    progress.start(join(output, snapshot), undefined, 'bytes')
    let bytes = 0
    const writeContent = (file: string, salvaged: SalvagedContent) =>
      directory.write(file, async (write) => {
        for await (const piece of contentBytes(salvaged, signal)) {
          await write(piece)
          bytes += piece.length
          progress.update(bytes)
        }
      })
    await writeContent(snapshot, content)
    if (orphans !== null) await writeContent(orphans.name, orphans.content)
    progress.finish()
    for (const { name: file, text } of texts) await directory.write(file, (write) => write(Buffer.from(text)))
    await writeQuarantined(quarantined, content.snapshot, directory, signal)
    const isAsPlanned = ({ digest, nodes, nameZxid }: VerifySnapshotResult) =>
      nodes === draft.nodes && nameZxid === draft.zxid && digest?.match !== false
    return verifyWritten(join(directory.temporary, snapshot), isAsPlanned, options)
  })
}
