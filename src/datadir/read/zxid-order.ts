import { dirname } from 'node:path'
import { zxidAt } from '../../formats/txnlog/scan.ts'
import { beginsEpoch, counterOf } from '../../formats/zxid.ts'
import type { Finding } from '../../support/finding.ts'
import type { LogBatch } from './read-logs.ts'
import { duplicate, missingTxnsFinding, outOfOrder, overlap, overlapAcrossDirectories } from './zxid-findings.ts'

/** A step between consecutive records other than an increment by one. */
export interface Gap {
  readonly after: bigint
  readonly before: bigint
  /** True for the step to counter 1 of a higher epoch. */
  readonly expectedNormal: boolean
}

/** Further gaps are only counted. */
const MAX_GAPS = 100_000
/** Further findings in a file are only counted, in the last finding. */
const MAX_PER_FILE = 20

/** Compares each zxid with the previous one, across files. `snapshots` lists the zxids of the available snapshots. */
export function orderCheck(snapshots: readonly bigint[]) {
  const gaps: Gap[] = []
  let gapsOmitted = 0
  let found: Finding[] = []
  let suppressed = 0
  let overlapReported = false
  let previous: { zxid: bigint; file: string } | undefined
  /** The highest zxid seen before the zxids decreased. */
  let highest: bigint | undefined

  const step = (before: { zxid: bigint; file: string }, zxid: bigint, batch: LogBatch, i: number) => {
    const finding = classifyStep(before, zxid, batch)
    if (finding === undefined) return
    const at = { file: batch.log.file, offset: batch.table[2 * i]! + batch.base, zxid }
    const evidence = { previous: before.zxid, previousFile: before.file, ...finding.evidence }
    if (found.length < MAX_PER_FILE) found.push({ ...finding, ...at, evidence })
    else suppressed++
  }

  const classifyStep = (before: { zxid: bigint; file: string }, zxid: bigint, { log }: LogBatch) => {
    if (zxid > before.zxid) {
      const expectedNormal = beginsEpoch(before.zxid, zxid)
      // After a decrease, only zxids above the highest one so far are new.
      const last = highest !== undefined && highest > before.zxid ? highest : before.zxid
      const isContiguous = zxid <= last + 1n
      if (isContiguous && !expectedNormal) return undefined
      if (gaps.length < MAX_GAPS) gaps.push({ after: before.zxid, before: zxid, expectedNormal })
      else gapsOmitted++
      return expectedNormal ? undefined : missingTxnsFinding(last, zxid, snapshots)
    }
    if (highest === undefined || before.zxid > highest) highest = before.zxid
    if (dirname(before.file) !== dirname(log.file)) {
      // Report this once, because it would apply to every log of a second member.
      const isFirst = !overlapReported
      overlapReported = true
      return isFirst ? overlapAcrossDirectories(before.zxid, zxid) : undefined
    }
    if (before.file !== log.file) return overlap(before.zxid, zxid, log.stray !== false)
    return zxid === before.zxid ? duplicate(zxid) : outOfOrder(before.zxid, zxid)
  }

  return {
    gaps,
    gapsOmitted: () => gapsOmitted,
    batch(batch: LogBatch) {
      const { kernel, count, log } = batch
      const first = zxidAt(batch, 0)
      if (previous !== undefined && (first !== previous.zxid + 1n || counterOf(first) === 0n)) {
        step(previous, first, batch, 0)
      }
      for (let i = kernel.firstIrregularStep(1, count); i < count; i = kernel.firstIrregularStep(i + 1, count)) {
        step({ zxid: zxidAt(batch, i - 1), file: log.file }, zxidAt(batch, i), batch, i)
      }
      previous = { zxid: zxidAt(batch, count - 1), file: log.file }
    },
    /** Skips ahead to `zxid`, treating the records since the last batch as consecutive. */
    skipTo(zxid: bigint) {
      previous = { zxid, file: previous!.file }
    },
    endOfFile(): Finding[] {
      const last = found.at(-1)
      if (last !== undefined && suppressed > 0) {
        found[found.length - 1] = { ...last, evidence: { ...last.evidence, moreOfTheSame: suppressed } }
      }
      const result = found
      found = []
      suppressed = 0
      return result
    },
  }
}
