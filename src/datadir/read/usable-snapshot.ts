import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { DataInput } from '../resolve/input.ts'
import { findSnapshots, whyNotAFile } from '../snapshot-files.ts'
import { examineSnapshot } from './examine-snapshot.ts'
import { skippedSnapshotFinding } from './open-tree.ts'
import type { ReadableSnapshot, ReadSnapshotOptions } from './read-snapshot.ts'

export interface UsableSnapshot {
  readonly snapshot: ReadableSnapshot
  /** The logs that contributed transactions to the snapshot. */
  readonly logs: readonly string[]
  /** Newer snapshots that are damaged, or the problems of a replayed tree. */
  readonly findings: readonly Finding[]
}

/**
 * Selects the snapshot that a command works on. A file is used as it is. For a directory with logs, or if a point in
 * time or a log directory is given, the tree at that point (default: the latest) is presented as a snapshot. For a
 * directory without logs, the snapshots are read to find the newest that is `isIntact`, regardless of server settings.
 * Throws `input.*` if there is none.
 */
export async function usableSnapshot(input: DataInput): Promise<UsableSnapshot> {
  const { kind, location: inputPath, logs, replayed } = input
  if (!replayed && (kind === 'file' || logs.length === 0)) return newestIntactSnapshot(inputPath, input)
  return (await import('./point-in-time-snapshot.ts')).pointInTimeSnapshot(input)
}

async function newestIntactSnapshot(inputPath: string, options: ReadSnapshotOptions): Promise<UsableSnapshot> {
  const found = await findSnapshots(inputPath)
  if (found.length === 1 && found[0]!.file === inputPath) return { snapshot: found[0]!, logs: [], findings: [] }
  const findings: Finding[] = []
  for (const snapshot of found) {
    let reason = whyNotAFile(snapshot.file)
    if (reason === undefined) {
      const { result, isIntact } = await examineSnapshot(snapshot, { ...options, digest: false })
      if (isIntact) return { snapshot, logs: [], findings }
      reason = result.findings[0]!.message
    }
    findings.push(skippedSnapshotFinding({ file: snapshot.file, reason, offset: null, damaged: true }))
  }
  throw new ZkopsError(
    'input.no-snapshots',
    `${inputPath} contains no intact snapshot: ${findings.length} are damaged`,
    {
      file: inputPath,
      hint: `Pass a snapshot file to inspect its content, for example ${found[0]!.file}.`,
    },
  )
}
