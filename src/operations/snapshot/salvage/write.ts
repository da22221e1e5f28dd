/* Writes the data directory of a salvage: the snapshot, myid and the epoch files, and the quarantined data. */

import { join } from 'node:path'
import { fillDirectory } from '../../../datadir/new-directory.ts'
import type { VerifySnapshotResult } from '../../../datadir/read/examine-snapshot.ts'
import type { ReadSnapshotOptions } from '../../../datadir/read/read-snapshot.ts'
import type { MemberTextFile } from '../../../datadir/write/member-texts.ts'
import { verifyWritten } from '../../../datadir/write/verify-written.ts'
import type { Check } from '../../../support/change.ts'
import { contentBytes, type SalvagedContent } from './content.ts'
import { type Quarantined, writeQuarantined } from './quarantine.ts'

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
  return fillDirectory(options, async (directory) => {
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
