import type { Ephemeral, TxnPoint } from '../../datadir/history/ephemerals.ts'
import type { SessionSummary } from '../../operations/log/session-tracker.ts'
import { hex64 } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import { printable, type Style } from '../common/style.ts'
import { timeText } from './txn-json.ts'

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

function zxidTimeText({ zxid, timeMs }: TxnPoint): string {
  return `${timeText(timeMs) ?? '(no time)'}, ${hex64(zxid)}`
}
