/*
 * Finds the transactions that are missing before and between the salvaged runs. The `chain` of a log is its runs
 * of valid records, and `rejected` are its other byte ranges. A gap is strictly between the zxids `after` and `before`.
 */

import { LOG_HEADER_BYTES } from '../../../formats/txnlog/header.ts'
import type { Loss } from '../../../support/change.ts'
import { gapBetween, syncSnapshot, type ZxidGap } from './chain.ts'
import type { DamagedTail } from './damaged-tail.ts'
import type { RecordLocation } from './run-types.ts'
import type { SalvagedLog } from './salvaged.ts'

/** A gap and the records on both sides of it. */
export interface LocatedGap extends ZxidGap {
  readonly left: { readonly file: string; readonly record: RecordLocation }
  readonly right: { readonly file: string; readonly record: RecordLocation }
}

/** Lists the gaps within and between the logs, in zxid order. */
export function findGaps(salvaged: readonly SalvagedLog[]): LocatedGap[] {
  const runs = salvaged.flatMap(({ survey, chain }) => chain.map((run) => ({ file: survey.log.file, run })))
  return runs.slice(1).flatMap(({ file, run }, i) => {
    const previous = runs[i]!
    const gap = gapBetween(previous.run.lastZxid, run.firstZxid)
    if (gap === undefined) return []
    return [{ ...gap, left: { file: previous.file, record: previous.run.last }, right: { file, record: run.first } }]
  })
}

/** False if a snapshot sync explains the gap and it contains no damage. `snapshots` lists the available zxids. */
export function isLost(
  { after, before, left, right }: LocatedGap,
  salvaged: readonly SalvagedLog[],
  snapshots: readonly bigint[],
): boolean {
  if (syncSnapshot(snapshots, after, before) === undefined) return true
  const logIndex = (file: string) => salvaged.findIndex(({ survey }) => survey.log.file === file)
  const firstIndex = logIndex(left.file)
  const lastIndex = logIndex(right.file)
  // Looks for rejected bytes between the two records, which may be in different logs.
  return salvaged.slice(firstIndex, lastIndex + 1).some(({ rejected }, i) => {
    const from = i === 0 ? left.record.offset : 0
    const to = firstIndex + i === lastIndex ? right.record.offset : Number.POSITIVE_INFINITY
    return rejected.some((range) => range.from >= from && range.from < to)
  })
}

export interface LostStart extends Omit<LocatedGap, 'left'> {
  /** The damaged range where the missing records start. */
  readonly damaged: { readonly file: string; readonly from: number; readonly to: number }
}

/**
 * Infers the transactions missing before the first valid record from the name of its log, or of a log without valid
 * records. Returns undefined if there is no such damage.
 */
export function lostStart(salvaged: readonly SalvagedLog[]): LostStart | undefined {
  const firstValidLog = salvaged.find(({ chain }) => chain.length > 0)
  const run = firstValidLog?.chain[0]
  const [damagedStartLog] = salvaged
    .filter(isFirstRecordDamaged)
    .sort((a, b) => (a.survey.log.nameZxid! < b.survey.log.nameZxid! ? -1 : 1))
  if (firstValidLog === undefined || run === undefined || damagedStartLog === undefined) return undefined
  const { file, nameZxid } = damagedStartLog.survey.log
  // The zxid in the name is the first missing one, and the bounds of a gap are exclusive.
  const gap = gapBetween(nameZxid! - 1n, run.firstZxid)
  if (gap === undefined) return undefined
  const { from, to } = damagedStartLog.rejected.find((range) => range.to > LOG_HEADER_BYTES)!
  const damaged = { file, from: Math.max(from, LOG_HEADER_BYTES), to }
  return { ...gap, right: { file: firstValidLog.survey.log.file, record: run.first }, damaged }
}

/** Whether the first record, whose zxid is in the file name, is damaged. */
export function isFirstRecordDamaged({ survey: { log }, chain, rejected }: SalvagedLog): boolean {
  // The name of a stray file, such as log.5.bak, is not relied on.
  if (log.nameZxid === undefined || log.stray !== false) return false
  const [run] = chain
  const damagedRanges = rejected.filter(({ to }) => to > LOG_HEADER_BYTES)
  if (run === undefined) return damagedRanges.length > 0
  return log.nameZxid < run.firstZxid && damagedRanges.some(({ from }) => from < run.from)
}

/** With a damaged tail, the last lost zxid is unknown. */
export function lossOf(gaps: readonly ZxidGap[], salvaged: readonly SalvagedLog[], tail?: DamagedTail): Loss {
  const bytes = salvaged
    .flatMap(({ rejected }) => rejected)
    .reduce((sum, { from, to, zero }) => sum + (zero ? 0 : to - from), 0)
  const txns = Number(gaps.reduce((sum, gap) => sum + (gap.txns ?? 0n), 0n))
  const firstGap = gaps[0] ?? tail
  const lastGap = tail === undefined ? gaps.at(-1) : undefined
  return {
    txns,
    firstZxid: firstGap === undefined ? null : firstGap.after + 1n,
    lastZxid: lastGap === undefined ? null : lastGap.before - 1n,
    znodes: [],
    bytes,
  }
}
