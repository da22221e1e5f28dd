/*
 * log session: the history of one session.
 *
 * 1. The session's records are yielded as in `log dump`.
 * 2. Its start, its end and its ephemeral znodes are tracked in the same pass. Deletes by other sessions are examined
 *    only while it owns ephemeral znodes. Records outside the window are counted but not yielded.
 *
 * Memory use is constant, apart from the ephemeral znodes.
 */

import { type HistoryLogEnd, type HistoryWindow, inWindow, readLogHistory } from '../../datadir/history/read-history.ts'
import { mayDelete } from '../../datadir/history/walk-ops.ts'
import type { LogBatch, ReadLogsOptions } from '../../datadir/read/read-logs.ts'
import { copyRow, payloadLength, recordIndex } from '../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { FIELD, OP, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import type { DumpBatch } from './dump.ts'
import { type SessionSummary, SessionTracker } from './session-tracker.ts'

export interface LogSessionOptions extends ReadLogsOptions {
  /** Unsigned. */
  readonly session: bigint
  readonly window: HistoryWindow
  /** The maximum number of records to yield. The rest are counted. */
  readonly limit?: number | undefined
}

/** Throws `input.*` if a path is missing or has no logs. */
export async function* logSession(
  options: LogSessionOptions,
): AsyncGenerator<DumpBatch | HistoryLogEnd | SessionSummary> {
  const signedId = BigInt.asIntN(64, options.session)
  const { limit = Number.POSITIVE_INFINITY } = options
  const isInWindow = inWindow(options.window)
  let recordsInWindow = 0
  const tracker = new SessionTracker(signedId)
  // The summary also counts records outside the window, so the logs are read in full.
  const history = readLogHistory(options)
  // The generator returns the range that it has read, which `for await` would discard.
  let next = await history.next()
  for (; !next.done; next = await history.next()) {
    if (next.value.kind === 'end') {
      yield next.value
      continue
    }
    const batch = next.value
    const selectedCount = selectSessionRows(batch, signedId, tracker, isInWindow)
    const count = Math.min(selectedCount, Math.max(0, limit - recordsInWindow))
    recordsInWindow += selectedCount
    if (count > 0) yield { ...batch, count }
  }
  yield tracker.result(next.value, Math.max(0, recordsInWindow - limit))
}

/**
 * Passes the session's records, and possible deletions of its ephemeral znodes, to `tracker`. Moves the session's rows
 * that are inside the window to the front of the table, and returns their count.
 */
function selectSessionRows(
  batch: LogBatch,
  signedId: bigint,
  tracker: SessionTracker,
  isInWindow: (zxid: bigint, timeMs: bigint) => boolean,
): number {
  const { view, table } = batch
  // Comparing the halves of the id avoids a bigint per record.
  const idHigh = Number(signedId >> 32n)
  const idLow = Number(BigInt.asUintN(32, signedId))
  const ephemerals = tracker.ephemerals.living
  let kept = 0
  for (let row = 0; row < batch.count; row++) {
    const at = recordIndex(table, row)
    const isOwn =
      view.getUint32(at + FIELD.session + INT_BYTES) === idLow && view.getInt32(at + FIELD.session) === idHigh
    if (!isOwn && !mayDeleteEphemeral(batch, row, ephemerals)) continue
    const txn = txnAt(batch, row)
    tracker.ephemerals.apply(txn)
    if (!isOwn) continue
    tracker.addOwnTxn(txn, { file: batch.log.file, offset: at + batch.base })
    if (!isInWindow(txn.header.zxid, txn.header.timeMs)) continue
    copyRow(table, row, kept)
    kept++
  }
  return kept
}

/** Whether another session's record may delete an ephemeral of this one. */
function mayDeleteEphemeral(
  { bytes, view, table }: LogBatch,
  row: number,
  ephemerals: ReadonlyMap<string, unknown>,
): boolean {
  if (ephemerals.size === 0) return false
  const at = recordIndex(table, row)
  const type = view.getInt32(at + FIELD.type)
  if (!DELETING_TYPES.has(type)) return false
  return mayDelete(bytes, view, type, at + FIELD.body, at + RECORD_HEAD_BYTES + payloadLength(table, row), ephemerals)
}

const DELETING_TYPES: ReadonlySet<number> = new Set([OP.delete, OP.deleteContainer, OP.multi])
