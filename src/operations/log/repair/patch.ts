/*
 * log patch:
 *
 * 1. The logs are read as in `log salvage`, and their gaps are listed.
 * 2. A peer fills a gap only if it has identical records on both sides and consecutive zxids between them. Anything
 *    else would mix two histories.
 * 3. Damaged records before the first valid record and after the last are handled by peer-records.ts.
 * 4. The logs are written with the peer's records in the gaps. A gap between two logs becomes a separate log.
 */

import { findLogs } from '../../../datadir/data-files.ts'
import { removalOf } from '../../../datadir/directory-change.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Change, makePlan, type Refusal, refusedChange } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { lostEndFinding } from './damaged-tail.ts'
import { draftsChange } from './drafts.ts'
import { findPatch, type Patch, type PatchOptions } from './find-patch.ts'
import { type LocatedGap, lossOf } from './gaps.ts'
import { orderLogs } from './in-order.ts'
import type { GapFill, NoMatch } from './peer-gaps.ts'
import type { PeerFill } from './peer-records.ts'
import { draftsOf, quarantineDrafts, stepsOf } from './salvage-drafts.ts'
import { lostGapFinding, salvageFindings } from './salvage-findings.ts'
import { salvageWithRaisedLimit } from './salvaged.ts'

/** Throws `input.*` if a file cannot be opened or decompressed. */
export async function planPatch(baseOptions: PatchOptions): Promise<Change> {
  await spoolStdin([...baseOptions.logPaths, ...baseOptions.peers], baseOptions.signal)
  const { logs, snapshots } = await findLogs(baseOptions.logPaths)
  // If records exceed the size limit, `options` has a raised one, which all later reads must use.
  const { all: allLogs, options, findings: oversized } = await salvageWithRaisedLimit(logs, baseOptions)
  const ordered = await orderLogs(allLogs, options)
  const { salvaged } = ordered
  // Logs that cannot be ordered have no defined gaps.
  const patch = await findPatch(ordered.refused === undefined ? salvaged : [], snapshots, options)
  const { fills, startFill, end, missing } = patch
  const findings = [...oversized, ...ordered.findings, ...salvaged.flatMap(salvageFindings), ...patchFindings(patch)]

  const hasFill = fills.size > 0 || startFill !== undefined || end?.fill !== undefined
  const drafts = draftsOf(salvaged, fills, { start: startFill, end: end?.fill })
  const quarantineFiles = hasFill ? quarantineDrafts(salvaged) : []
  const plan = makePlan({
    kind: 'log patch',
    base: { logs: logs.map(({ file }) => file), peers: options.peers },
    steps: hasFill ? stepsOf(drafts, quarantineFiles, options.output) : [],
    loses: lossOf(missing, salvaged, end?.unfilledTail),
    undo: `The input logs are not changed; ${removalOf(options.output)}.`,
  })

  if (ordered.refused !== undefined) return refusedChange(plan, ordered.refused, findings)
  const refused = hasFill ? await targetRefusal(options.output) : unfilledRefusal(patch)
  if (refused !== undefined) return refusedChange(plan, refused, findings)
  if (!hasFill && allLogs.every(({ chain }) => chain.length === 0)) {
    throw new ZkopsError('input.no-logs', `${baseOptions.logPaths.join(', ')} contains no valid transaction`, {
      hint: 'Pass the logs before and after the missing transactions, or their directory.',
    })
  }
  return draftsChange({ plan, findings }, drafts, quarantineFiles, options)
}

function patchFindings({ fills, start, startFill, end, missing }: Patch): Finding[] {
  const findings = missing.map(lostGapFinding)
  if (startFill !== undefined) findings.push(damagedFinding(start!.damaged.file, start!.damaged.from, startFill))
  for (const [gap, fill] of fills) findings.push(filledFinding(gap, fill))
  if (end?.fill !== undefined) findings.push(damagedFinding(end.damaged.file, end.damaged.from, end.fill))
  if (end?.unfilledTail !== undefined) findings.push(lostEndFinding(end.unfilledTail))
  return findings
}

/** Returns undefined if nothing is missing. */
function unfilledRefusal({ missing, end, refusals }: Patch): Refusal | undefined {
  if (missing[0] !== undefined) return noFillRefusal(missing[0], refusals)
  if (end?.unfilledTail !== undefined) return noFillRefusal({ after: end.unfilledTail.after, before: null }, refusals)
  return undefined
}

function damagedFinding(file: string, offset: number, { peer, records, firstZxid, lastZxid }: PeerFill): Finding {
  const message = `the damaged records ${hex64(firstZxid)} to ${hex64(lastZxid)} are copied from ${peer}: the copies match the remaining lengths and checksums`
  return makeFinding('log.patched', 'info', message, { file, offset, zxid: firstZxid, evidence: { records, peer } })
}

/** The refusal for the first range that no peer could fill. */
function noFillRefusal(
  { after, before }: { after: bigint; before: bigint | null },
  refusals: readonly NoMatch[],
): Refusal {
  // A peer with another history is the most important reason to report.
  const diverged = refusals.find(({ kind }) => kind === 'diverged')
  const first = diverged ?? refusals[0]
  const why = first ? `${first.peer}: ${first.why}` : 'no peer has matching records around the missing range'
  const code = diverged === undefined ? 'refused.no-match' : 'refused.diverged'
  return { code, why: `cannot fill any of the missing transactions; ${why}`, counterexample: { after, before } }
}

function filledFinding({ after, before, right }: LocatedGap, { peer, records }: GapFill): Finding {
  const message = `the gap between ${hex64(after)} and ${hex64(before)} is filled with ${records} records from ${peer}, which has the same records on both sides`
  return makeFinding('log.patched', 'info', message, {
    file: right.file,
    offset: right.record.offset,
    zxid: before,
    evidence: { after, before, records, peer },
  })
}
