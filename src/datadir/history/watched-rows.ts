/* Selects the records that may change a watched znode, so that no others have to be decoded. */

import { DIGEST_BYTES } from '../../formats/txnlog/decode.ts'
import { DIGEST_VERSION, FIELD, OP, TXN_HEADER_BYTES } from '../../formats/txnlog/ops.ts'
import type { LogBatch } from '../read/read-logs.ts'
import { payloadLength, recordIndex } from '../read/record-table.ts'
import type { PathRows } from './path-rows.ts'
import type { WatchedZnodes } from './watched-znodes.ts'

export class WatchedRows {
  /** Counts the sessions that began before these logs and ended without a list of their ephemerals. */
  unlistedSessions = 0
  private readonly findPathRows: PathRows
  private readonly znodes: WatchedZnodes
  private readonly sessionsCreatedInLogs = new Set<bigint>()

  constructor(findPathRows: PathRows, znodes: WatchedZnodes) {
    this.findPathRows = findPathRows
    this.znodes = znodes
  }

  /**
   * Yields the rows that may contain the path, and the ends of sessions that own watched znodes. Ownership changes
   * within a batch, so the caller must apply each row to the znodes before it requests the next.
   */
  *rowsIn(batch: LogBatch): Generator<number> {
    const { view, table, count } = batch
    const matchingRows = this.findPathRows(batch)
    let nextMatch = 0
    for (let row = 0; row < count; row++) {
      const at = recordIndex(table, row)
      const matchesPath = row === matchingRows[nextMatch]
      if (matchesPath) nextMatch++
      const type = view.getInt32(at + FIELD.type)
      if (type === OP.createSession) {
        this.sessionsCreatedInLogs.add(view.getBigInt64(at + FIELD.session))
      } else if (type === OP.closeSession) {
        const session = view.getBigInt64(at + FIELD.session)
        this.endSession(session, batch, row)
        if (matchesPath || this.znodes.owns(session)) yield row
      } else if (matchesPath) {
        yield row
      }
    }
  }

  private endSession(session: bigint, batch: LogBatch, row: number): void {
    const beganInLogs = this.sessionsCreatedInLogs.delete(session)
    if (!beganInLogs && lacksPathList(batch, row) && this.znodes.mayHoldUnknown()) this.unlistedSessions++
  }
}

/** Whether a closeSession has no path list: its header is followed by nothing, or only a digest (decode.ts). */
function lacksPathList({ view, table }: LogBatch, row: number): boolean {
  const at = recordIndex(table, row)
  const length = payloadLength(table, row)
  if (length === TXN_HEADER_BYTES) return true
  return length === TXN_HEADER_BYTES + DIGEST_BYTES && view.getInt32(at + FIELD.body) === DIGEST_VERSION
}
