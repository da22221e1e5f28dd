/*
 * log salvage:
 *
 * 1. Each log is scanned for valid records, records with a verified payload but damaged framing, and records that
 *    follow lost framing (formats/txnlog/survey.ts).
 * 2. The ascending sequence of runs with the most records is selected (chain.ts).
 * 3. The logs are ordered by zxid, regardless of their names, and copies are skipped (in-order.ts).
 * 4. Each is written to a new log named after its first zxid. All rejected bytes except zeros go to quarantine/, with
 *    their offsets in the file name.
 * 5. The missing zxids are reported exactly, or as unknown.
 *
 * Every written record has the checksum that was stored for its bytes. No checksum is recomputed.
 */

import { findLogs } from '../../../datadir/data-files.ts'
import { removalOf } from '../../../datadir/directory-change.ts'
import { nameFindings } from '../../../datadir/read/file-findings.ts'
import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { type Change, makePlan, refusal, refusedChange } from '../../../support/change.ts'
import { findDamagedTail, lostEndFinding } from './damaged-tail.ts'
import { draftsChange } from './drafts.ts'
import { findGaps, isFirstRecordDamaged, isLost, lossOf, lostStart } from './gaps.ts'
import { orderLogs } from './in-order.ts'
import { isIntactLog } from './runs.ts'
import { draftsOf, quarantineDrafts, stepsOf } from './salvage-drafts.ts'
import { lostGapFinding, salvageFindings } from './salvage-findings.ts'
import { salvageWithRaisedLimit } from './salvaged.ts'

export interface SalvageOptions extends ReadLogsOptions {
  readonly output: string
}

/** Throws `input.*` if a file cannot be opened or decompressed. */
export async function planSalvage(baseOptions: SalvageOptions): Promise<Change> {
  await spoolStdin(baseOptions.logPaths, baseOptions.signal)
  const { logs, snapshots } = await findLogs(baseOptions.logPaths)
  const { all, options, findings: oversized } = await salvageWithRaisedLimit(logs, baseOptions)
  const ordered = await orderLogs(all, options)
  const { salvaged } = ordered

  // Logs that cannot be ordered have no defined gaps.
  const history = ordered.refused === undefined ? salvaged : []
  const lostGaps = findGaps(history).filter((gap) => isLost(gap, history, snapshots))
  const start = lostStart(history)
  const missingRanges = start === undefined ? lostGaps : [start, ...lostGaps]
  // If the first record was lost, a file name with a lower zxid than the first valid record is still correct.
  const nameMismatches = salvaged
    .filter((log) => !isFirstRecordDamaged(log))
    .flatMap(({ survey, chain }) => nameFindings(survey.log, chain[0]?.firstZxid ?? null))
  const end = await findDamagedTail(history, options)
  const findings = [
    ...oversized,
    ...nameMismatches,
    ...ordered.findings,
    ...salvaged.flatMap(salvageFindings),
    ...missingRanges.map(lostGapFinding),
  ]
  if (end !== undefined) findings.push(lostEndFinding(end))

  const logDrafts = draftsOf(salvaged)
  const quarantineFiles = quarantineDrafts(salvaged)
  const isDamaged = salvaged.some(({ survey, rejected }) => !isIntactLog(survey) || rejected.length > 0)
  const needsRewrite = isDamaged || nameMismatches.length > 0 || ordered.skippedAny
  const outputRefusal = await targetRefusal(options.output)
  const writeRefusal =
    logDrafts.length === 0 ? refusal('nothing-valid', 'the input contains no valid records') : outputRefusal

  const plan = makePlan({
    kind: 'log salvage',
    base: { logs: logs.map(({ file }) => file) },
    steps: needsRewrite && ordered.refused === undefined ? stepsOf(logDrafts, quarantineFiles, options.output) : [],
    loses: lossOf(missingRanges, salvaged, end),
    undo: `The input logs are not changed; ${removalOf(options.output)}.`,
  })
  if (ordered.refused !== undefined) return refusedChange(plan, ordered.refused, findings)
  if (needsRewrite && writeRefusal !== undefined) return refusedChange(plan, writeRefusal, findings)
  return draftsChange({ plan, findings }, logDrafts, quarantineFiles, options)
}
