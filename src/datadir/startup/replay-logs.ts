/*
 * Simulates the replay of a starting server (FileTxnSnapLog.fastForwardFromEdits) by the rules of its release.
 *
 * 1. The server reads, in name order, the logs that start at or after the next zxid and the last one before it.
 * 2. A log ends at the end of the file, an incomplete record, a length of 0 or a wrong end mark, and the server
 *    silently continues with the next. An invalid checksum, length, type or magic number makes the start fail.
 * 3. Records are skipped until one reaches the next zxid. After that, every record is applied, even with a lower zxid.
 * 4. Since 3.9.4, a gap within an epoch makes the start fail, unless it precedes the first replayed record.
 */

import type { DigestBlock } from '../../formats/snapshot/trailer.ts'
import { endFindings } from '../../formats/txnlog/end-findings.ts'
import { type RecordBatch, scanLog, zxidAt } from '../../formats/txnlog/scan.ts'
import { tailOf } from '../../formats/txnlog/tail.ts'
import { type ByteSource, openSource } from '../../io/byte-source.ts'
import { maxOf } from '../../support/bigint.ts'
import type { Tree } from '../../tree/tree.ts'
import { logsFrom } from '../data-files.ts'
import { startReading } from '../read/decompressed.ts'
import type { LogDone } from '../read/read-logs.ts'
import { DigestCheck, type DigestResults } from './digest-check.ts'
import type { JudgeOptions, Leak } from './judge-snapshot.ts'
import { type ApplyRows, leakedReplay } from './leaked-replay.ts'
import type { NamedLog } from './listing.ts'
import {
  aclRefusal,
  compressedLogRefusal,
  deniedRefusal,
  endRefusal,
  openFailureRefusal,
  type Refusal,
} from './log-refusals.ts'
import { pathRefusal, rootQuotaRefusal } from './path-refusal.ts'
import { judgedInChain } from './replaced-damage.ts'
import { ZxidCheck, type ZxidSequence } from './zxid-check.ts'

/** A log that was opened. */
export interface ReadLog extends Omit<LogDone, 'kind'> {
  readonly log: NamedLog
  readonly records: number
  readonly firstZxid: bigint | null
  /** None of the log's applied records has a digest, although earlier records did. */
  readonly dropsDigests: boolean
}

export interface Replayed extends ZxidSequence, DigestResults {
  readonly logs: readonly ReadLog[]
  readonly refusal: Refusal | null
  /** The highest zxid reached. */
  readonly lastZxid: bigint
  /** Some transactions targeted a missing znode, and no digest confirms that this was only due to a fuzzy snapshot. */
  readonly hasUnexplainedFailures: boolean
}

export interface ReplayFrom {
  /** The zxid in the snapshot's name; 0 without a snapshot. */
  readonly zxid: bigint
  readonly digest: DigestBlock | null
  readonly leak: Leak
}

export async function replayLogs(
  tree: Tree,
  allLogs: readonly NamedLog[],
  from: ReplayFrom,
  options: JudgeOptions,
): Promise<Replayed> {
  const { settings, signal, progress } = options
  // The increment overflows like a Java long.
  const resumeZxid = maxOf(0n, BigInt.asIntN(64, from.zxid + 1n))
  const logs = logsFrom(allLogs, resumeZxid) as readonly NamedLog[]
  const replay = new ServerReplay(tree, from, resumeZxid, options)
  const readLogs: ReadLog[] = []
  for (const [i, log] of logs.entries()) {
    // The snapshot is source 0.
    const sourceNumber = 1 + i
    const outcome = await replay.replayLog(log, sourceNumber, i === logs.length - 1)
    if (outcome !== undefined) readLogs.push(outcome)
    if (replay.refusal !== null) break
  }
  progress.finish()

  const chainOptions = {
    juteMaxbuffer: settings.juteMaxbuffer,
    signal,
    isInSnapshot: (zxid: bigint) => zxid <= from.zxid,
  }
  const openedLogs = readLogs.map(({ log }) => log)
  for (const [i, log] of readLogs.entries()) readLogs[i] = await judgedInChain(log, openedLogs, chainOptions)
  return { logs: readLogs, ...replay.result() }
}

/** The state of a replay that carries over from one log to the next. */
class ServerReplay {
  refusal: Refusal | null = null
  private readonly tree: Tree
  private readonly snapshotZxid: bigint
  /** Records are skipped until one reaches this zxid. */
  private readonly resumeZxid: bigint
  private readonly options: JudgeOptions
  private readonly apply: ApplyRows
  private readonly zxidCheck: ZxidCheck
  private readonly digestCheck: DigestCheck
  private hasStarted = false

  constructor(tree: Tree, { zxid, digest, leak }: ReplayFrom, resumeZxid: bigint, options: JudgeOptions) {
    this.tree = tree
    this.snapshotZxid = zxid
    this.resumeZxid = resumeZxid
    this.options = options

    this.digestCheck = new DigestCheck(tree, zxid, digest, options.settings.digests)
    tree.kernel.openReplay({ from: resumeZxid, awaited: this.digestCheck.awaitedDigest })
    this.apply = leakedReplay(tree, leak)
    this.zxidCheck = new ZxidCheck(zxid, options.settings)
  }

  /** Sets `refusal` if the log makes the start fail. Returns undefined if the server cannot read the log at all. */
  async replayLog(log: NamedLog, sourceNumber: number, isLast: boolean): Promise<ReadLog | undefined> {
    const { denied, signal, progress } = this.options
    const source = denied?.has(log.file)
      ? deniedRefusal('data.unreadable', log.file)
      : await openSource(log.file, signal).catch((error) => openFailureRefusal(error, log))
    if (isRefusal(source)) {
      this.refusal = source
      return undefined
    }
    try {
      if (source.compression !== 'none') {
        this.refusal = compressedLogRefusal(log)
        return undefined
      }
      startReading(progress, log.file, source)
      return await this.replayRecords(readerWithFixes(source, log, this.options), log, sourceNumber, isLast)
    } finally {
      await source.close()
    }
  }

  result(): Omit<Replayed, 'logs'> {
    const state = this.tree.kernel.state()
    return {
      refusal: this.refusal,
      ...this.zxidCheck.result(),
      lastZxid: maxOf(this.snapshotZxid, state.lastZxid),
      hasUnexplainedFailures: state.ignored.noNode > 0 && !this.digestCheck.confirmsTree(state),
      ...this.digestCheck.result(state),
    }
  }

  /** After a refusal, the rest of the log is still read, so that its extent can be reported. */
  private async replayRecords(
    read: ByteSource['read'],
    log: NamedLog,
    sourceNumber: number,
    isLast: boolean,
  ): Promise<ReadLog> {
    const { settings } = this.options
    const { kernel } = this.tree
    const initialState = kernel.state()
    let records = 0
    let firstZxid: bigint | null = null
    let lastZxid: bigint | null = null
    const batches = scanLog(kernel.log, read, { limit: settings.limit, passCloseSession: !settings.closeLists })
    let next = await batches.next()
    for (; !next.done; next = await batches.next()) {
      const batch = next.value
      firstZxid ??= zxidAt(batch, 0)
      lastZxid = zxidAt(batch, batch.count - 1)
      records += batch.count
      this.refusal ??= this.replayBatch(batch, log, sourceNumber)
    }

    const end = next.value
    const dropsDigests = this.digestCheck.haveDigestsStopped(initialState, kernel.state())
    const context = { file: log.file, isLast, lastZxid, juteMaxbuffer: settings.juteMaxbuffer }
    this.refusal ??= endRefusal(end, log, isLast, lastZxid, settings)
    return {
      log,
      end,
      tail: tailOf(end),
      records,
      firstZxid,
      lastZxid,
      findings: endFindings(end, context),
      dropsDigests,
    }
  }

  private replayBatch(batch: RecordBatch, log: NamedLog, sourceNumber: number): Refusal | null {
    const { tree, resumeZxid } = this
    const { kernel } = tree
    const { settings } = this.options
    const row = this.firstRowToApply(batch)
    const checked = this.zxidCheck.batch(batch, row, log)
    const unreadableBefore = kernel.state().ignored.unreadable
    // `checked.end` is the row that the zxid check refuses, or the end of the batch. `apply` returns early, just after
    // a record whose digest differs, so that record is the row before `at`.
    for (let at = row; at < checked.end;) {
      at = this.apply(batch, at, checked.end, sourceNumber)
      this.digestCheck.recordAnyMismatch(batch, at - 1)
    }

    // The rows that were applied precede the one that the zxid check refuses, so an invalid path takes precedence.
    let { refusal } = checked
    const { listMissingAt, ignored } = kernel.state()
    if (ignored.unreadable > unreadableBefore) refusal = pathRefusal(batch, row, checked.end, log) ?? refusal
    if (!settings.ignoresRootQuota) refusal = rootQuotaRefusal(tree, batch, resumeZxid, log) ?? refusal
    if (settings.looksUpAcls && listMissingAt !== null) refusal ??= aclRefusal(listMissingAt, log)
    return refusal
  }

  private firstRowToApply(batch: RecordBatch): number {
    if (this.hasStarted) return 0
    let row = 0
    while (row < batch.count && zxidAt(batch, row) < this.resumeZxid) row++
    this.hasStarted = row < batch.count
    return row
  }
}

function isRefusal(source: ByteSource | Refusal): source is Refusal {
  return 'code' in source
}

/** Reads a log as it would be after the byte corrections of a planned repair, and reports the progress. */
function readerWithFixes(source: ByteSource, log: NamedLog, { fixes, progress }: JudgeOptions): ByteSource['read'] {
  let bytesRead = 0
  return async (into) => {
    const count = await source.read(into)
    for (const { offset, value } of fixes?.get(log.file) ?? []) {
      if (offset >= bytesRead && offset < bytesRead + count) into[offset - bytesRead] = value
    }
    bytesRead += count
    progress.update(bytesRead)
    return count
  }
}
