/*
 * Decides whether a started server has loaded the installed files. Pure.
 *
 * Its zxid cannot show that, because clients may write at once, and the replaced tree has a higher zxid too. Its
 * directories can: every start begins a new log, which is named after the first transaction that follows the loaded
 * ones, and a member records the epoch of its leader.
 */
import type { FoundFile, InstalledFiles, NamedFile } from '../../change/install/files.ts'
import { makeSnapshotName } from '../../datadir/names.ts'
import { type Comparison, unknown } from '../../ensemble/restart/compare.ts'
import { epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'

export interface Installed {
  /** The zxid of the installed snapshot. Undefined after an undo, which installs `files.originals`. */
  readonly zxid: bigint | undefined
  /** Every epoch since the start is higher. Null if no epoch was set. */
  readonly acceptedEpoch: number | null
}

export interface LoadEvidence {
  readonly files: InstalledFiles
  readonly isStandalone: boolean
  /** The zxid that the server reported before its files were listed. */
  readonly servedZxid: bigint | null
  /** The server has applied a transaction since it began to serve, and must have logged that. */
  readonly hasLogged: boolean
  /** How its process and its zoo.cfg contradict the directories. Undefined if they cannot be seen. */
  readonly conflicts: readonly string[] | undefined
}

/** The fewest snapshots that autopurge keeps. */
const RETAINED_SNAPSHOTS = 3

export function judgeLoaded(installed: Installed, evidence: LoadEvidence): Comparison {
  const { files, isStandalone } = evidence
  const expected = expectedFiles(installed, files)
  const fault = directoryFault(installed, evidence, expected)
  if (fault !== undefined) return { answer: 'no', why: fault }

  const snapshot = expected.findLast(({ kind }) => kind === 'snapshot')
  const laterSnapshots = files.found.filter(({ kind, zxid }) => kind === 'snapshot' && zxid > (snapshot?.zxid ?? 0n))
  const missing = missingFile(expected, evidence)
  const mayBePurged = laterSnapshots.length >= RETAINED_SNAPSHOTS
  if (mayBePurged && missing !== undefined) {
    return unknown(`the installed ${missing.name} is gone, possibly through a purge`)
  }
  if (missing !== undefined) return { answer: 'no', why: `the installed ${missing.name} is not in its directory` }

  const firstNewLog = files.found.find(({ kind, age }) => kind === 'log' && age !== 'old')
  const wrongStart = isStandalone ? standaloneFault(installed, evidence, expected, firstNewLog) : undefined
  if (wrongStart !== undefined) return { answer: 'no', why: wrongStart }
  if (firstNewLog === undefined && evidence.hasLogged) {
    return { answer: 'no', why: 'it writes its transactions to another directory' }
  }
  return confirmLoaded(installed, evidence, firstNewLog)
}

/**
 * Looks for positive evidence, once nothing contradicts the installation. A standalone server shows the zxid that it has
 * loaded. A member shows that it uses both directories: its new epoch is in dataDir, and its new log in dataLogDir.
 */
function confirmLoaded(installed: Installed, evidence: LoadEvidence, firstNewLog: FoundFile | undefined): Comparison {
  const { conflicts, isStandalone } = evidence
  const showsZxid = installed.zxid !== undefined && (firstNewLog !== undefined || evidence.servedZxid !== null)
  const showsBothDirectories = firstNewLog !== undefined && installed.acceptedEpoch !== null
  const isProven = isStandalone ? showsZxid : showsBothDirectories
  // Conflicts have been ruled out, so a visible process uses the right directories.
  const isProcessVisible = conflicts !== undefined
  if (isProven || isProcessVisible) return { answer: 'yes' }
  return unknown('the files are in place, but zkops cannot see which directories the process uses')
}

function expectedFiles({ zxid }: Installed, { originals }: InstalledFiles): readonly NamedFile[] {
  return zxid === undefined ? originals : [{ name: makeSnapshotName(zxid), kind: 'snapshot', zxid }]
}

const isSameFile = (a: NamedFile, b: NamedFile): boolean => a.kind === b.kind && a.zxid === b.zxid

function directoryFault(
  { zxid, acceptedEpoch }: Installed,
  { files, conflicts = [], isStandalone }: LoadEvidence,
  expected: readonly NamedFile[],
): string | undefined {
  if (conflicts.length > 0) return `it runs on other directories: ${conflicts.join('; ')}`
  if (files.placedMs === undefined) return 'the files were not installed on its host'
  const epochFloor = isStandalone ? null : acceptedEpoch
  // After an undo, a member may receive transactions of an earlier epoch from its leader.
  const hasEarlierEpoch = (file: NamedFile): boolean =>
    zxid !== undefined && epochFloor !== null && epochOf(file.zxid) <= epochFloor
  const foreignFile = files.found.find(
    (file) =>
      (file.age === 'old' || hasEarlierEpoch(file)) && !expected.some((expectedFile) => isSameFile(expectedFile, file)),
  )
  if (foreignFile !== undefined) return `it has ${foreignFile.name}, which is not part of the installed data`
  if (epochFloor !== null && (files.currentEpoch ?? 0) <= epochFloor) {
    return 'it has not recorded a new epoch beside the installed files, so it has loaded others'
  }
  return undefined
}

/**
 * The newest installed snapshot must still exist. A standalone server must also have its last installed log. For a
 * member, any installed log is enough, because its leader may make it truncate the others.
 */
function missingFile(expected: readonly NamedFile[], { files, isStandalone }: LoadEvidence): NamedFile | undefined {
  const snapshot = expected.findLast(({ kind }) => kind === 'snapshot')
  if (snapshot !== undefined && !files.found.some((file) => isSameFile(file, snapshot))) return snapshot
  const logs = expected.filter(({ kind }) => kind === 'log')
  const isKept = (log: NamedFile): boolean =>
    files.found.some((file) => isSameFile(file, log) && (!isStandalone || file.age !== 'new'))
  const candidates = isStandalone ? logs.slice(-1) : logs
  return candidates.some(isKept) ? undefined : logs.at(-1)
}

/** `firstNewLog` is the first log that was written after the installation. */
function standaloneFault(
  { zxid }: Installed,
  { files, servedZxid }: LoadEvidence,
  expected: readonly NamedFile[],
  firstNewLog: FoundFile | undefined,
): string | undefined {
  if (firstNewLog === undefined) {
    const differs = zxid !== undefined && servedZxid !== null && servedZxid !== zxid
    return differs ? `it is at zxid ${hex64(servedZxid)}, but its files end at ${hex64(zxid)}` : undefined
  }
  const isOriginal = firstNewLog.age === 'linked'
  if (!isOriginal && (firstNewLog.firstMs ?? Infinity) < files.placedMs!) {
    return `it has replayed ${firstNewLog.name}, whose transactions are older than the installation`
  }
  // A log is named after its first transaction, which directly follows the last one that the server has loaded.
  const loadedZxid = firstNewLog.zxid - 1n
  if (zxid !== undefined && loadedZxid !== zxid) {
    return `it started at zxid ${hex64(loadedZxid)} instead of ${hex64(zxid)}`
  }
  const newest = expected.at(-1)
  return newest !== undefined && firstNewLog.zxid < newest.zxid
    ? `it started at zxid ${hex64(loadedZxid)}, which is before the installed ${newest.name}`
    : undefined
}
