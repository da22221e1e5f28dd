import type { Ephemeral, TxnPoint } from '../../datadir/history/ephemerals.ts'
import type { HistoryLogEnd } from '../../datadir/history/read-history.ts'
import type { SessionEnd } from '../../datadir/history/znode-events.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import type { SessionSummary } from '../../operations/log/session-tracker.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import type { EphemeralJson, SessionJson, SessionSummaryJson, TxnJson, ZxidTimeJson } from './json-types.ts'
import { type TxnJsonOptions, timeText, txnJson } from './txn-json.ts'

/** Builds the document of `log session --json` as the records arrive. */
export function sessionDocument(options: TxnJsonOptions) {
  const records: TxnJson[] = []
  const findings: Finding[] = []
  let sessionSummary: SessionSummaryJson
  return {
    records(batch: DumpBatch): void {
      for (let row = 0; row < batch.count; row++) records.push(txnJson(batch, row, options))
    },
    end(part: HistoryLogEnd | SessionSummary): void {
      findings.push(...part.findings)
      // The part of kind `life` is the summary of the session. It must arrive before `result` is called.
      if (part.kind === 'life') sessionSummary = summaryJson(part)
    },
    result: (): SessionJson => ({ ...sessionSummary, records, findings }),
  }
}

/** Converts everything except the records. */
function summaryJson(sessionSummary: SessionSummary): SessionSummaryJson {
  const { session, created, ended, txns, byType, errors, first, last, ephemerals, ephemeralsOmitted } = sessionSummary
  return {
    session: hex64(session),
    created: createdJson(created),
    ended: endedJson(ended),
    txns,
    byType,
    errors,
    first: first === null ? null : zxidTimeJson(first),
    last: last === null ? null : zxidTimeJson(last),
    ephemerals: ephemerals.map(ephemeralJson),
    ephemeralsOmitted,
    recordsOmitted: sessionSummary.recordsOmitted,
    fromZxid: sessionSummary.fromZxid,
    toZxid: sessionSummary.toZxid,
  }
}

function createdJson(created: SessionSummary['created']): SessionSummaryJson['created'] {
  if (created === null) return null
  const { timeoutMs, file, offset } = created
  return { ...zxidTimeJson(created), timeoutMs, file, offset }
}

function endedJson(ended: SessionSummary['ended']): SessionSummaryJson['ended'] {
  if (ended === null) return null
  const { cxid, how, file, offset } = ended
  return { ...zxidTimeJson(ended), cxid, how: endReasonText(how), file, offset }
}

function ephemeralJson({ path, created, removed }: Ephemeral): EphemeralJson {
  return {
    path,
    created: created === null ? null : zxidTimeJson(created),
    removed:
      removed === null ? null : { ...zxidTimeJson(removed), cause: removed.cause, session: hex64(removed.session) },
  }
}

export function zxidTimeJson({ zxid, timeMs }: TxnPoint): ZxidTimeJson {
  return { zxid: hex64(zxid), time: timeText(timeMs) }
}

export function endReasonText(how: SessionEnd): 'closed' | 'expired' {
  return how === 'session-closed' ? 'closed' : 'expired'
}
