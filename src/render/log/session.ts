/* The history of one session as text and JSON. */

import type { Ephemeral, TxnPoint } from '../../datadir/history/ephemerals.ts'
import type { HistoryLogEnd } from '../../datadir/history/read-history.ts'
import type { SessionEnd } from '../../datadir/history/znode-events.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import type { SessionSummary } from '../../operations/log/session-tracker.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { printable, type Style } from '../common/style.ts'
import type { EphemeralJson, SessionJson, SessionSummaryJson, TxnJson, ZxidTimeJson } from './json-types.ts'
import { type TxnJsonOptions, timeText, txnJson } from './txn-json.ts'

/** Converts everything except the records. */
function summaryJson(sessionSummary: SessionSummary): SessionSummaryJson {
  const { session, created, ended, txns, byType, errors, first, last, ephemerals, ephemeralsOmitted } = sessionSummary
  const filePosition = ({ file, offset }: Pick<TxnJson, 'file' | 'offset'>) => ({ file, offset })
  return {
    session: hex64(session),
    created:
      created === null ? null : { ...zxidTimeJson(created), timeoutMs: created.timeoutMs, ...filePosition(created) },
    ended:
      ended === null
        ? null
        : { ...zxidTimeJson(ended), cxid: ended.cxid, how: endReasonText(ended.how), ...filePosition(ended) },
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

/** Formats the summary that follows the session's records. It is empty if the session has no transactions. */
export function summaryText(sessionSummary: SessionSummary, { color }: Style): string {
  const { session, created, ended, txns, byType, errors, ephemerals, ephemeralsOmitted } = sessionSummary
  const startText = created === null ? 'before these logs' : `${zxidTimeText(created)}, timeout ${created.timeoutMs} ms`
  const typeCounts = byType.map(({ type, count }) => `${type} ${count}`).join(', ')
  const lines = [
    color.bold(`session ${hex64(session)}`),
    `created ${startText}`,
    `ended   ${endText(ended)}`,
    `${plural(txns, 'transaction')}, ${errors} failed: ${typeCounts}`,
  ]
  if (ephemerals.length > 0) {
    lines.push('ephemerals:')
    for (const ephemeral of ephemerals) lines.push(ephemeralText(ephemeral))
    if (ephemeralsOmitted > 0) lines.push(`  and ${ephemeralsOmitted} more`)
  }
  return txns === 0 ? '' : `${lines.join('\n')}\n`
}

function endText(ended: SessionSummary['ended']): string {
  if (ended === null) return 'not in these logs'
  if (ended.how === 'session-closed') return `${zxidTimeText(ended)}, closed by its client (cxid ${ended.cxid})`
  return `${zxidTimeText(ended)}, expired (closed by the servers)`
}

/** The lifetime of an ephemeral znode. `created` and `removed` are null if the logs do not contain that event. */
function ephemeralText({ path, created, removed }: Ephemeral): string {
  const from = created === null ? 'before' : hex64(created.zxid)
  const to = removed === null ? 'the end of the logs' : `${hex64(removed.zxid)} ${REMOVAL_TEXTS[removed.cause]}`
  const removedBy = removed?.cause === 'explicit' || removed?.cause === 'multi' ? ` by ${hex64(removed.session)}` : ''
  return `  ${printable(path)}  ${from} to ${to}${removedBy}`
}

const REMOVAL_TEXTS = {
  explicit: 'deleted',
  multi: 'deleted in a multi',
  'session-closed': 'with the session',
  'session-expired': 'with the session',
} as const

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

function zxidTimeText({ zxid, timeMs }: TxnPoint): string {
  return `${timeText(timeMs) ?? '(no time)'}, ${hex64(zxid)}`
}

export function endReasonText(how: SessionEnd): 'closed' | 'expired' {
  return how === 'session-closed' ? 'closed' : 'expired'
}
