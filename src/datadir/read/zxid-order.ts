/* Checks the order of zxids across logs, and reports gaps and overlaps. */

import { dirname } from 'node:path'
import { recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import { beginsEpoch, counterOf } from '../../formats/zxid.ts'
import { maxOf } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import {
  duplicateFinding,
  missingTxnsFinding,
  type OrderFinding,
  outOfOrderFinding,
  overlapAcrossDirectories,
  overlapFinding,
} from './order-findings.ts'
import type { LogBatch } from './read-logs.ts'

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
const MAX_FINDINGS_PER_FILE = 20

interface LoggedZxid {
  readonly zxid: bigint
  readonly file: string
}

/** Compares each zxid with the previous one, across files. `snapshots` lists the zxids of the available snapshots. */
export class OrderCheck {
  readonly gaps: Gap[] = []
  gapsOmitted = 0
  private readonly snapshots: readonly bigint[]
  private fileFindings: Finding[] = []
  private omittedFindingCount = 0
  private hasReportedOtherDirectory = false
  private previous: LoggedZxid | undefined
  /** The highest zxid seen before the zxids decreased. */
  private highestZxid: bigint | undefined

  constructor(snapshots: readonly bigint[]) {
    this.snapshots = snapshots
  }

  /** Checks the next batch of records. */
  batch(batch: LogBatch): void {
    const { kernel, count, log } = batch
    const { previous } = this
    const first = zxidAt(batch, 0)
    // The kernel finds irregular steps only within a batch, so the step from the previous batch is checked here. A
    // counter that wraps around to 0 is irregular too.
    if (previous !== undefined && (first !== previous.zxid + 1n || counterOf(first) === 0n)) {
      this.reportIrregularStep(previous, first, batch, 0)
    }
    for (let i = kernel.firstIrregularStep(1, count); i < count; i = kernel.firstIrregularStep(i + 1, count)) {
      this.reportIrregularStep({ zxid: zxidAt(batch, i - 1), file: log.file }, zxidAt(batch, i), batch, i)
    }
    this.previous = { zxid: zxidAt(batch, count - 1), file: log.file }
  }

  /** Checks the next batch like `batch`, and returns the gaps that end in it. */
  checkForGaps(batch: LogBatch): readonly Gap[] {
    const earlierGapCount = this.gaps.length
    this.batch(batch)
    return this.gaps.slice(earlierGapCount)
  }

  /** Skips ahead to `zxid`, treating the records since the last batch as consecutive. */
  skipTo(zxid: bigint): void {
    this.previous = { zxid, file: this.previous!.file }
  }

  /** Returns the findings since the last call, and resets them. */
  endOfFile(): Finding[] {
    const findings = this.fileFindings
    if (this.omittedFindingCount > 0) {
      const last = findings.pop()!
      findings.push({ ...last, evidence: { ...last.evidence, moreOfTheSame: this.omittedFindingCount } })
    }
    this.fileFindings = []
    this.omittedFindingCount = 0
    return findings
  }

  private reportIrregularStep(predecessor: LoggedZxid, zxid: bigint, batch: LogBatch, row: number): void {
    const finding =
      zxid > predecessor.zxid
        ? this.recordStepForward(predecessor, zxid)
        : this.recordStepBack(predecessor, zxid, batch)
    if (finding === undefined) return
    if (this.fileFindings.length >= MAX_FINDINGS_PER_FILE) {
      this.omittedFindingCount++
      return
    }
    const location = { file: batch.log.file, offset: recordOffset(batch, row), zxid }
    const evidence = { previous: predecessor.zxid, previousFile: predecessor.file, ...finding.evidence }
    this.fileFindings.push({ ...finding, ...location, evidence })
  }

  private recordStepForward(predecessor: LoggedZxid, zxid: bigint): OrderFinding | undefined {
    const expectedNormal = beginsEpoch(predecessor.zxid, zxid)
    // After a decrease, only zxids above the highest one so far are new.
    const reachedZxid = this.highestUpTo(predecessor)
    const isContiguous = zxid <= reachedZxid + 1n
    if (isContiguous && !expectedNormal) return undefined

    if (this.gaps.length < MAX_GAPS) this.gaps.push({ after: predecessor.zxid, before: zxid, expectedNormal })
    else this.gapsOmitted++
    return expectedNormal ? undefined : missingTxnsFinding(reachedZxid, zxid, this.snapshots)
  }

  private recordStepBack(predecessor: LoggedZxid, zxid: bigint, { log }: LogBatch): OrderFinding | undefined {
    this.highestZxid = this.highestUpTo(predecessor)
    if (dirname(predecessor.file) !== dirname(log.file)) {
      // Report this once, because it would apply to every log of a second member.
      if (this.hasReportedOtherDirectory) return undefined
      this.hasReportedOtherDirectory = true
      return overlapAcrossDirectories(predecessor.zxid, zxid)
    }
    if (predecessor.file !== log.file) return overlapFinding(predecessor.zxid, zxid, log.stray !== false)
    return zxid === predecessor.zxid ? duplicateFinding(zxid) : outOfOrderFinding(predecessor.zxid, zxid)
  }

  private highestUpTo({ zxid }: LoggedZxid): bigint {
    return maxOf(this.highestZxid ?? zxid, zxid)
  }
}
