/*
 * Finds data that an earlier start lost. Such a start writes a consistent snapshot of its incomplete tree, so only the
 * older files still show the loss. They are read in zxid order and compared with the tree that the server loads now.
 */

import type { NamedSnapshot } from '../../../datadir/data-files.ts'
import { dataFinding } from '../../../datadir/startup/findings.ts'
import type { JudgeOptions } from '../../../datadir/startup/judge-snapshot.ts'
import { type NamedLog, snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import { pickSnapshot } from '../../../datadir/startup/pick-snapshot.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { isReplaced } from '../../../datadir/startup/replaced-damage.ts'
import { batchesOf } from '../../../datadir/startup/unread-logs.ts'
import { type LostWrite, WriteAudit } from '../../../datadir/startup/write-audit.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import type { FoundRecords } from '../../../formats/txnlog/rest.ts'
import { beginsEpoch, follows } from '../../../formats/zxid.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { createTree, type Tree } from '../../../tree/tree.ts'
import { readOptions } from './repairable.ts'

const MAX_LISTED = 20
const MAX_EXAMPLES = 3

/** Unless `requested`, the check runs only if the file names suggest an empty snapshot.0 beside purged logs. */
export async function historyFindings(
  start: Start,
  options: JudgeOptions,
  requested = false,
): Promise<readonly Finding[]> {
  const loaded = start.picked?.snapshot
  if (start.refusal !== null || !loaded) {
    const why = start.refusal === null ? 'loads no snapshot' : 'does not start'
    return requested ? [summary(`the older files were not checked, because the server ${why}`)] : []
  }
  const snapshots = snapshotFilesIn(start.listings.snapshots)
    .filter(({ nameZxid }) => nameZxid >= 0n && nameZxid <= loaded.nameZxid)
    .reverse()
  if (!requested && !isSuspicious(snapshots, start.logs)) return []
  const history = new History(start, snapshots, options)
  for (const log of start.logs) await history.readLog(log, start.logs)
  await history.readSnapshotsBefore(loaded.nameZxid + 1n)
  const lost = history.audit.lost().filter(({ zxid }) => zxid <= loaded.nameZxid)
  const findings = [...(lost.length === 0 ? [] : [lostWrites(lost)]), ...history.findings]
  if (!requested) return findings
  const { transactions, gaps } = history
  const listed = `${gaps.slice(0, MAX_LISTED).join(', ')}${gaps.length > MAX_LISTED ? ', …' : ''}`
  const unchecked = gaps.length === 0 ? '' : `; not checked, because no readable log covers them: ${listed}`
  const message = `the tree was compared with ${transactions} logged transactions${unchecked}`
  return [...findings, { ...summary(message), evidence: { transactions, gaps: gaps.length } }]
}

/** A purge deletes snapshot.0 together with the first log, and a resync leaves a snapshot that the logs continue. */
function isSuspicious(snapshots: readonly NamedSnapshot[], [first]: readonly NamedLog[]): boolean {
  if (first === undefined || snapshots.length < 2 || snapshots[0]!.nameZxid !== 0n) return false
  return !snapshots.some(({ nameZxid }) => nameZxid < first.nameZxid && continues(nameZxid, first.nameZxid))
}

function continues(position: bigint, zxid: bigint): boolean {
  return follows(position === 0n ? null : position, zxid)
}

class History {
  readonly audit: WriteAudit
  readonly findings: Finding[] = []
  readonly gaps: string[] = []
  transactions = 0
  private readonly snapshots: readonly NamedSnapshot[]
  private readonly options: JudgeOptions
  private readonly scratch: Tree
  private nextSnapshot = 0
  private position = 0n
  /** The digest that the log records for `position`. */
  private digest: bigint | undefined
  /** A gap after which no snapshot has been checked yet. */
  private openGap: string | undefined
  /** Intact records after the damage in the previous log. */
  private hidden: (FoundRecords & { readonly file: string }) | undefined

  constructor(start: Start, snapshots: readonly NamedSnapshot[], options: JudgeOptions) {
    this.audit = new WriteAudit(start, 'ordered')
    this.snapshots = snapshots
    this.options = options
    this.scratch = createTree(options.settings)
  }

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
        this.audit.add(txn, log.file, batch.base + batch.table[2 * row]!)
      }
    }
    const hidden = next.value?.kind === 'records' ? next.value.rest.hidden : null
    if (hidden === null) return
    const options = readOptions(this.options)
    if (await isReplaced({ log, end: next.value!, lastZxid: this.position }, logs, options)) return
    this.hidden = { ...hidden, file: log.file }
  }

  async readSnapshotsBefore(zxid: bigint): Promise<void> {
    while (this.hasSnapshotBefore(zxid)) await this.readSnapshot(this.snapshots[this.nextSnapshot++]!)
  }

  private hasSnapshotBefore(zxid: bigint): boolean {
    return (this.snapshots[this.nextSnapshot]?.nameZxid ?? zxid) < zxid
  }

  private advance(zxid: bigint): void {
    if (!continues(this.position, zxid)) this.openGap = this.gap(zxid - 1n)
    // A resync between two epochs is visible only by its snapshot, which may have been purged.
    else if (this.nextSnapshot === 0 && beginsEpoch(this.position, zxid)) this.audit.gap()
    if (this.hidden !== undefined && zxid <= this.hidden.firstZxid) {
      const { file, offset, count, firstZxid, lastZxid } = this.hidden
      const message = `an earlier start dropped ${count} intact records (${hex64(firstZxid)} to ${hex64(lastZxid)}) after the damage in this log, and a later log uses their zxids again`
      this.findings.push(dataFinding('data.earlier-loss', 'error', message, { file, offset, zxid: firstZxid }))
    }
    this.hidden = undefined
    this.position = zxid
    this.transactions++
  }

  private gap(last: bigint): string {
    const range = `${hex64(this.position + 1n)} to ${hex64(last)}`
    this.gaps.push(range)
    this.audit.gap()
    return range
  }

  /** Only the first snapshot after a gap contains data that is not in the logs. */
  private async readSnapshot(candidate: NamedSnapshot): Promise<void> {
    const { file, nameZxid } = candidate
    if (nameZxid > this.position) {
      this.openGap = this.gap(nameZxid)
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

function lostWrites(writes: readonly LostWrite[]): Finding {
  const paths = [...new Set(writes.map(({ path }) => path))].sort()
  const { file, zxid } = writes[0]!
  const more = paths.length > MAX_EXAMPLES ? `, and ${paths.length - MAX_EXAMPLES} more znodes` : ''
  const examples = paths.slice(0, MAX_EXAMPLES).join(', ') + more
  const evidence = {
    znodes: paths.length,
    paths: paths.slice(0, MAX_LISTED),
    firstZxid: zxid,
    lastZxid: writes.at(-1)!.zxid,
  }
  const message = `the tree lacks writes that the older files record for ${examples}`
  return dataFinding('data.earlier-loss', 'error', message, { file, zxid, path: paths[0]!, evidence })
}

function summary(message: string): Finding {
  return { code: 'data.history', severity: 'info', message }
}
