/*
 * Replays the logs that a server would read after a snapshot. The replay ends at the restore point, at a damaged log,
 * or at the end of the logs.
 */

import { zxidAt } from '../../formats/txnlog/scan.ts'
import type { Finding } from '../../support/finding.ts'
import { startReplay } from '../../tree/replay.ts'
import type { Tree } from '../../tree/tree.ts'
import { type LogFile, logsFrom } from '../data-files.ts'
import { judgedInChain } from '../startup/replaced-damage.ts'
import { type LogBatch, readLogFiles } from './read-logs.ts'
import type { Restored, RestoreOptions } from './restore.ts'
import { type RestorePoint, recordsUpTo } from './restore-point.ts'
import { OrderCheck } from './zxid-order.ts'

export type Replayed = Pick<Restored, 'logs' | 'used' | 'sources' | 'proof' | 'findings' | 'stopped' | 'nextZxid'>

/** `snapshot` is the one that was loaded into the tree, or null for an empty tree. */
export async function replayLogs(
  tree: Tree,
  snapshot: Restored['snapshot'],
  allLogs: readonly LogFile[],
  options: RestoreOptions,
): Promise<Replayed> {
  const startZxid = snapshot?.zxid ?? 0n
  const logs = logsFrom(allLogs, startZxid + 1n)
  const replay = new LogReplay(tree, snapshot, logs, options.until ?? {})
  const findings: Finding[] = []
  let nextZxid: bigint | null = null

  const parts = options.read?.(tree.kernel.log, logs) ?? readLogFiles(tree.kernel.log, logs, {}, options)
  for await (const part of parts) {
    if (part.kind === 'end') {
      const done = await judgedInChain(part, logs, { ...options, isInSnapshot: (last) => last <= startZxid })
      findings.push(...replay.takeOrderFindings(), ...done.findings)
      if (done.tail === 'damaged') break
    } else {
      nextZxid = replay.apply(part)
      if (nextZxid !== null) break
    }
  }
  findings.push(...replay.takeOrderFindings())

  const sources = [snapshot?.file ?? '', ...logs.map(({ file }) => file)]
  const stopped = nextZxid !== null
  return { logs, used: [...replay.usedLogs], sources, proof: replay.run.proof(), findings, stopped, nextZxid }
}

/** Applies batches to the tree, checks the order of their zxids, and notes which logs contribute transactions. */
class LogReplay {
  readonly usedLogs = new Set<LogFile>()
  private readonly tree: Tree
  private readonly logs: readonly LogFile[]
  readonly run: ReturnType<typeof startReplay>
  private readonly countIncluded: (batch: LogBatch) => number
  private readonly order: OrderCheck
  private appliedTxns = 0

  constructor(tree: Tree, snapshot: Restored['snapshot'], logs: readonly LogFile[], until: RestorePoint) {
    const startZxid = snapshot?.zxid ?? 0n
    this.tree = tree
    this.logs = logs
    this.run = startReplay(tree, startZxid, snapshot?.digest ?? null)
    this.countIncluded = recordsUpTo(until)
    this.order = new OrderCheck([startZxid])
  }

  /** Applies the records up to the restore point, and returns the zxid of the next one if the batch has it. */
  apply(batch: LogBatch): bigint | null {
    const end = this.countIncluded(batch)
    // Check the batch before applying it, because a growing tree moves the memory that holds the batch.
    if (end > 0) this.order.batch({ ...batch, count: end })
    const excludedZxid = end < batch.count ? zxidAt(batch, end) : null

    // The snapshot is source 0.
    const sourceNumber = 1 + this.logs.indexOf(batch.log)
    this.run.apply(batch, sourceNumber, 0, end)
    const { applied } = this.tree.kernel.state()
    if (applied > this.appliedTxns) this.usedLogs.add(batch.log)
    this.appliedTxns = applied
    return excludedZxid
  }

  /** Omits notes, such as those about gaps that the snapshot covers. */
  takeOrderFindings(): readonly Finding[] {
    return this.order.endOfFile().filter(({ severity }) => severity !== 'info')
  }
}
