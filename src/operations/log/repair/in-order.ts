/*
 * Orders logs by their content, regardless of their names, and takes each transaction from only one of them:
 *
 * 1. Logs are sorted by their first salvaged zxid. A copy (log.5.bak) sorts after the original.
 * 2. A log whose zxids are covered by earlier logs is skipped and reported.
 * 3. The plan is refused if a zxid has two different transactions, or if two logs partly overlap. Only the operator can
 *    decide which history is correct.
 */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { ascending, hex64 } from '../../../support/bigint.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { noProgress } from '../../../support/progress.ts'
import { quoted } from '../../../support/shell-words.ts'
import { compareLogs } from '../diff/compare.ts'
import type { SalvagedLog } from './salvaged.ts'

export interface OrderedLogs {
  readonly salvaged: readonly SalvagedLog[]
  /** Whether a log that every release would read was skipped. */
  readonly skippedAny: boolean
  readonly findings: readonly Finding[]
  readonly refused: Refusal | undefined
}

/** Throws `input.*`. */
export async function orderLogs(allLogs: readonly SalvagedLog[], options: ReadOptions): Promise<OrderedLogs> {
  const keptLogs: SalvagedLog[] = []
  const findings: Finding[] = []
  let skippedAny = false
  for (const candidate of [...allLogs].sort(byFirstZxid)) {
    const { log } = candidate.survey
    const overlappingLogs = keptLogs.filter((other) => overlaps(other, candidate))
    if (overlappingLogs.length === 0) {
      keptLogs.push(candidate)
      continue
    }
    for (const other of overlappingLogs) {
      const refused = await divergenceRefusal(other.survey.log.file, log.file, options)
      if (refused !== undefined) return { salvaged: allLogs, skippedAny, findings, refused }
    }
    const isCovered = overlappingLogs.some((other) => lastZxidOf(other) >= lastZxidOf(candidate))
    // `stray` is false for a log with a regular name. A stray one, such as log.5.bak, is skipped even if it overlaps
    // only partly.
    if (!isCovered && log.stray === false) {
      return { salvaged: allLogs, skippedAny, findings, refused: overlapRefusal(overlappingLogs[0]!, candidate) }
    }
    skippedAny ||= log.stray === false
    findings.push(skippedLogFinding(overlappingLogs[0]!, candidate))
  }
  return { salvaged: keptLogs, skippedAny, findings, refused: undefined }
}

/** `chain` holds the salvaged runs of records. A log without any has -1 as its first and last zxid. */
const firstZxidOf = ({ chain }: SalvagedLog): bigint => chain[0]?.firstZxid ?? -1n
const lastZxidOf = ({ chain }: SalvagedLog): bigint => chain.at(-1)?.lastZxid ?? -1n

/** On a tie, a log with a regular name comes before a stray one, and then the log with more records comes first. */
function byFirstZxid(a: SalvagedLog, b: SalvagedLog): number {
  const strayOrder = Number(a.survey.log.stray !== false) - Number(b.survey.log.stray !== false)
  return ascending(firstZxidOf(a), firstZxidOf(b)) || strayOrder || countRecords(b) - countRecords(a)
}

function countRecords({ chain }: SalvagedLog): number {
  return chain.reduce((sum, { records }) => sum + records, 0)
}

function overlaps(a: SalvagedLog, b: SalvagedLog): boolean {
  return a.chain.length > 0 && b.chain.length > 0 && firstZxidOf(b) <= lastZxidOf(a) && firstZxidOf(a) <= lastZxidOf(b)
}

async function divergenceRefusal(a: string, b: string, options: ReadOptions): Promise<Refusal | undefined> {
  const comparison = await compareLogs([{ where: a }, { where: b }], { ...options, progress: noProgress })
  if (comparison.compared.different === 0) return undefined
  const { zxid } = comparison.firstDifference!
  const why = `${a} and ${b} have different transactions at zxid ${hex64(zxid)}: the histories diverged; pass the logs of one history only`
  return refusal('diverged', why, { zxid, files: [a, b] })
}

function overlapRefusal(earlier: SalvagedLog, later: SalvagedLog): Refusal {
  const a = earlier.survey.log.file
  const b = later.survey.log.file
  const why = `${b} starts at ${hex64(firstZxidOf(later))} and partly overlaps ${a}, which ends at ${hex64(lastZxidOf(earlier))}: salvage them separately`
  return refusal('overlap', why, { files: [a, b] })
}

function skippedLogFinding(earlier: SalvagedLog, skipped: SalvagedLog): Finding {
  const { file } = skipped.survey.log
  const message = `zxids ${hex64(firstZxidOf(skipped))} to ${hex64(lastZxidOf(skipped))} overlap ${earlier.survey.log.file}: this log is skipped`
  const remedy = `None needed. If the other log has lost transactions, try this one: run "zkops log patch" with --from ${quoted(file)}.`
  const evidence = { other: earlier.survey.log.file, records: countRecords(skipped) }
  return makeFinding('log.overlap', 'warning', message, { file, zxid: firstZxidOf(skipped), evidence, remedy })
}
