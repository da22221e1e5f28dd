/* Records and classifies the differences that pair-logs.ts finds between two logs. */

import { decodeTxn } from '../../../formats/txnlog/decode.ts'
import { mainPath, textOf } from '../../../formats/txnlog/filter.ts'
import { RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import type { TxnComparison, TxnForm } from '../../../formats/txnlog/same-txn.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import { counterOf } from '../../../formats/zxid.ts'
import type { Count } from '../../../support/json-types.ts'
import { gapBetween } from '../repair/chain.ts'
import type { PairSink } from './pair-logs.ts'
import type { RecordAt, Side } from './side.ts'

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

/**
 * Accumulates the events of `pairLogs` in bounded memory: `same` for identical records, `other` for one zxid with
 * different bytes, and `only` for records that one side lacks. Consecutive `only` events of a side form one run.
 */
export function diffAccumulator(a: Side, b: Side): PairSink & { end(): DiffSummary } {
  let common: Range | null = null
  let different: Range | null = null
  let firstDifferent: DifferentTxn | null = null
  let bytes = 0
  const forms: Partial<Record<TxnForm, Range>> = {}
  const only: OneSidedRun[] = []
  const kinds = new Set<OneSidedKind>()
  let onlyOmitted = 0
  let openRun: OpenRun | undefined

  const closeRun = () => {
    if (openRun === undefined) return
    const { kind, dead } = kindOf(openRun)
    kinds.add(kind)
    const { side, other, ...run } = openRun
    if (only.length < MAX_RUNS) only.push({ where: side.where, ...run, before: other.nextZxid, kind, dead })
    else onlyOmitted++
    openRun = undefined
  }

  return {
    same(rows, span) {
      closeRun()
      common = extendRange(common, a.nextZxid!, zxidAt(a.batch!, a.row + rows - 1), rows)
      bytes += span
    },
    other(comparison) {
      closeRun()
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
      if (openRun?.side !== side) closeRun()
      const records = rows - repeatedRows
      const fromZxid = zxidAt(side.batch!, side.row + repeatedRows)
      const toZxid = zxidAt(side.batch!, side.row + rows - 1)
      if (openRun === undefined) {
        const path = firstPath(side.payload(repeatedRows))
        const at = side.at(repeatedRows)
        openRun = { side, other, fromZxid, toZxid, records, after: other.lastZxid, path, at }
      } else {
        openRun = { ...openRun, toZxid, records: openRun.records + records }
      }
    },
    end() {
      closeRun()
      return { common, bytes, different, firstDifferent, forms, only, onlyOmitted, kinds }
    },
  }
}

type OpenRun = Omit<OneSidedRun, 'where' | 'kind' | 'dead' | 'before'> & { readonly side: Side; readonly other: Side }

/** Returns the kind of the run and whether it is a dead branch. Both sides must be positioned after the run. */
function kindOf(run: OpenRun): Pick<OneSidedRun, 'kind' | 'dead'> {
  const { other, after } = run
  const before = other.nextZxid
  if (after === null) return { kind: 'before', dead: false }
  if (before === null) return { kind: 'behind', dead: false }
  const otherSynced = other.syncSnapshot(after, before) !== undefined
  // The other side does not continue validly across the run, so it lacks records unless a snapshot covers them.
  if (before <= after || gapBetween(after, before) !== undefined) {
    return { kind: otherSynced ? 'snapshot-sync' : 'hole', dead: false }
  }
  return kindAtEpochEnd(run, otherSynced)
}

/**
 * The other side steps to a later epoch, as from 0x100000005 to 0x200000001, which is valid without the run. The run is
 * then a diverging branch, unless the other side received a snapshot and may have got it that way.
 */
function kindAtEpochEnd({ side, toZxid }: OpenRun, otherSynced: boolean): Pick<OneSidedRun, 'kind' | 'dead'> {
  const next = side.nextZxid
  const ownSnapshot = side.syncSnapshot(toZxid, next)
  // If the trees are equal at a later zxid, the snapshot has replaced the branch.
  const isReplaced = ownSnapshot !== undefined && side.sameAt >= ownSnapshot
  if (otherSynced) {
    // The run is no branch if its side carried on without a snapshot, or reached the same tree as the other.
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
