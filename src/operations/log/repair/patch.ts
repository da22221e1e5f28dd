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
import { type LogBatch, openLogs, type ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { TXN_HEADER_BYTES } from '../../../formats/txnlog/decode.ts'
import { OP } from '../../../formats/txnlog/ops.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import { openInput } from '../../../input/open.ts'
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
import {
  addRecord,
  type Fill,
  isSamePayload,
  matchPeerRecords,
  type PeerFill,
  payloadAt,
  type RangePiece,
} from './peer-records.ts'
import { draftsOf, lostGapFinding, quarantineDrafts, salvageFindings, stepsOf } from './salvage-drafts.ts'
import { type SalvagedLog, salvageWithRaisedLimit } from './salvaged.ts'

export interface PatchOptions extends ReadLogsOptions {
  /** Logs or directories of other members, one peer each. */
  readonly peers: readonly string[]
  readonly output: string
}

/** A peer's records for a gap, or the reason why it cannot fill it. */
type PeerMatch = (Fill & { readonly kind: 'fill'; readonly peer: string }) | NoMatch
type NoMatch = { readonly kind: 'none' | 'diverged'; readonly peer: string; readonly why: string }

/** Throws `input.*` if a file cannot be opened or decompressed. */
export async function planPatch(baseOptions: PatchOptions): Promise<Change> {
  await spoolStdin([...baseOptions.logPaths, ...baseOptions.peers], baseOptions.signal)
  const { logs, snapshots } = await findLogs(baseOptions.logPaths)
  const { all, options, findings: oversized } = await salvageWithRaisedLimit(logs, baseOptions)
  const ordered = await orderLogs(all, options)
  const { salvaged } = ordered
  const gaps = ordered.refused === undefined ? findGaps(salvaged) : []
  const start = ordered.refused === undefined ? lostStart(salvaged) : undefined
  const fills = new Map<LocatedGap, PeerMatch & { kind: 'fill' }>()
  const findings: Finding[] = [...oversized, ...ordered.findings, ...salvaged.flatMap(salvageFindings)]
  const refusals: NoMatch[] = []
  for (const peer of options.peers) {
    const open = gaps.filter((gap) => !fills.has(gap))
    if (open.length === 0) break
    for (const [gap, match] of await findPeerMatches(peer, open, options)) {
      if (match.kind === 'fill') fills.set(gap, match)
      else refusals.push(match)
    }
  }
  const end = ordered.refused === undefined ? await repairTail(salvaged, options) : undefined
  const startFill = start === undefined ? undefined : await findStartFill(start, options)
  const unfilled = gaps.filter((gap) => !fills.has(gap) && isLost(gap, salvaged, snapshots))
  const missing = [...(start === undefined || startFill !== undefined ? [] : [start]), ...unfilled]
  findings.push(...missing.map(lostGapFinding))
  if (startFill !== undefined) findings.push(damagedFinding(start!.damaged.file, start!.damaged.from, startFill))
  findings.push(...[...fills].map(([gap, fill]) => filledFinding(gap, fill)))
  if (end?.fill !== undefined) findings.push(damagedFinding(end.damaged.file, end.damaged.from, end.fill))
  if (end?.open !== undefined) findings.push(lostEndFinding(end.open))
  const drafts = draftsOf(salvaged, fills, { start: startFill, end: end?.fill })
  const filled = fills.size + [startFill, end?.fill].filter((fill) => fill !== undefined).length
  const others = filled === 0 ? [] : quarantineDrafts(salvaged)
  const plan = makePlan({
    kind: 'log patch',
    base: { logs: logs.map(({ file }) => file), peers: options.peers },
    steps: filled === 0 ? [] : stepsOf(drafts, others, options.output),
    loses: lossOf(missing, salvaged, end?.open),
    undo: `The input logs are not changed; ${removalOf(options.output)}.`,
  })
  const firstMissing = missing[0] ?? (end?.open === undefined ? undefined : { after: end.open.after, before: null })
  const refused =
    ordered.refused ??
    (filled > 0 ? await targetRefusal(options.output) : firstMissing && noFill(firstMissing, refusals))
  if (refused !== undefined) return refusedChange(plan, refused, findings)
  if (filled === 0 && all.every(({ chain }) => chain.length === 0)) {
    throw new ZkopsError('input.no-logs', `${baseOptions.logPaths.join(', ')} contains no valid transaction`, {
      hint: 'Pass the logs before and after the missing transactions, or their directory.',
    })
  }
  return draftsChange({ plan, findings }, drafts, others, options)
}

interface TailRepair {
  readonly damaged: DamagedTail
  /** The part that remains unknown, if any. */
  readonly open: DamagedTail | undefined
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
    return { damaged, fill, open: (await mayHaveLostTxns(rest, options)) ? rest : undefined }
  }
  return { damaged, open: damaged, fill: undefined }
}

/** Finds a peer that has matching copies of all records that are missing before the first valid one. */
async function findStartFill(start: LostStart, options: PatchOptions): Promise<PeerFill | undefined> {
  for (const peer of options.peers) {
    const fill = await matchPeerRecords(peer, { ...start.damaged, after: start.after, last: null }, options)
    if (fill?.to === start.damaged.to && gapBetween(fill.lastZxid, start.before) === undefined) return fill
  }
  return undefined
}

function damagedFinding(file: string, offset: number, { peer, records, firstZxid, lastZxid }: PeerFill): Finding {
  const message = `the damaged records ${hex64(firstZxid)} to ${hex64(lastZxid)} are copied from ${peer}: the copies match the remaining lengths and checksums`
  return makeFinding('log.patched', 'info', message, { file, offset, zxid: firstZxid, evidence: { records, peer } })
}

/** The refusal for the first range that no peer could fill. */
function noFill({ after, before }: { after: bigint; before: bigint | null }, refusals: readonly NoMatch[]): Refusal {
  const diverged = refusals.find(({ kind }) => kind === 'diverged')
  const first = diverged ?? refusals[0]
  const why = first ? `${first.peer}: ${first.why}` : 'no peer has matching records around the missing range'
  const code = diverged === undefined ? 'refused.no-match' : 'refused.diverged'
  return { code, why: `cannot fill any of the missing transactions; ${why}`, counterexample: { after, before } }
}

/** Searches a peer's logs for each of `gaps`, which must be in zxid order. */
async function findPeerMatches(
  peer: string,
  gaps: readonly LocatedGap[],
  options: PatchOptions,
): Promise<Map<LocatedGap, PeerMatch>> {
  const matchers: ReturnType<typeof gapMatcher>[] = []
  for (const gap of gaps) {
    const left = await payloadAt(gap.left, options.signal)
    matchers.push(gapMatcher(peer, gap, left, await payloadAt(gap.right, options.signal)))
  }
  const { read } = await openLogs(await openInput({ ...options, logPaths: [peer] }, 'logs'))
  for await (const part of read()) {
    if (part.kind !== 'records') continue
    const first = zxidAt(part, 0)
    const last = zxidAt(part, part.count - 1)
    for (const [i, { after, before }] of gaps.entries()) {
      if (last >= after && first <= before) matchers[i]!.scanBatch(part)
    }
  }
  return new Map(gaps.map((gap, i) => [gap, matchers[i]!.offer()]))
}

/** Follows a peer's records through one gap. */
function gapMatcher(peer: string, gap: LocatedGap, left: Buffer, right: Buffer) {
  const pieces: RangePiece[] = []
  let records = 0
  let previous: bigint | undefined
  let firstZxid = gap.before
  let outcome: PeerMatch | undefined
  const stop = (kind: 'none' | 'diverged', why: string) => {
    outcome = { kind, peer, why }
  }
  const differs = (batch: LogBatch, i: number, payload: Buffer, zxid: bigint) => {
    const at = batch.table[2 * i]! + 12
    const sameHeader = payload.subarray(0, TXN_HEADER_BYTES).equals(batch.bytes.subarray(at, at + TXN_HEADER_BYTES))
    // The type ends the header. Members may encode a failed multi differently, because its operations can lose
    // their types.
    if (sameHeader && payload.readInt32BE(TXN_HEADER_BYTES - 4) === OP.multi) {
      stop(
        'none',
        `multi ${hex64(zxid)} is the same request encoded differently, as can happen when a multi fails, so the match cannot be verified`,
      )
    } else {
      stop('diverged', `record ${hex64(zxid)} differs: the histories diverged`)
    }
  }
  return {
    scanBatch(batch: LogBatch) {
      for (let i = 0; i < batch.count && outcome === undefined; i++) {
        const zxid = zxidAt(batch, i)
        if (zxid < gap.after || zxid > gap.before) continue
        if (zxid === gap.after) {
          if (isSamePayload(batch, i, left)) previous = zxid
          else differs(batch, i, left, zxid)
        } else if (previous === undefined) {
          stop('none', `the logs do not contain ${hex64(gap.after)}, the record before the gap`)
        } else if (gapBetween(previous, zxid) !== undefined || zxid < previous) {
          stop('none', `the logs also have a gap after ${hex64(previous)}`)
        } else if (zxid === gap.before) {
          const lastZxid = previous
          if (isSamePayload(batch, i, right)) outcome = { kind: 'fill', peer, pieces, records, firstZxid, lastZxid }
          else differs(batch, i, right, zxid)
        } else {
          addRecord(pieces, batch, i)
          if (records++ === 0) firstZxid = zxid
          previous = zxid
        }
      }
    },
    offer: (): PeerMatch =>
      outcome ?? { kind: 'none', peer, why: `the logs do not cover ${hex64(gap.after)} to ${hex64(gap.before)}` },
  }
}

function filledFinding({ after, before, right }: LocatedGap, { peer, records }: PeerMatch & { kind: 'fill' }): Finding {
  const message = `the gap between ${hex64(after)} and ${hex64(before)} is filled with ${records} records from ${peer}, which has the same records on both sides`
  return makeFinding('log.patched', 'info', message, {
    file: right.file,
    offset: right.record.offset,
    zxid: before,
    evidence: { after, before, records, peer },
  })
}
