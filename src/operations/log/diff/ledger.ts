/* Records and classifies the differences that pair-logs.ts finds between two logs. */

import { decodeTxn } from '../../../formats/txnlog/decode.ts'
import { mainPath, textOf } from '../../../formats/txnlog/filter.ts'
import { RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import type { TxnComparison, TxnForm } from '../../../formats/txnlog/same-txn.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import type { PairSink } from './pair-logs.ts'
import { kindOf, type OneSidedKind, type OneSidedRun, type OpenRun } from './run-kind.ts'
import type { RecordAt, Side } from './side.ts'

export interface Range {
  readonly fromZxid: bigint
  readonly toZxid: bigint
  readonly records: number
}

/** A zxid with two different transactions. */
export interface DifferentTxn {
  readonly zxid: bigint
  readonly path: string | null
  readonly field: string
  readonly how: string
  readonly a: RecordAt
  readonly b: RecordAt
}

/** The accumulated result of a comparison. */
export interface DiffSummary {
  /** The zxids that both sides have. */
  readonly common: Range | null
  readonly bytes: number
  /** The zxids with two different transactions. */
  readonly different: Range | null
  readonly firstDifferent: DifferentTxn | null
  readonly forms: Readonly<Partial<Record<TxnForm, Range>>>
  /** At most MAX_RUNS. `kinds` also covers the omitted runs. */
  readonly only: readonly OneSidedRun[]
  readonly onlyOmitted: number
  readonly kinds: ReadonlySet<OneSidedKind>
}

const MAX_RUNS = 1000

/**
 * Accumulates the events of `pairLogs` in bounded memory: `same` for identical records, `other` for one zxid with
 * different bytes, and `only` for records that one side lacks.
 */
export function diffAccumulator(a: Side, b: Side): PairSink & { end(): DiffSummary } {
  let common: Range | null = null
  let different: Range | null = null
  let firstDifferent: DifferentTxn | null = null
  let bytes = 0
  const forms: Partial<Record<TxnForm, Range>> = {}
  const runs = new OneSidedRuns()

  return {
    same(rows, span) {
      runs.close()
      common = extendRange(common, a.nextZxid!, zxidAt(a.batch!, a.row + rows - 1), rows)
      bytes += span
    },
    other(comparison) {
      runs.close()
      const zxid = a.nextZxid!
      common = extendRange(common, zxid, zxid, 1)
      bytes += a.payload().length + RECORD_OVERHEAD
      if (comparison.same) {
        for (const form of comparison.forms) forms[form] = extendRange(forms[form] ?? null, zxid, zxid, 1)
      } else {
        different = extendRange(different, zxid, zxid, 1)
        firstDifferent ??= differentTxn(a, b, comparison)
      }
    },
    only(side, rows) {
      const other = side === a ? b : a
      // Records up to and including the highest zxid that this side has passed are duplicates, not differences.
      const repeatedRows = side.highestZxid === null ? 0 : Math.min(rows, side.rowsBelow(side.highestZxid + 1n))
      side.repeated += repeatedRows
      if (repeatedRows === rows) return
      runs.add(side, other, repeatedRows, rows)
    },
    end() {
      runs.close()
      return {
        common,
        bytes,
        different,
        firstDifferent,
        forms,
        only: runs.listed,
        onlyOmitted: runs.omittedCount,
        kinds: runs.kinds,
      }
    },
  }
}

/** Joins the consecutive records that only one side has into runs, and classifies each run when it ends. */
class OneSidedRuns {
  readonly listed: OneSidedRun[] = []
  readonly kinds = new Set<OneSidedKind>()
  omittedCount = 0
  #openRun: OpenRun | undefined

  /** Adds the rows from `fromRow` up to but excluding `toRow`, both counted from the position of `side`. */
  add(side: Side, other: Side, fromRow: number, toRow: number): void {
    if (this.#openRun?.side !== side) this.close()
    const records = toRow - fromRow
    const fromZxid = zxidAt(side.batch!, side.row + fromRow)
    const toZxid = zxidAt(side.batch!, side.row + toRow - 1)
    if (this.#openRun === undefined) {
      const path = firstPath(side.payload(fromRow))
      const at = side.at(fromRow)
      this.#openRun = { side, other, fromZxid, toZxid, records, after: other.lastZxid, path, at }
    } else {
      this.#openRun = { ...this.#openRun, toZxid, records: this.#openRun.records + records }
    }
  }

  close(): void {
    if (this.#openRun === undefined) return
    const { kind, dead } = kindOf(this.#openRun)
    this.kinds.add(kind)
    const { side, other, ...run } = this.#openRun
    if (this.listed.length < MAX_RUNS) {
      this.listed.push({ where: side.where, ...run, before: other.nextZxid, kind, dead })
    } else {
      this.omittedCount++
    }
    this.#openRun = undefined
  }
}

function extendRange(range: Range | null, fromZxid: bigint, toZxid: bigint, records: number): Range {
  return { fromZxid: range?.fromZxid ?? fromZxid, toZxid, records: (range?.records ?? 0) + records }
}

function differentTxn(a: Side, b: Side, { field, how }: TxnComparison & { same: false }): DifferentTxn {
  return { zxid: a.nextZxid!, path: firstPath(a.payload()) ?? firstPath(b.payload()), field, how, a: a.at(), b: b.at() }
}

function firstPath(payload: Uint8Array): string | null {
  const path = mainPath(decodeTxn(payload).body)
  return path === null ? null : textOf(path)
}
