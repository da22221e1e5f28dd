/*
 * Compares the logs of two members:
 *
 * 1. Both sides are read in parallel, as a server would read them (read-logs.ts). Padding, file boundaries and headers
 *    are ignored, and unreadable data is reported.
 * 2. Records are paired by zxid (pair-logs.ts). If their bytes differ, the transactions are compared
 *    (formats/txnlog/same-txn.ts).
 * 3. Records that only one side has are classified by the neighbouring records of the other side (run-kind.ts).
 *
 * The verdict is the first that applies:
 * - `diverged`: a zxid has two transactions, or the sides continue differently after a common zxid (a branch).
 * - `hole`: one side has a gap.
 * - `prefix`: one side starts later, ends earlier, received a snapshot instead of records, or is damaged, so that the
 * rest cannot be compared.
 * - `identical`.
 *
 * Memory use is constant: two read buffers.
 */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { Tail } from '../../../formats/txnlog/tail.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { noProgress } from '../../../support/progress.ts'
import { diffFindings } from './diff-findings.ts'
import { type DifferentTxn, type DiffSummary, diffAccumulator } from './ledger.ts'
import { pairLogs } from './pair-logs.ts'
import type { OneSidedRun } from './run-kind.ts'
import { type ComparedInput, type RecordAt, Side } from './side.ts'

export interface ComparedSide {
  readonly where: string
  readonly logs: Count
  readonly records: Count
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  /** @description How the last log ends; null if there is no log. */
  readonly tail: Tail | null
  /** @description Number of records that repeat an earlier zxid. */
  readonly repeated: Count
}

export interface FirstDifference extends Pick<DifferentTxn, 'zxid' | 'path' | 'how'> {
  /** @description The first field that differs, as named in log dump; "missing" if one side lacks the zxid. */
  readonly field: string
  /** The location of the record on each side that has it. */
  readonly sides: readonly ({ readonly where: string } & RecordAt)[]
}

/**
 * @description identical: the same zxids and transactions. prefix: no conflict, but one side starts later, ends earlier
 * or received a snapshot instead of transactions. hole: one side has a gap. diverged: a zxid has two different
 * transactions, or one side skips transactions of the other and continues in a later epoch (only[].kind is branch),
 * which is often just an uncommitted tail.
 */
type Verdict = 'identical' | 'prefix' | 'hole' | 'diverged'

export interface CompareLogsResult {
  readonly verdict: Verdict
  /** @description The first and last zxid that both sides hold; null if there is none. */
  readonly common: { readonly fromZxid: bigint; readonly toZxid: bigint } | null
  /** Totals for the zxids in `common`. */
  readonly compared: {
    /** @description Number of zxids that both sides hold. */
    readonly records: Count
    /** @description Size of those records on the first side. */
    readonly bytes: Count
    /** @description Number of zxids with two different transactions. */
    readonly different: Count
    /**
     * @description Equal transactions in two encodings: with and without a digest or closeSession paths, or failed
     * multis.
     */
    readonly otherForm: Count
  }
  /**
   * @description The lowest zxid that has two different transactions or is in a gap on one side; null if verdict is
   * identical or prefix.
   */
  readonly firstDifference: FirstDifference | null
  /** @description Runs of transactions that only one side has, at most 1000. */
  readonly only: readonly OneSidedRun[]
  /** @description Number of runs that are not listed. */
  readonly onlyOmitted: Count
  /** @description The side whose logs reach the higher zxid; null for a tie. */
  readonly wouldWin: string | null
  readonly sides: readonly ComparedSide[]
  readonly findings: readonly Finding[]
}

/** Throws `input.*` if a side cannot be opened or decompressed, or has no logs. */
export async function compareLogs(
  inputs: readonly [ComparedInput, ComparedInput],
  options: ReadOptions,
): Promise<CompareLogsResult> {
  const a = await Side.open(inputs[0], options)
  // The sides advance together, so only the first one reports progress.
  const b = await Side.open(inputs[1], { ...options, progress: noProgress })
  const ledger = diffAccumulator(a, b)
  try {
    await pairLogs(a, b, ledger)
  } finally {
    await Promise.all([a.close(), b.close()])
  }
  const summary = ledger.end()
  const { common, bytes, different, only, onlyOmitted, forms } = summary
  return {
    verdict: verdictOf(summary, a.tail === 'damaged' || b.tail === 'damaged'),
    common: common === null ? null : { fromZxid: common.fromZxid, toZxid: common.toZxid },
    compared: {
      records: common?.records ?? 0,
      bytes,
      different: different?.records ?? 0,
      otherForm: Object.values(forms).reduce((sum, { records }) => sum + records, 0),
    },
    firstDifference: findFirstDifference(a, b, summary),
    only,
    onlyOmitted,
    wouldWin: sideWithHigherZxid(a, b),
    sides: [a, b].map(({ where, logs, records, firstZxid, lastZxid, tail, repeated }) => ({
      where,
      logs,
      records,
      firstZxid,
      lastZxid,
      tail,
      repeated,
    })),
    findings: diffFindings(a, b, summary),
  }
}

/** `different` is null if no zxid has two transactions. `kinds` classifies the runs that only one side has. */
function verdictOf({ different, kinds }: DiffSummary, isDamaged: boolean): CompareLogsResult['verdict'] {
  if (different !== null || kinds.has('branch')) return 'diverged'
  if (kinds.has('hole')) return 'hole'
  return kinds.size > 0 || isDamaged ? 'prefix' : 'identical'
}

/** Finds the lowest zxid that has two different transactions, or is in a gap or branch. */
function findFirstDifference(a: Side, b: Side, { firstDifferent, only }: DiffSummary): FirstDifference | null {
  const missingRun = only.find(({ kind }) => kind === 'branch' || kind === 'hole')
  if (firstDifferent !== null && (missingRun === undefined || firstDifferent.zxid < missingRun.fromZxid)) {
    const { a: inA, b: inB, ...difference } = firstDifferent
    return {
      ...difference,
      sides: [
        { where: a.where, ...inA },
        { where: b.where, ...inB },
      ],
    }
  }
  if (missingRun === undefined) return null
  const { fromZxid, path, at, where } = missingRun
  const lackingSide = where === a.where ? b.where : a.where
  return { zxid: fromZxid, path, field: 'missing', how: `missing from ${lackingSide}`, sides: [{ where, ...at }] }
}

/** Returns null for a tie. This only approximates an election, which compares the epoch files first. */
function sideWithHigherZxid(a: Side, b: Side): string | null {
  const highestA = a.highestZxid
  const highestB = b.highestZxid
  if (highestA === highestB) return null
  if (highestA === null) return b.where
  if (highestB === null) return a.where
  return highestA > highestB ? a.where : b.where
}
