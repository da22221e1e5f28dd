/* Replays every range of a repository from each snapshot to the next, and compares the digests. */

import type { Catalog } from '../../backup/catalog.ts'
import type { ReplayMark } from '../../backup/format.ts'
import { historyOf } from '../../backup/history.ts'
import { liveTimelines } from '../../backup/live-timelines.ts'
import { replayState, replaysOf } from '../../backup/replay-marks.ts'
import { minOf } from '../../support/bigint.ts'
import type { Check } from '../../support/change.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { noProgress, type TaskContext } from '../../support/progress.ts'
import { findMixture } from './legacy-mixture.ts'
import type { ReplayResult } from './replay.ts'
import { type ReplayRange, verifyRange } from './verify-range.ts'

/**
 * One range per snapshot, which ends at the next snapshot or where its logs end. A later branch of a timeline omits the
 * ranges up to its fork, which it shares with the branch before it.
 */
function replayRangesOf(catalog: Catalog, excludedKeys: ReadonlySet<string>): ReplayRange[] {
  return catalog.timelines.flatMap(({ id: timeline }) =>
    catalog.branches(timeline).flatMap(({ content, forkZxid }) => {
      const history = historyOf(content, { without: excludedKeys })
      return history.bases
        .map((base, i) => ({
          timeline,
          history,
          base,
          toZxid: minOf(base.toZxid, history.bases[i + 1]?.fromZxid ?? base.toZxid),
        }))
        .filter(({ toZxid }) => forkZxid === 0n || toZxid > forkZxid)
    }),
  )
}

/** Whether a failure in this range is recorded, and the ensemble has a later snapshot or has left the timeline. */
function isSettled(catalog: Catalog, { timeline, base, toZxid }: ReplayRange): boolean {
  const marks = replaysOf(catalog, timeline)
  const startZxid = base.snapshot?.zxid ?? 0n
  const isInRange = (mark: ReplayMark): boolean =>
    mark.fromZxid === startZxid || (startZxid < mark.toZxid && mark.toZxid <= toZxid)
  if (!marks.some((mark) => mark.failed && isInRange(mark))) return false

  const hasRecovered = replayState(catalog.history(timeline), marks).failedZxid === undefined
  return hasRecovered || !liveTimelines(catalog).includes(timeline)
}

/** The listed ranges already omit the affected points, so such a failure is no worse than a gap. */
function asWarnings({ proof, findings }: ReplayResult): ReplayResult {
  const remedy = 'No action is needed: the affected points are not listed as restorable, and will expire.'
  return { proof, findings: findings.map((finding) => ({ ...finding, severity: 'warning', remedy })) }
}

const chainCheck = (ok: boolean | null, detail: string): Check => ({ check: 'digest chain', ok, detail })

/** Adds any rollbacks that it finds to the catalog. `excludedKeys` are those of unreadable objects. */
export async function checkChains(
  catalog: Catalog,
  excludedKeys: ReadonlySet<string>,
  context: TaskContext,
): Promise<{ check: Check; findings: Finding[] }> {
  if (!catalog.repository.readable) {
    return { check: chainCheck(null, 'the repository is encrypted; pass --identity to replay it'), findings: [] }
  }
  const results: ReplayResult[] = []
  const replayRanges = replayRangesOf(catalog, excludedKeys)
  context.progress.start('replaying snapshots', replayRanges.length)
  for (const [i, replayRange] of replayRanges.entries()) {
    const result = await verifyRange(catalog, replayRange, context.signal)
    if (result !== undefined) {
      // A rollback divides the timeline into branches, which changes the ranges, so the check starts again.
      if (await recordRollback(catalog, replayRange, result, context)) {
        return checkChains(catalog, excludedKeys, context)
      }
      results.push(isSettled(catalog, replayRange) ? asWarnings(result) : result)
    }
    context.progress.update(i + 1)
  }
  context.progress.finish()
  return summarizeReplays(results)
}

/**
 * After an ensemble went back to older data, earlier releases could append its new history to the same timeline. Adds
 * such a rollback in this range to the catalog, and returns whether it is new.
 */
async function recordRollback(
  catalog: Catalog,
  range: ReplayRange,
  { proof }: ReplayResult,
  context: TaskContext,
): Promise<boolean> {
  const search = findMixture(catalog.repository, range, proof, { ...context, progress: noProgress })
  // The objects may expire in the meantime.
  const timeMs = await search.catch(ignoreCodes('input.damaged-object'))
  return timeMs !== undefined && catalog.addRollback({ timeline: range.timeline, timeMs })
}

function summarizeReplays(results: readonly ReplayResult[]): { check: Check; findings: Finding[] } {
  const findings = results.flatMap((result) => result.findings)
  const sum = (field: 'txns' | 'checked', subset = results): number =>
    subset.reduce((total, { proof }) => total + proof[field], 0)
  const replayedText = `${plural(sum('txns'), 'transaction')} replayed`
  if (hasError(findings)) return { check: chainCheck(false, `${replayedText}; the digests do not match`), findings }
  if (findings.length > 0) {
    const detail = `${replayedText}; the digests match, except in ${plural(findings.length, 'range')} with a recorded mismatch`
    return { check: chainCheck(true, detail), findings }
  }

  const unprovedResults = results.filter(
    ({ proof }) => proof.verdict !== 'proved' && proof.txns > 0 && proof.checked === 0,
  )
  const hasDigests = results.some(({ proof }) => proof.verdict === 'proved' || proof.checked > 0)
  if (!hasDigests) return { check: chainCheck(null, `${replayedText}, but the data has no digests`), findings }
  const rest = unprovedResults.length === 0 ? '' : `; ${sum('txns', unprovedResults)} could not be compared`
  const check = chainCheck(true, `${replayedText}, all ${sum('checked')} compared digests match${rest}`)
  return { check: { ...check, isNotable: unprovedResults.length > 0 }, findings }
}
