/*
 * Simulates the replay of a starting server (FileTxnSnapLog.fastForwardFromEdits) by the rules of its release.
 *
 * 1. The server reads, in name order, the logs that start at or after the next zxid and the last one before it.
 * 2. A log ends at the end of the file, an incomplete record, a length of 0 or a wrong end mark, and the server
 *    silently continues with the next. An invalid checksum, length, type or magic number makes the start fail.
 * 3. Records are skipped until one reaches the next zxid. After that, every record is applied, even with a lower zxid.
 * 4. Since 3.9.4, a gap within an epoch makes the start fail, unless it precedes the first replayed record.
 *
 * The tree is never corrected: a digest mismatch is only reported. The charset of the server's JVM, in which it hashes
 * paths, is inferred from the digests.
 */

import { stringSetOrder } from '../../config/java/hash-order.ts'
import { juteReader } from '../../formats/jute/reader.ts'
import type { DigestBlock } from '../../formats/snapshot/trailer.ts'
import { readTxnHeader, txnAt } from '../../formats/txnlog/decode.ts'
import { pathsOf, textOf } from '../../formats/txnlog/filter.ts'
import { type RecordBatch, scanLog, zxidAt } from '../../formats/txnlog/scan.ts'
import { endFindings, tailOf } from '../../formats/txnlog/tail.ts'
import { openSource } from '../../io/byte-source.ts'
import { maxOf } from '../../support/bigint.ts'
import { adoptCharset, judgeSnapshotMismatch } from '../../tree/digest.ts'
import { REPLAY } from '../../tree/kernel/tree-kernel.ts'
import type { Tree } from '../../tree/tree.ts'
import { logsFrom } from '../data-files.ts'
import { startReading } from '../read/decompressed.ts'
import type { LogDone } from '../read/read-logs.ts'
import type { JudgeOptions, Leak } from './judge-snapshot.ts'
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
import { type ZxidGap, zxidCheck } from './zxid-check.ts'

/** Applies rows [row, end) of a batch; returns the next one, as TreeKernel.replay does. */
export type ApplyRows = (batch: RecordBatch, row: number, end: number, source: number) => number

/**
 * Replays on top of the state that failed snapshots leaked. A closeSession also deletes the leaked paths of its
 * session, even if they now refer to other znodes. Deleting an ephemeral removes its path from the leaked state.
 */
function leakedReplay(tree: Tree, leak: Leak): ApplyRows {
  const { kernel } = tree
  if (leak.paths.size === 0) return (batch, row, end, source) => kernel.replay(row, end, batch.base, source)
  const statAt = (path: string) => tree.lookup(path)?.stat
  return (batch, row, _end, source) => {
    const { header, body } = txnAt(batch, row)
    const { session, zxid } = header
    const paths = [...pathsOf(body)].flatMap((path) => (path === null ? [] : [textOf(path)]))
    const before = paths.map((path) => [path, statAt(path)] as const)
    const next = kernel.replay(row, row + 1, batch.base, source)
    for (const [path, stat] of before) {
      const wasDeleted = stat !== undefined && statAt(path)?.czxid !== stat.czxid
      if (wasDeleted) leak.paths.get(stat.ephemeralOwner)?.delete(path)
    }
    if (body.kind === 'closeSession') {
      for (const path of stringSetOrder(leak.paths.get(session) ?? [])) deletePath(tree, leak, path, zxid)
      leak.paths.delete(session)
    }
    return next
  }
}

/** Returns whether the znode existed. */
export function deletePath({ kernel }: Tree, leak: Leak, path: string, zxid: bigint): boolean {
  const row = kernel.find(new Uint8Array(Buffer.from(path)))
  if (row === 0) leak.touched = true
  else kernel.deleteRow(row, zxid)
  return row !== 0
}

/** A log that was opened. */
export interface ReadLog extends Omit<LogDone, 'kind'> {
  readonly log: NamedLog
  readonly records: number
  readonly firstZxid: bigint | null
  /** None of the log's applied records has a digest, although earlier records did. */
  readonly dropsDigests: boolean
}

export interface Replayed {
  readonly logs: readonly ReadLog[]
  readonly refusal: Refusal | null
  readonly gaps: readonly ZxidGap[]
  readonly gapsOmitted: number
  /** Returns the highest zxid reached in the epoch of `zxid`. Its counter is 0 if that epoch has no records. */
  readonly reachedIn: (zxid: bigint) => bigint
  /** The highest zxid reached. */
  readonly lastZxid: bigint
  readonly applied: number
  /** The number of records whose zxid is not higher than all earlier ones. */
  readonly repeated: number
  /** Some transactions targeted a missing znode, and no digest confirms that this was only due to a fuzzy snapshot. */
  readonly hasUnexplainedFailures: boolean
  readonly digests: {
    readonly compared: number
    readonly mismatches: number
    /** `header` is the transaction header as servers log it. */
    readonly firstMismatch: { readonly zxid: bigint; readonly header: string } | null
  }
  readonly snapshotDigest: 'right' | 'wrong' | 'stale' | null
}

export interface ReplayFrom {
  /** The zxid in the snapshot's name; 0 without a snapshot. */
  readonly zxid: bigint
  readonly digest: DigestBlock | null
  readonly leak: Leak
}

export async function replayLogs(
  tree: Tree,
  all: readonly NamedLog[],
  from: ReplayFrom,
  options: JudgeOptions,
): Promise<Replayed> {
  const { settings, signal, progress, fixes } = options
  const { kernel } = tree
  // The increment overflows like a Java long.
  const first = maxOf(0n, BigInt.asIntN(64, from.zxid + 1n))
  const logs = logsFrom(all, first) as readonly NamedLog[]
  const { digest } = from
  const usable = settings.digests && digest !== null && digest.zxid > 0n && digest.version === 2
  const awaited = usable && digest.zxid > from.zxid ? { zxid: digest.zxid, value: digest.value } : null
  const matches = (value: bigint): boolean => value === kernel.digest() || adoptCharset(kernel, value)
  let snapshotMatches = usable && digest.zxid === from.zxid ? matches(digest.value) : null
  kernel.openReplay({ from: first, awaited })
  const apply = leakedReplay(tree, from.leak)
  const order = zxidCheck(from.zxid, settings)
  const read: ReadLog[] = []
  let firstMismatch: Replayed['digests']['firstMismatch'] = null
  let refusal: Refusal | null = null
  let started = false

  for (const [i, log] of logs.entries()) {
    const source = options.denied?.has(log.file)
      ? deniedRefusal('data.unreadable', log.file)
      : await openSource(log.file, signal).catch((error) => openFailureRefusal(error, log))
    if ('code' in source) {
      refusal = source
      break
    }
    const before = kernel.state()
    let records = 0
    let firstZxid: bigint | null = null
    let lastZxid: bigint | null = null
    try {
      if (source.compression !== 'none') {
        refusal = compressedLogRefusal(log)
        break
      }
      startReading(progress, log.file, source)
      let bytesRead = 0
      const batches = scanLog(
        kernel.log,
        async (into) => {
          const count = await source.read(into)
          for (const { offset, value } of fixes?.get(log.file) ?? []) {
            if (offset >= bytesRead && offset < bytesRead + count) into[offset - bytesRead] = value
          }
          progress.update((bytesRead += count))
          return count
        },
        { limit: settings.limit, passCloseSession: !settings.closeLists },
      )
      let next = await batches.next()
      for (; !next.done; next = await batches.next()) {
        const batch = next.value
        firstZxid ??= zxidAt(batch, 0)
        lastZxid = zxidAt(batch, batch.count - 1)
        records += batch.count
        if (refusal !== null) continue
        let row = 0
        if (!started) {
          while (row < batch.count && zxidAt(batch, row) < first) row++
          started = row < batch.count
        }
        const checked = order.batch(batch, row, log)
        refusal = checked.refusal
        const unreadable = kernel.state().ignored.unreadable
        for (let at = row; at < checked.end; ) {
          at = apply(batch, at, checked.end, 1 + i)
          const { stop, expected } = kernel.state()
          if (!settings.digests || stop !== REPLAY.mismatch || firstMismatch !== null) continue
          if (!matches(expected)) {
            firstMismatch = mismatchAt(batch, at - 1)
          } else {
            kernel.setMatching()
            if (expected === awaited?.value) snapshotMatches = true
          }
        }
        const { listMissingAt, ignored } = kernel.state()
        if (ignored.unreadable > unreadable) refusal = pathRefusal(batch, row, checked.end, log) ?? refusal
        if (!settings.ignoresRootQuota) refusal = rootQuotaRefusal(tree, batch, first, log) ?? refusal
        if (settings.looksUpAcls && listMissingAt !== null) refusal ??= aclRefusal(listMissingAt, log)
      }
      const end = next.value
      const isLast = i === logs.length - 1
      const { undigested, compared } = kernel.state()
      const dropsDigests = undigested > before.undigested && compared === before.compared && compared > 0
      const context = { file: log.file, isLast, lastZxid, juteMaxbuffer: settings.juteMaxbuffer }
      read.push({
        log,
        end,
        tail: tailOf(end),
        records,
        firstZxid,
        lastZxid,
        findings: endFindings(end, context),
        dropsDigests: dropsDigests && settings.digests,
      })
      refusal ??= endRefusal(end, log, isLast, lastZxid, settings)
    } finally {
      await source.close()
    }
    if (refusal !== null) break
  }
  progress.finish()
  const chain = { juteMaxbuffer: settings.juteMaxbuffer, signal, isInSnapshot: (zxid: bigint) => zxid <= from.zxid }
  const opened = read.map(({ log }) => log)
  for (const [i, one] of read.entries()) read[i] = await judgedInChain(one, opened, chain)
  const state = kernel.state()
  const compared = settings.digests ? state.compared : 0
  if (awaited !== null && state.snapshotDigest !== 'waiting') snapshotMatches ??= state.snapshotDigest === 'right'
  const mismatch = judgeSnapshotMismatch(compared - state.mismatches, state.mismatches > 0)
  return {
    logs: read,
    refusal,
    ...order.result(),
    lastZxid: maxOf(from.zxid, state.lastZxid),
    applied: state.applied,
    hasUnexplainedFailures: state.ignored.noNode > 0 && (compared === 0 || state.mismatches + state.undigested > 0),
    digests: { compared, mismatches: settings.digests ? state.mismatches : 0, firstMismatch },
    snapshotDigest: snapshotMatches === null ? null : snapshotMatches ? 'right' : mismatch,
  }
}

function mismatchAt(batch: RecordBatch, row: number): Replayed['digests']['firstMismatch'] {
  const { session, cxid, zxid, timeMs, type } = readTxnHeader(juteReader(batch.bytes, batch.table[2 * row]! + 12))
  return { zxid, header: [session, cxid, zxid, timeMs, type].join() }
}
