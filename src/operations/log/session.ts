/*
 * log session: the history of one session.
 *
 * 1. The session's records are yielded as in `log dump`.
 * 2. Its start, its end and its ephemeral znodes are tracked in the same pass. Deletes by other sessions are examined
 *    only while it owns ephemeral znodes. Records outside the window are counted but not yielded.
 *
 * Memory use is constant, apart from the ephemeral znodes.
 */

import { type Ephemeral, type TxnPoint, trackEphemerals } from '../../datadir/history/ephemerals.ts'
import {
  emptyResultFinding,
  type HistoryLogEnd,
  type HistoryRange,
  type HistoryWindow,
  inWindow,
  omittedFinding,
  readLogHistory,
} from '../../datadir/history/read-history.ts'
import { mayDelete } from '../../datadir/history/walk-ops.ts'
import type { RecordLocation } from '../../datadir/history/watched-znodes.ts'
import { type SessionEnd, sessionEnd } from '../../datadir/history/znode-events.ts'
import type { LogBatch, ReadLogsOptions } from '../../datadir/read/read-logs.ts'
import { copyRow, payloadLength, recordIndex } from '../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { FIELD, isFailedMulti, OP, opName, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import type { Txn } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import type { DumpBatch } from './dump.ts'

export interface LogSessionOptions extends ReadLogsOptions {
  /** Unsigned. */
  readonly session: bigint
  readonly window: HistoryWindow
  /** The maximum number of records to yield. The rest are counted. */
  readonly limit?: number | undefined
}

type LocatedTxn = TxnPoint & RecordLocation

export interface SessionSummary extends HistoryRange {
  readonly kind: 'life'
  readonly session: bigint
  /** Null if the session started before these logs or never existed. */
  readonly created: (LocatedTxn & { readonly timeoutMs: number }) | null
  /** Null if the session is still open at the end of these logs, or is unknown. */
  readonly ended: (LocatedTxn & { readonly cxid: number; readonly how: SessionEnd }) | null
  readonly txns: number
  readonly byType: readonly { readonly type: string; readonly count: number }[]
  /** The number of failed requests, including multis. */
  readonly errors: number
  readonly first: TxnPoint | null
  readonly last: TxnPoint | null
  readonly ephemerals: readonly Ephemeral[]
  readonly ephemeralsOmitted: number
  readonly recordsOmitted: number
  readonly findings: readonly Finding[]
}

/** The maximum number of ephemeral znodes listed. */
const MAX_LISTED = 10_000

/** Throws `input.*` if a path is missing or has no logs. */
export async function* logSession(
  options: LogSessionOptions,
): AsyncGenerator<DumpBatch | HistoryLogEnd | SessionSummary> {
  const signedId = BigInt.asIntN(64, options.session)
  const { limit = Number.POSITIVE_INFINITY } = options
  const isInWindow = inWindow(options.window)
  let recordsInWindow = 0
  const tracker = createSessionTracker(signedId)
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

type SessionTracker = ReturnType<typeof createSessionTracker>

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
  let kept = 0
  for (let row = 0; row < batch.count; row++) {
    const at = recordIndex(table, row)
    const isOwn =
      view.getUint32(at + FIELD.session + INT_BYTES) === idLow && view.getInt32(at + FIELD.session) === idHigh
    if (!isOwn && !mayDeleteEphemeral(batch, row, tracker)) continue
    const txn = txnAt(batch, row)
    tracker.apply(txn, { file: batch.log.file, offset: at + batch.base }, isOwn)
    if (!isOwn || !isInWindow(txn.header.zxid, txn.header.timeMs)) continue
    copyRow(table, row, kept)
    kept++
  }
  return kept
}

/** Whether another session's record may delete an ephemeral of this one. */
function mayDeleteEphemeral({ bytes, view, table }: LogBatch, row: number, { ephemerals }: SessionTracker): boolean {
  if (ephemerals.size === 0) return false
  const at = recordIndex(table, row)
  const type = view.getInt32(at + FIELD.type)
  if (!DELETING_TYPES.has(type)) return false
  return mayDelete(bytes, view, type, at + FIELD.body, at + RECORD_HEAD_BYTES + payloadLength(table, row), ephemerals)
}

const DELETING_TYPES: ReadonlySet<number> = new Set([OP.delete, OP.deleteContainer, OP.multi])

function createSessionTracker(session: bigint) {
  const ephemerals = trackEphemerals(session, MAX_LISTED)
  const countsByType = new Map<number, number>()
  let created: SessionSummary['created'] = null
  let ended: SessionSummary['ended'] = null
  let first: TxnPoint | null = null
  let last: TxnPoint | null = null
  let txns = 0
  let errors = 0
  let lacksEphemeralList = false

  const recordOwnTxn = ({ header, body }: Txn, location: RecordLocation) => {
    const { zxid, timeMs, cxid, type } = header
    txns++
    countsByType.set(type, (countsByType.get(type) ?? 0) + 1)
    if (type === OP.error || isFailedMulti(body)) errors++
    first ??= { zxid, timeMs }
    last = { zxid, timeMs }
    if (body.kind === 'createSession') created = { zxid, timeMs, ...location, timeoutMs: body.timeoutMs }
    if (body.kind === 'closeSession') {
      ended = { zxid, timeMs, ...location, cxid, how: sessionEnd(cxid) }
      // The ephemeral znodes are fully known only if closeSession lists them, or if the logs have the session's start.
      lacksEphemeralList = body.paths === null && created === null
    }
  }

  return {
    /** The ephemeral znodes that currently exist. */
    ephemerals: ephemerals.living,
    apply(txn: Txn, location: RecordLocation, isOwn: boolean): void {
      ephemerals.apply(txn)
      if (isOwn) recordOwnTxn(txn, location)
    },
    result(range: HistoryRange, recordsOmitted: number): SessionSummary {
      const { ephemerals: listed, omitted } = ephemerals.result()
      const byCount = [...countsByType].sort(([typeA, countA], [typeB, countB]) => countB - countA || typeA - typeB)
      const findings: Finding[] = []
      if (txns === 0) findings.push(emptyResultFinding(`no transactions of session ${hex64(session)}`, range))
      if (lacksEphemeralList) findings.push(unlistedFinding(session))
      return {
        kind: 'life',
        session,
        created,
        ended,
        txns,
        byType: byCount.map(([type, count]) => ({ type: opName(type) ?? 'unknown', count })),
        errors,
        first,
        last,
        ephemerals: listed,
        ephemeralsOmitted: omitted,
        recordsOmitted,
        ...range,
        findings: [...findings, ...omittedFinding(recordsOmitted, 'records')],
      }
    },
  }
}

function unlistedFinding(session: bigint): Finding {
  const message = `session ${hex64(session)} started before these logs and ended without a list of its ephemeral znodes: any that it created earlier are unknown`
  return makeFinding('story.unlisted-ephemerals', 'info', message)
}
