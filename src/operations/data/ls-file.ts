/*
 * Describes one file for data ls. Without --verify, only the header and both ends of a log are read
 * (datadir/log-ends.ts), and only the bytes of a snapshot that a server checks before loading it. A log that does not
 * end with a record is read in full to classify its end.
 */

import { snapshotSkipReason } from '../../datadir/candidate-snapshot.ts'
import { type SnapshotFile, snapshotFile } from '../../datadir/data-files.ts'
import { logEnds } from '../../datadir/log-ends.ts'
import { examineSnapshot } from '../../datadir/read/examine-snapshot.ts'
import type { DataEntry } from '../../datadir/startup/data-entries.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import { diskSize } from '../../io/disk-size.ts'
import { isKind } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import { verifyLogs } from '../log/verify.ts'
import type { DataLsOptions, ListedFile } from './ls.ts'

export type DescribedFile = Omit<ListedFile, 'loaded'>

type DescribedEntry = { readonly file: DescribedFile; readonly problems: readonly Finding[] }

export async function describeEntry(entry: DataEntry, options: DataLsOptions): Promise<DescribedEntry> {
  const size = await diskSize(entry.file)
  const description = {
    ...entry,
    bytes: size?.apparentBytes ?? null,
    allocatedBytes: size?.allocatedBytes ?? null,
    usedBytes: null,
    firstZxid: null,
    lastZxid: null,
    records: null,
    end: null,
    usable: null,
  }
  try {
    if (entry.kind === 'log') return await describeLog(description, options)
    if (entry.kind === 'snapshot') return await describeSnapshot(description, options)
  } catch (error) {
    if (!isKind(error, 'input')) throw error
    const problem = { code: 'data.unreadable', severity: 'error', message: error.message, file: entry.file } as const
    return { file: { ...description, usable: false }, problems: [problem] }
  }
  return { file: description, problems: [] }
}

async function describeLog(description: DescribedFile, options: DataLsOptions): Promise<DescribedEntry> {
  const ends = options.verify ? undefined : await logEnds(description.file, payloadLimit(options.juteMaxbuffer))
  if (ends !== undefined) {
    const { tail, ...extent } = ends
    return { file: { ...description, ...extent, end: tail }, problems: [] }
  }
  // The whole log is read with --verify, or if its ends alone do not describe it.
  const { files, findings } = await verifyLogs({ ...options, logPaths: [description.file] })
  const { usedBytes, firstZxid, lastZxid, records, tail } = files[0]!
  const usable = tail !== 'damaged' && !hasError(findings)
  const file = { ...description, usedBytes, firstZxid, lastZxid, records, end: tail, usable }
  return { file, problems: findings.filter(({ severity }) => severity !== 'info') }
}

async function describeSnapshot(description: DescribedFile, options: DataLsOptions): Promise<DescribedEntry> {
  const zxids = { firstZxid: description.nameZxid, lastZxid: description.nameZxid }
  const snapshot = snapshotFile(description.file)
  if (!options.verify) {
    const problem = candidateProblem(snapshot)
    // The quick check can rule a snapshot out, but cannot prove that it is usable.
    const usable = problem === undefined ? null : false
    return { file: { ...description, ...zxids, usable }, problems: problem === undefined ? [] : [problem] }
  }
  const { result, isIntact } = await examineSnapshot(snapshot, { ...options, digest: false })
  const usable = isIntact && result.serverAccepts
  const problems = result.findings.filter(({ severity }) => severity !== 'info')
  return { file: { ...description, ...zxids, records: result.nodes, usedBytes: description.bytes, usable }, problems }
}

function candidateProblem(snapshot: SnapshotFile): Finding | undefined {
  const skipReason = snapshotSkipReason(snapshot)
  if (skipReason === undefined) return undefined
  const { file } = snapshot
  if (skipReason.how === 'unreadable') {
    return { code: 'data.unreadable', severity: 'error', message: skipReason.why, file }
  }
  const message = `${skipReason.why}: a server silently skips this snapshot and uses an older one`
  return { code: 'data.snapshot-incomplete', severity: 'warning', message, file }
}
