/*
 * Whether the files of a running server have everything that it has in memory. Pure.
 *
 * A start loads the newest snapshot and replays the logs after it. Listings show a missing snapshot, a missing first
 * log and a missing current log. Damage, and a log that is missing between two others, show only in a simulated start.
 */

import { posix } from 'node:path'
import type { Release } from '../../config/release.ts'
import { type DataFile, filesOf } from '../../datadir/access/start-evidence.ts'
import { zxidFromName } from '../../datadir/names.ts'
import { loaderSettings } from '../../datadir/startup/settings.ts'
import { counterOf, follows } from '../../formats/zxid.ts'
import { isInQuorum, type MemberResponse } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import { isUnknownStart, nextStartOf, propertiesOf, SLACK_MS } from '../preflight/next-start.ts'
import type { Survey } from '../survey/model.ts'
import {
  directoriesInUse,
  isVisible,
  pathInUse,
  type SurveyedServer,
  seesOwnFiles,
  type UsedDirectories,
} from './directories.ts'

/** The result of a start that was simulated after the server's response. */
export type Loaded =
  | { readonly damage: string }
  | { readonly lastZxid: bigint; readonly firstLostZxid?: bigint | undefined }

export interface FileEvidence extends SurveyedServer {
  /** The release that is running. */
  readonly release: Release
  readonly loaded?: Loaded | undefined
}

export type FilesVerdict =
  | { readonly answer: 'yes' }
  | { readonly answer: 'unknown'; readonly why: string }
  | { readonly answer: 'no'; readonly why: string; readonly isAssumed: boolean }

interface NamedFile {
  readonly file: DataFile
  readonly zxid: bigint
}

/** The files that a start would load, and the zxid that they have to reach. */
interface Chain {
  readonly used: UsedDirectories
  readonly snapshot: NamedFile | undefined
  /** Newest first. */
  readonly logs: readonly NamedFile[]
  /** The zxid that the server serves, if known. */
  readonly zxid: bigint | undefined
}

/** The highest znode count that a new server reports. */
const SYSTEM_ZNODES = 5
/** The zxid of a new ensemble after its first election. */
const FIRST_EPOCH_ZXID = 1n << 32n

/** Whether the server reports that it has no persistent znode of an application. */
export function hasEmptyTree(answer: MemberResponse | null | undefined): boolean {
  const znodes = answer?.metrics.get('znode_count')
  const ephemerals = answer?.metrics.get('ephemerals_count') ?? 0
  return znodes !== undefined && znodes - ephemerals <= SYSTEM_ZNODES
}

export function judgeFiles(evidence: FileEvidence): FilesVerdict {
  const { answer, survey, release, loaded } = evidence
  if (!seesOwnFiles(evidence)) return { answer: 'unknown', why: 'its data directory was not found' }
  const used = directoriesInUse(evidence, release)
  if (used?.snapshots.dataFiles === undefined || used.logs.dataFiles === undefined) {
    return { answer: 'unknown', why: 'cannot list the data directory' }
  }
  const zxid = servedZxid(answer)
  // A process that is only starting has nothing in memory that it did not read from its files.
  if (zxid === undefined && !survey.process?.openLogs.length) return { answer: 'unknown', why: 'its zxid is unknown' }

  const snapshot = filesOf(used.snapshots, 'snapshot').find(({ file }) => !isKnownEmpty(file))
  const chain = { used, snapshot, logs: filesOf(used.logs, 'log'), zxid }
  const why = whyIncomplete(evidence, chain)
  if (why === undefined) {
    const isConfirmedBySimulation = loaded !== undefined && zxid !== undefined
    const isChecked = isConfirmedBySimulation || hasCurrentLog(survey, chain)
    return isChecked ? { answer: 'yes' } : { answer: 'unknown', why: 'its current transaction log was not identified' }
  }
  if (!belongToServer(evidence, chain)) {
    return { answer: 'unknown', why: 'the files may not be those of the running server' }
  }
  return { answer: 'no', why, isAssumed: used.isAssumed }
}

/** A file that stat could not examine is listed with the size and the time 0, and may have content. */
const isKnownEmpty = ({ bytes, modifiedMs }: DataFile): boolean => bytes === 0 && modifiedMs > 0

/** The first sign that a start would not restore the server's tree. */
function whyIncomplete(evidence: FileEvidence, chain: Chain): string | undefined {
  const lostLog = lostOpenLog(evidence.survey, chain)
  if (lostLog !== undefined) return lostLog

  const { snapshot, zxid } = chain
  const missingFile = snapshot === undefined ? missingSnapshot(evidence, chain) : missingLog(evidence, chain, snapshot)
  if (missingFile !== undefined) return missingFile
  return evidence.loaded === undefined ? undefined : shortfall(evidence.loaded, zxid)
}

/** Without the process, files may be an old copy, unless the server names their directory. */
function belongToServer(evidence: FileEvidence, { used, snapshot, logs }: Chain): boolean {
  const { survey } = evidence
  if (![used.snapshots, used.logs].every((directory) => isVisible(directory, survey))) return false
  if (survey.process !== undefined) return true
  // Empty directories cannot be an old copy.
  if (snapshot === undefined && logs.length === 0) return true
  return survey.state === 'unknown' && pathInUse(evidence, 'dataLogDir') !== undefined
}

/** The zxid of a member that is syncing or read-only can be ahead of its files. */
const servedZxid = (answer: MemberResponse | null): bigint | undefined =>
  answer?.state === 'standalone' || isInQuorum({ answer }) ? (answer?.zxid ?? undefined) : undefined

/** A zxid whose counter is 0, such as 0x500000000, marks the start of an epoch, and is in no log. */
const isTransactionAfter = (zxid: bigint | undefined, last: bigint): zxid is bigint =>
  zxid !== undefined && zxid > last && counterOf(zxid) > 0n

/** A server keeps appending to a log that was deleted or moved. The log before a roll stays open for a moment. */
function lostOpenLog({ process }: Survey, { logs, used }: Chain): string | undefined {
  const zxidOf = (path: string): bigint => zxidFromName(posix.basename(path), 'log') ?? 0n
  const currentLog = process?.openLogs.toSorted((a, b) => Number(zxidOf(b.path) - zxidOf(a.path)))[0]
  if (currentLog === undefined) return undefined
  if (currentLog.isDeleted) return `it writes to ${currentLog.path}, which was deleted`
  const isListed = logs.some(({ file }) => file.name === posix.basename(currentLog.path))
  return isListed ? undefined : `it writes to ${currentLog.path}, which is not in ${used.logs.store.path}`
}

function missingSnapshot(evidence: FileEvidence, { used, logs, zxid }: Chain): string | undefined {
  const { id, answer, survey, release } = evidence
  const oldestLog = logs.at(-1)
  if (oldestLog === undefined) {
    const hasWrites = isTransactionAfter(zxid, 0n) || (answer?.metrics.get('znode_count') ?? 0) > SYSTEM_ZNODES
    return hasWrites ? `${used.snapshots.store.path} has no snapshot, and no transaction log is left` : undefined
  }
  const next = nextStartOf(id, survey)
  const mayStartFromLogs = isUnknownStart(next) || loaderSettings(release, 'quorum', propertiesOf(next)).trustEmpty
  // Several elections can precede the first transaction of an ensemble.
  const logsBeginAtFirstWrite = counterOf(oldestLog.zxid) === 1n
  return mayStartFromLogs && logsBeginAtFirstWrite ? undefined : `${used.snapshots.store.path} has no snapshot`
}

function missingLog(evidence: FileEvidence, { used, logs, zxid }: Chain, snapshot: NamedFile): string | undefined {
  const oldestLog = logs.at(-1)
  const why = `${used.logs.store.path} lacks transactions that follow ${snapshot.file.name}`
  const hasGapAfterSnapshot = oldestLog !== undefined && !follows(snapshot.zxid, oldestLog.zxid)
  if (hasGapAfterSnapshot) return why

  const needsLog = isTransactionAfter(zxid, snapshot.zxid)
  if (!needsLog) return undefined
  return oldestLog === undefined || lacksOwnLog(evidence, used) ? why : undefined
}

/**
 * Detects a deleted log when the open files of the process cannot be listed. A server that has logged a transaction
 * since its start must have a log that was modified since then. An unknown time (0) counts as recent.
 */
function lacksOwnLog({ answer, survey: { process } }: FileEvidence, { snapshots, logs }: UsedDirectories): boolean {
  if (process?.startedAtMs === undefined || process.openLogs.length > 0) return false
  const isSinceStart = ({ modifiedMs }: DataFile): boolean =>
    modifiedMs === 0 || modifiedMs >= process.startedAtMs! - SLACK_MS
  // A standalone server gets past its own snapshot only by logging.
  const hasLogged = answer?.state === 'standalone' || (answer?.metrics.get('cnt_fsynctime') ?? 0) > 0
  // A file from the start shows that the clock has not been changed since.
  const hasStartFile = snapshots.dataFiles!.some(
    (file) => /^(snapshot\.|currentEpoch$)/.test(file.name) && isSinceStart(file),
  )
  return hasLogged && hasStartFile && !filesOf(logs, 'log').some(({ file }) => isSinceStart(file))
}

function shortfall(loaded: Loaded, zxid: bigint | undefined): string | undefined {
  if ('damage' in loaded) return `a start fails on its files (${loaded.damage})`
  const { lastZxid, firstLostZxid } = loaded
  if (isTransactionAfter(zxid, lastZxid)) return `it serves ${hex64(zxid)}, but its files reach only ${hex64(lastZxid)}`
  const isLost = firstLostZxid !== undefined && firstLostZxid <= (zxid ?? lastZxid)
  return isLost ? `a start drops transactions from ${hex64(firstLostZxid)} on` : undefined
}

/**
 * Whether the log that the server writes is known to be in place, or is not needed. If no open log is visible, the
 * change time of the directory decides: deleting a log would have moved it past the last write to the remaining files.
 */
function hasCurrentLog({ process, paths }: Survey, { used: { logs }, snapshot, zxid }: Chain): boolean {
  // Without a snapshot and a log, this point is reached only by a server that has had no transaction.
  const isNew = snapshot === undefined && filesOf(logs, 'log').length === 0
  const hasNothingToLog = zxid === 0n || zxid === FIRST_EPOCH_ZXID || zxid === snapshot?.zxid
  if (process?.openLogs.length || isNew || hasNothingToLog) return true

  const writtenMs = Math.max(process?.startedAtMs ?? 0, ...logs.dataFiles!.map(({ modifiedMs }) => modifiedMs))
  return (paths.get(logs.store.path)?.changedMs ?? Infinity) <= writtenMs + SLACK_MS
}
