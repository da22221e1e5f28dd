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
import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Change, makePlan, type Refusal, refusedChange } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { gapBetween } from './chain.ts'
import { draftsChange } from './drafts.ts'
import {
  type DamagedTail,
  findDamagedTail,
  findGaps,
  isLost,
  type LocatedGap,
  type LostStart,
  lossOf,
  lostEndFinding,
  lostStart,
  mayHaveLostTxns,
} from './gaps.ts'
import { orderLogs } from './in-order.ts'
import { type FilledGaps, fillGaps, type GapFill, type NoMatch } from './peer-gaps.ts'
import { matchPeerRecords, type PeerFill, payloadAt } from './peer-records.ts'
import { draftsOf, lostGapFinding, quarantineDrafts, salvageFindings, stepsOf } from './salvage-drafts.ts'
import { type SalvagedLog, salvageWithRaisedLimit } from './salvaged.ts'

export interface PatchOptions extends ReadLogsOptions {
  /** Logs or directories of other members, one peer each. */
  readonly peers: readonly string[]
  readonly output: string
}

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

/** What is missing from the logs, and which part of it the peers have. */
interface Patch extends FilledGaps {
  readonly start: LostStart | undefined
  readonly startFill: PeerFill | undefined
  readonly end: TailRepair | undefined
  /** The gaps that remain, including one before the first valid record. */
  readonly missing: readonly (LostStart | LocatedGap)[]
}

async function findPatch(
  salvaged: readonly SalvagedLog[],
  snapshots: readonly bigint[],
  options: PatchOptions,
): Promise<Patch> {
  const gaps = findGaps(salvaged)
  const start = lostStart(salvaged)
  const { fills, refusals } = await fillGaps(gaps, options.peers, options)
  const end = await repairTail(salvaged, options)
  const startFill = start === undefined ? undefined : await findStartFill(start, options)

  const unfilled = gaps.filter((gap) => !fills.has(gap) && isLost(gap, salvaged, snapshots))
  const missing = start !== undefined && startFill === undefined ? [start, ...unfilled] : unfilled
  return { fills, refusals, start, startFill, end, missing }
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

interface TailRepair {
  readonly damaged: DamagedTail
  /** The part that remains unknown, if any. */
  readonly unfilledTail: DamagedTail | undefined
  readonly fill: PeerFill | undefined
}

/** Returns undefined if no acknowledged transaction can be missing at the end. */
async function repairTail(salvaged: readonly SalvagedLog[], options: PatchOptions): Promise<TailRepair | undefined> {
  const damaged = await findDamagedTail(salvaged, options)
  if (damaged === undefined) return undefined
  for (const peer of options.peers) {
    const last = await payloadAt(damaged.last, options.signal)
    const fill = await matchPeerRecords(peer, { ...damaged, last }, options)
    if (fill === undefined) continue
    const rest = { ...damaged, after: fill.lastZxid, from: fill.to }
    return { damaged, fill, unfilledTail: (await mayHaveLostTxns(rest, options)) ? rest : undefined }
  }
  return { damaged, unfilledTail: damaged, fill: undefined }
}

/** Finds a peer that has matching copies of all records that are missing before the first valid one. */
async function findStartFill(start: LostStart, options: PatchOptions): Promise<PeerFill | undefined> {
  for (const peer of options.peers) {
    const fill = await matchPeerRecords(peer, { ...start.damaged, after: start.after, last: null }, options)
    const coversDamage = fill?.to === start.damaged.to
    if (coversDamage && gapBetween(fill.lastZxid, start.before) === undefined) return fill
  }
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
