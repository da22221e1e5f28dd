/* Pairs the records of two logs by zxid, and records their differences. */

import { decodeTxn } from '../../../formats/txnlog/decode.ts'
import { mainPath, textOf } from '../../../formats/txnlog/filter.ts'
import { RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { compareTxns, type TxnComparison, type TxnForm } from '../../../formats/txnlog/same-txn.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import { counterOf } from '../../../formats/zxid.ts'
import type { Count } from '../../../support/json-types.ts'
import { gapBetween } from '../repair/chain.ts'
import type { RecordAt, Side } from './side.ts'

/** Receives the events in order. During a call, the sides are positioned at the first record of the event. */
interface PairSink {
  /** The next `rows` records of both sides are identical. */
  same(rows: number, bytes: number): void
  /** The current records have the same zxid but different bytes. */
  other(comparison: TxnComparison): void
  /** The next `rows` records of `side` have zxids that the other side lacks. */
  only(side: Side, rows: number): void
}

/**
 * Merges two logs in zxid order. Reports runs of identical records (many are compared at once, as raw memory), pairs
 * with the same zxid but different bytes, and records that only one side has. Walks both sides to their ends.
 */
export async function pairLogs(a: Side, b: Side, sink: PairSink): Promise<void> {
  // The number of records compared at once. It is halved to locate a difference and doubled after a match.
  let stride = Number.POSITIVE_INFINITY
  for (;;) {
    // Checking `hasNext` first avoids a promise per record.
    const hasA = a.hasNext || (await a.fill())
    const hasB = b.hasNext || (await b.fill())
    if (!hasA && !hasB) return

    const rows = hasA && hasB ? sameRows(a, b, stride) : 0
    if (rows > 0) {
      sink.same(rows, spanOf(a, rows))
      a.pass(rows)
      b.pass(rows)
      stride = rows * 2
    } else {
      passDifference(a, b, sink)
      stride = 1
    }
  }
}

/** Reports and consumes the next records, which are not identical. At most one side has ended. */
function passDifference(a: Side, b: Side, sink: PairSink): void {
  const left = a.nextZxid
  const right = b.nextZxid
  if (left === right) {
    sink.other(compareTxns(a.payload(), b.payload()))
    a.pass(1)
    b.pass(1)
  } else if (right === null || (left !== null && left < right)) {
    const rows = a.rowsBelow(right)
    sink.only(a, rows)
    a.pass(rows)
  } else {
    const rows = b.rowsBelow(left)
    sink.only(b, rows)
    b.pass(rows)
  }
}

/** The size in bytes of the next `rows` records, which are contiguous. */
function spanOf({ batch, row }: Side, rows: number): number {
  const { table } = batch!
  const last = row + rows - 1
  return table[2 * last]! + table[2 * last + 1]! + RECORD_OVERHEAD - table[2 * row]!
}

/** Returns a number of leading records, up to `maxRows`, that are identical on both sides. */
function sameRows(a: Side, b: Side, maxRows: number): number {
  let rows = Math.min(a.batch!.count - a.row, b.batch!.count - b.row, maxRows)
  while (rows > 0 && !isSame(a, b, rows)) rows >>= 1
  return rows
}

function isSame(a: Side, b: Side, rows: number): boolean {
  const span = spanOf(a, rows)
  if (span !== spanOf(b, rows)) return false
  const from = a.batch!.table[2 * a.row]!
  const to = b.batch!.table[2 * b.row]!
  return Buffer.compare(a.batch!.bytes.subarray(from, from + span), b.batch!.bytes.subarray(to, to + span)) === 0
}

/**
 * Why records exist on only one side. The other side starts later (`before`), ends earlier (`behind`), received a
 * snapshot instead (`snapshot-sync`), continues in a later epoch without them (`branch`), or has a gap (`hole`).
 */
export type OneSidedKind = 'before' | 'behind' | 'snapshot-sync' | 'branch' | 'hole'

/** Consecutive records that only one side has. */
export interface OneSidedRun {
  /** @description The side that has the transactions, as specified. */
  readonly where: string
  readonly fromZxid: bigint
  readonly toZxid: bigint
  readonly records: Count
  /**
   * @description Why the other side lacks the transactions. before: its logs start later. behind: its logs end earlier.
   * snapshot-sync: it received a snapshot instead. branch: it continues in a later epoch without them. hole: it has a
   * gap there.
   */
  readonly kind: OneSidedKind
  /**
   * @description For a branch: the side has since received a snapshot, and its tree does not contain the branch.
   * @optional
   */
  readonly dead: boolean
  /** @description The other side's last zxid before the run. */
  readonly after: bigint | null
  /** @description The other side's first zxid after the run. */
  readonly before: bigint | null
  /** @description Path in the first transaction of the run. */
  readonly path: string | null
  readonly at: RecordAt
}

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

/** Accumulates the events of `pairLogs` in bounded memory. */
export function diffAccumulator(a: Side, b: Side): PairSink & { end(): DiffSummary } {
  let common: Range | null = null
  let different: Range | null = null
  let firstDifferent: DifferentTxn | null = null
  let bytes = 0
  const forms: Partial<Record<TxnForm, Range>> = {}
  const only: OneSidedRun[] = []
  const kinds = new Set<OneSidedKind>()
  let onlyOmitted = 0
  let open: OpenRun | undefined

  const close = () => {
    if (open === undefined) return
    const { kind, dead } = kindOf(open)
    kinds.add(kind)
    const { side, other, ...run } = open
    if (only.length < MAX_RUNS) only.push({ where: side.where, ...run, before: other.nextZxid, kind, dead })
    else onlyOmitted++
    open = undefined
  }

  return {
    same(rows, span) {
      close()
      common = extendRange(common, a.nextZxid!, zxidAt(a.batch!, a.row + rows - 1), rows)
      bytes += span
    },
    other(comparison) {
      close()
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
      const repeatedRows = side.highestZxid === null ? 0 : Math.min(rows, side.rowsBelow(side.highestZxid + 1n))
      side.repeated += repeatedRows
      if (repeatedRows === rows) return
      if (open?.side !== side) close()
      const records = rows - repeatedRows
      const fromZxid = zxidAt(side.batch!, side.row + repeatedRows)
      const toZxid = zxidAt(side.batch!, side.row + rows - 1)
      if (open === undefined) {
        const path = firstPath(side.payload(repeatedRows))
        const at = side.at(repeatedRows)
        open = { side, other, fromZxid, toZxid, records, after: other.lastZxid, path, at }
      } else {
        open = { ...open, toZxid, records: open.records + records }
      }
    },
    end() {
      close()
      return { common, bytes, different, firstDifferent, forms, only, onlyOmitted, kinds }
    },
  }
}

type OpenRun = Omit<OneSidedRun, 'where' | 'kind' | 'dead' | 'before'> & { readonly side: Side; readonly other: Side }

/** Returns the kind of the run and whether it is a dead branch. Both sides must be positioned after the run. */
function kindOf({ side, other, after, toZxid }: OpenRun): Pick<OneSidedRun, 'kind' | 'dead'> {
  const before = other.nextZxid
  if (after === null) return { kind: 'before', dead: false }
  if (before === null) return { kind: 'behind', dead: false }
  const otherSynced = other.syncSnapshot(after, before) !== undefined
  if (before <= after || gapBetween(after, before) !== undefined) {
    return { kind: otherSynced ? 'snapshot-sync' : 'hole', dead: false }
  }
  // A step to a later epoch is valid without these records, but a member that received a snapshot may have missed them.
  const next = side.nextZxid
  const ownSnapshot = side.syncSnapshot(toZxid, next)
  // If the trees are equal at a later zxid, the snapshot has replaced the branch.
  const isReplaced = ownSnapshot !== undefined && side.sameAt >= ownSnapshot
  if (otherSynced) {
    const missedInSync = next !== null && (ownSnapshot === undefined || isReplaced)
    return { kind: missedInSync ? 'snapshot-sync' : 'branch', dead: false }
  }
  if (ownSnapshot === undefined) return { kind: 'branch', dead: false }
  // A snapshot with counter 0 does not imply a sync: servers snapshot their own tree at the start of an epoch.
  return { kind: 'branch', dead: next === null || counterOf(ownSnapshot) > 0n || isReplaced }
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
