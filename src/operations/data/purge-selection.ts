/*
 * Selects the files that precede the anchor, which is the oldest snapshot that a purge keeps, and measures what their
 * deletion loses. A stray file has a name that no server generates, and is never deleted.
 */

import { stat } from 'node:fs/promises'
import type { LogFile, SnapshotFile } from '../../datadir/data-files.ts'
import { diskSize } from '../../io/disk-size.ts'
import type { Loss } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { type VerifyLogResult, verifyLogs } from '../log/verify.ts'
import type { PurgeScope } from './purge.ts'
import type { FileToDelete } from './purge-files.ts'

interface OldFiles {
  /** In the order of their deletion. */
  readonly toDelete: readonly FileToDelete[]
  /** The content of the logs among them. */
  readonly deletedLogs: VerifyLogResult | undefined
  readonly strayFindings: readonly Finding[]
}

export async function filesBefore(
  { options, snapshots, logs }: PurgeScope,
  anchor: SnapshotFile,
  keptLogs: readonly LogFile[],
): Promise<OldFiles> {
  const oldSnapshots = snapshots.filter(({ nameZxid }) => nameZxid! < anchor.nameZxid!)
  const oldLogs = logs.filter(({ nameZxid }) => nameZxid! < keptLogs[0]!.nameZxid!)
  const strayFindings = strayFileFindings([...oldSnapshots, ...oldLogs])
  const serverFiles = [...oldSnapshots.reverse(), ...oldLogs].filter(({ stray }) => stray === false)
  const toDelete: FileToDelete[] = []
  for (const { file } of serverFiles) {
    const { size, ino, mtimeMs } = await stat(file)
    // The preallocated end of a log is sparse, so deleting it frees nothing.
    const bytes = Math.min(size, (await diskSize(file))?.allocatedBytes ?? size)
    toDelete.push({ file, bytes, inode: ino, changedMs: mtimeMs })
  }
  const purgedLogs = oldLogs.filter(({ stray }) => stray === false).map(({ file }) => file)
  const deletedLogs = purgedLogs.length === 0 ? undefined : await verifyLogs({ ...options, logPaths: purgedLogs })
  return { toDelete, deletedLogs, strayFindings }
}

function strayFileFindings(files: readonly (SnapshotFile | LogFile)[]): Finding[] {
  return files
    .filter(({ stray }) => stray !== false)
    .map(({ file }) => ({ code: 'purge.foreign', severity: 'info', message: 'kept: not named by a server', file }))
}

export function lossOf(toDelete: readonly FileToDelete[], deletedLogs: VerifyLogResult | undefined): Loss {
  const zxids = deletedLogs?.files.flatMap(({ firstZxid, lastZxid }) =>
    firstZxid === null ? [] : [firstZxid, lastZxid!],
  )
  return {
    txns: deletedLogs?.files.reduce((sum, { records }) => sum + records, 0) ?? 0,
    firstZxid: zxids?.[0] ?? null,
    lastZxid: zxids?.at(-1) ?? null,
    znodes: [],
    bytes: toDelete.reduce((sum, { bytes }) => sum + bytes, 0),
  }
}
