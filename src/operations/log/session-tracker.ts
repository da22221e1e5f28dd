/* Summarizes one session: its start, its end, its transactions and its ephemeral znodes. */

import { type Ephemeral, EphemeralTracker, type TxnPoint } from '../../datadir/history/ephemerals.ts'
import { emptyResultFinding, type HistoryRange, omittedFinding } from '../../datadir/history/read-history.ts'
import type { RecordLocation } from '../../datadir/history/watched-znodes.ts'
import { type SessionEnd, sessionEnd } from '../../datadir/history/znode-events.ts'
import { isFailedMulti, OP, opName } from '../../formats/txnlog/ops.ts'
import type { Txn } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'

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

export class SessionTracker {
  /** Takes the transactions of any session, because others can delete the ephemeral znodes of this one. */
  readonly ephemerals: EphemeralTracker
  readonly #session: bigint
  readonly #countsByType = new Map<number, number>()
  #created: SessionSummary['created'] = null
  #ended: SessionSummary['ended'] = null
  #first: TxnPoint | null = null
  #last: TxnPoint | null = null
  #txns = 0
  #errors = 0
  #lacksEphemeralList = false

  constructor(session: bigint) {
    this.#session = session
    this.ephemerals = new EphemeralTracker(session, MAX_LISTED)
  }

  addOwnTxn({ header, body }: Txn, location: RecordLocation): void {
    const { zxid, timeMs, cxid, type } = header
    this.#txns++
    this.#countsByType.set(type, (this.#countsByType.get(type) ?? 0) + 1)
    if (type === OP.error || isFailedMulti(body)) this.#errors++
    this.#first ??= { zxid, timeMs }
    this.#last = { zxid, timeMs }
    if (body.kind === 'createSession') this.#created = { zxid, timeMs, ...location, timeoutMs: body.timeoutMs }
    if (body.kind === 'closeSession') {
      this.#ended = { zxid, timeMs, ...location, cxid, how: sessionEnd(cxid) }
      // The ephemeral znodes are fully known only if closeSession lists them, or if the logs have the session's start.
      this.#lacksEphemeralList = body.paths === null && this.#created === null
    }
  }

  result(range: HistoryRange, recordsOmitted: number): SessionSummary {
    const session = this.#session
    const { ephemerals, omitted } = this.ephemerals.result()
    const byCount = [...this.#countsByType].sort(([typeA, countA], [typeB, countB]) => countB - countA || typeA - typeB)
    const findings: Finding[] = []
    if (this.#txns === 0) findings.push(emptyResultFinding(`no transactions of session ${hex64(session)}`, range))
    if (this.#lacksEphemeralList) findings.push(unlistedFinding(session))
    return {
      kind: 'life',
      session,
      created: this.#created,
      ended: this.#ended,
      txns: this.#txns,
      byType: byCount.map(([type, count]) => ({ type: opName(type) ?? 'unknown', count })),
      errors: this.#errors,
      first: this.#first,
      last: this.#last,
      ephemerals,
      ephemeralsOmitted: omitted,
      recordsOmitted,
      ...range,
      findings: [...findings, ...omittedFinding(recordsOmitted, 'records')],
    }
  }
}

function unlistedFinding(session: bigint): Finding {
  const message = `session ${hex64(session)} started before these logs and ended without a list of its ephemeral znodes: any that it created earlier are unknown`
  return makeFinding('story.unlisted-ephemerals', 'info', message)
}
