/* Reads logs and snapshots in zxid order, passes their writes to an audit, and records the gaps between them. */

import type { NamedSnapshot } from '../../../../datadir/data-files.ts'
import { dataFinding } from '../../../../datadir/startup/findings.ts'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { readOptionsOf } from '../../../../datadir/startup/judge-snapshot.ts'
import type { NamedLog } from '../../../../datadir/startup/listing.ts'
import { batchesOf } from '../../../../datadir/startup/log-scan.ts'
import { pickSnapshot } from '../../../../datadir/startup/pick-snapshot.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import { isReplaced } from '../../../../datadir/startup/replaced-damage.ts'
import { WriteAudit } from '../../../../datadir/startup/write-audit.ts'
import { txnAt } from '../../../../formats/txnlog/decode.ts'
import { textOf } from '../../../../formats/txnlog/filter.ts'
import type { FoundRecords } from '../../../../formats/txnlog/rest.ts'
import { recordOffset } from '../../../../formats/txnlog/scan.ts'
import { beginsEpoch, follows } from '../../../../formats/zxid.ts'
import { hex64 } from '../../../../support/bigint.ts'
import type { Finding } from '../../../../support/finding.ts'
import { createTree, type Tree } from '../../../../tree/tree.ts'
import { salvageRemedy } from './lost-ranges.ts'

/** Whether no transaction is missing between `position` and `zxid`. A position of 0 is the start of the history. */
export function continues(position: bigint, zxid: bigint): boolean {
  return follows(position === 0n ? null : position, zxid)
}

export class HistoryReader {
  readonly audit: WriteAudit
  readonly findings: Finding[] = []
  readonly gaps: string[] = []
  transactions = 0
  private readonly snapshots: readonly NamedSnapshot[]
  private readonly options: JudgeOptions
  /** The tree into which each snapshot is loaded for its check. */
  private readonly scratch: Tree
  private nextSnapshot = 0
  /** The last zxid that has been read, or 0 before the first. */
  private position = 0n
  /** The digest that the log records for `position`. */
  private digest: bigint | undefined
  /** A gap after which no snapshot has been checked yet. */
  private openGap: string | undefined
  /** Intact records after the damage in the previous log. */
  private hiddenRecords: (FoundRecords & { readonly file: string }) | undefined

  constructor(start: Start, snapshots: readonly NamedSnapshot[], options: JudgeOptions) {
    this.audit = new WriteAudit(start, 'ordered')
    this.snapshots = snapshots
    this.options = options
    this.scratch = createTree(options.settings)
  }

  /** Audits the new records of `log`, and the snapshots that precede them. `logs` are all logs of the directory. */
  async readLog(log: NamedLog, logs: readonly NamedLog[]): Promise<void> {
    const batches = batchesOf(log, this.options)
    let next = await batches.next()
    for (; !next.done; next = await batches.next()) {
      const batch = next.value
      for (let row = 0; row < batch.count; row++) {
        const txn = txnAt(batch, row)
        const { zxid } = txn.header
        if (zxid <= this.position) continue
        if (this.hasSnapshotBefore(zxid)) await this.readSnapshotsBefore(zxid)
        this.advance(zxid)
        this.digest = txn.digest?.value
        this.audit.add(txn, log.file, recordOffset(batch, row))
      }
    }

    // The generator's return value describes how the log ends.
    const hidden = next.value?.kind === 'records' ? next.value.rest.hidden : null
    if (hidden === null) return
    const options = readOptionsOf(this.options)
    if (await isReplaced({ log, end: next.value!, lastZxid: this.position }, logs, options)) return
    this.hiddenRecords = { ...hidden, file: log.file }
  }

  async readSnapshotsBefore(zxid: bigint): Promise<void> {
    while (this.hasSnapshotBefore(zxid)) await this.readSnapshot(this.snapshots[this.nextSnapshot++]!)
  }

  private hasSnapshotBefore(zxid: bigint): boolean {
    const snapshot = this.snapshots[this.nextSnapshot]
    return snapshot !== undefined && snapshot.nameZxid < zxid
  }

  /** Moves to the next transaction. Records a gap before it, and reports hidden records whose zxids it uses again. */
  private advance(zxid: bigint): void {
    if (!continues(this.position, zxid)) {
      this.openGap = this.recordGap(zxid - 1n)
    } else if (this.nextSnapshot === 0 && beginsEpoch(this.position, zxid)) {
      // Assume a gap: a resync between two epochs is visible only by its snapshot, which may have been purged.
      this.audit.gap()
    }
    if (this.hiddenRecords !== undefined && zxid <= this.hiddenRecords.firstZxid) {
      const { file, offset, count, firstZxid, lastZxid } = this.hiddenRecords
      const message = `an earlier start dropped ${count} intact records (${hex64(firstZxid)} to ${hex64(lastZxid)}) after the damage in this log, and a later log uses their zxids again`
      const details = { file, offset, zxid: firstZxid, remedy: salvageRemedy(file) }
      this.findings.push(dataFinding('data.earlier-loss', 'error', message, details))
    }
    this.hiddenRecords = undefined
    this.position = zxid
    this.transactions++
  }

  /** Records a gap from the current position to `last`, and returns its range as text. */
  private recordGap(lastMissingZxid: bigint): string {
    const range = `${hex64(this.position + 1n)} to ${hex64(lastMissingZxid)}`
    this.gaps.push(range)
    this.audit.gap()
    return range
  }

  /**
   * Checks the digest of the first usable snapshot after a gap, and audits its znodes. Other snapshots are skipped,
   * because they contain nothing that the logs lack.
   */
  private async readSnapshot(candidate: NamedSnapshot): Promise<void> {
    const { file, nameZxid } = candidate
    if (nameZxid > this.position) {
      this.openGap = this.recordGap(nameZxid)
      this.position = nameZxid
      this.digest = undefined
    }
    if (this.openGap === undefined) return
    const { snapshot } = await pickSnapshot(this.scratch, [candidate], this.options)
    if (snapshot === null) return
    if (this.digest !== undefined && snapshot.digest?.zxid === this.position && snapshot.digest.value !== this.digest) {
      const message = `the digest of this snapshot differs from the one logged for ${hex64(nameZxid)}: the server probably started without ${this.openGap}, which no readable log covers`
      this.findings.push(dataFinding('data.earlier-loss', 'error', message, { file, zxid: nameZxid }))
    }
    this.openGap = undefined
    for (const { path, stat } of this.scratch.walk()) {
      if (stat.ephemeralOwner === 0n) this.audit.addZnode(textOf(path), stat, file)
    }
  }
}
