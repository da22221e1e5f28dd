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
import { draftsChange } from './drafts.ts'
import { findDamagedTail, findGaps, isFirstRecordDamaged, isLost, lossOf, lostEndFinding, lostStart } from './gaps.ts'
import { orderLogs } from './in-order.ts'
import { isIntactLog } from './runs.ts'
import { draftsOf, lostGapFinding, quarantineDrafts, salvageFindings, stepsOf } from './salvage-drafts.ts'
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
  const missing = start === undefined ? lostGaps : [start, ...lostGaps]
  // If the first record was lost, a file name with a lower zxid than the first valid record is still correct.
  const misnamed = salvaged
    .filter((log) => !isFirstRecordDamaged(log))
    .flatMap(({ survey, chain }) => nameFindings(survey.log, chain[0]?.firstZxid ?? null))
  const end = await findDamagedTail(history, options)
  const findings = [
    ...oversized,
    ...misnamed,
    ...ordered.findings,
    ...salvaged.flatMap(salvageFindings),
    ...missing.map(lostGapFinding),
  ]
  if (end !== undefined) findings.push(lostEndFinding(end))
  const logDrafts = draftsOf(salvaged)
  const others = quarantineDrafts(salvaged)
  const damaged = salvaged.some(({ survey, rejected }) => !isIntactLog(survey) || rejected.length > 0)
  const needed = damaged || misnamed.length > 0 || ordered.skippedAny
  const blocked = await targetRefusal(options.output)
  const unwritable = logDrafts.length === 0 ? refusal('nothing-valid', 'the input contains no valid records') : blocked
  const refused = ordered.refused ?? (needed ? unwritable : undefined)
  const plan = makePlan({
    kind: 'log salvage',
    base: { logs: logs.map(({ file }) => file) },
    steps: needed && ordered.refused === undefined ? stepsOf(logDrafts, others, options.output) : [],
    loses: lossOf(missing, salvaged, end),
    undo: `The input logs are not changed; ${removalOf(options.output)}.`,
  })
  if (refused !== undefined) return refusedChange(plan, refused, findings)
  return draftsChange({ plan, findings }, logDrafts, others, options)
}
