/*
 * Reads the outline of a source: the parts that are needed to compare it with a timeline (proof.ts). It has one
 * "subject" for each chain, or contiguous part of the source's history, with the snapshots of that chain.
 */

import type { Position } from '../../../backup/format.ts'
import { historyOf } from '../../../backup/history.ts'
import type { TimelineContent } from '../../../backup/links.ts'
import { StoredMarks } from '../../../backup/marks.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'
import { isStandalone, type Listing, type Source, type SourceFile } from '../source/source.ts'
import { addRecords, type Chain, isOnChain, withSnapshots } from './chains.ts'
import { LogShipper, type ReadContext } from './logs.ts'
import type { Subject } from './proof.ts'
import { examine, type SnapshotFacts } from './snapshot.ts'
import { hostsOf } from './source-hosts.ts'

export interface Outline {
  /** The files before this zxid were not read. */
  readonly fromZxid: bigint
  /** In zxid order. The last one is the member's current history. */
  readonly subjects: readonly Subject[]
}

export function positionOf(source: Source, listing: Listing, chain: Chain, timeline = 0): Position {
  const { timeMs, hash } = chain.marks.at(-1) ?? {}
  const { id, voters, currentEpoch } = listing
  const member = { source: source.label, id, voters, hosts: hostsOf(source, listing) }
  return { timeline, ...member, epoch: currentEpoch ?? 0, zxid: chain.toZxid, timeMs, hash }
}

/** The zxid before which the timeline has all logs and snapshots of the source, based on their file names. */
export function firstUnstored(content: TimelineContent, { logs, snapshots }: Listing): bigint {
  const firstLoggedZxid = maxOf(logs[0]?.zxid ?? 0n, content.floorZxid)
  const storedSnapshotZxids = new Set(content.snapshots.map(({ zxid }) => zxid))
  // The server may have rewritten the last stored snapshot, so that one counts as not stored.
  const lastStoredZxid = snapshots.findLast(({ zxid }) => storedSnapshotZxids.has(zxid))?.zxid
  const storedToZxid = historyOf(content, { undecided: true }).reachFrom(firstLoggedZxid - 1n)
  const readLogsFromZxid = minOf(storedToZxid, logs.at(-1)?.zxid ?? 0n)
  return snapshots
    .map(({ zxid }) => zxid)
    .filter((zxid) => zxid >= content.floorZxid && (zxid === lastStoredZxid || !storedSnapshotZxids.has(zxid)))
    .reduce(minOf, readLogsFromZxid)
}

/** Reads the logs starting at `fromZxid`. If that is omitted, reads all logs and snapshots. */
export async function readOutline(
  source: Source,
  listing: Listing,
  timelines: readonly TimelineContent[],
  context: ReadContext,
  fromZxid?: bigint,
): Promise<Outline> {
  const startZxid = fromZxid ?? 0n
  const snapshotsToExamine = fromZxid === undefined ? listing.snapshots : []
  const chains = await readChains(source, listing, timelines, context, startZxid)
  const { snapshotFacts, unusableZxids } = await examineSnapshots(source, snapshotsToExamine, context)

  const intactListing = { ...listing, snapshots: listing.snapshots.filter(({ zxid }) => !unusableZxids.has(zxid)) }
  const allChains = withSnapshots(chains, intactListing, startZxid)
  const subjects = allChains.map((chain): Subject => {
    const belongsToChain = ({ zxid }: { readonly zxid: bigint }): boolean =>
      isOnChain(chain, zxid) || zxid === chain.toZxid
    return {
      chain,
      names: intactListing.snapshots.filter(belongsToChain).map(({ zxid }) => zxid),
      snapshots: snapshotFacts.filter(belongsToChain),
      isStandalone: isStandalone(listing, chain.toZxid),
      position: chain === allChains.at(-1) ? positionOf(source, listing, chain) : undefined,
    }
  })
  return { fromZxid: startZxid, subjects }
}

async function readChains(
  source: Source,
  listing: Listing,
  timelines: readonly TimelineContent[],
  context: ReadContext,
  fromZxid: bigint,
): Promise<Chain[]> {
  const storedMarks = timelines.map((content) => new StoredMarks(content))
  const snapshotEnds = timelines.flatMap(({ snapshots }) => snapshots.map(({ endZxid }) => endZxid))
  const chains: Chain[] = []
  const reader = new LogShipper(source, context, {
    fromZxid,
    // The comparison needs the source's records at the zxids where a timeline has a mark or the end of a snapshot.
    wanted: (from, to) => [
      ...storedMarks.flatMap((marks) => marks.between(from, to).map(({ zxid }) => zxid)),
      ...snapshotEnds.filter((zxid) => from <= zxid && zxid <= to),
    ],
    onRecords: (records, files) => void addRecords(chains, records, files),
  })
  await reader.ship(listing).finally(() => reader.close())
  return chains
}

/** A snapshot is unusable if it has been purged or is damaged. */
async function examineSnapshots(
  source: Source,
  files: readonly SourceFile[],
  context: ReadContext,
): Promise<{ snapshotFacts: SnapshotFacts[]; unusableZxids: Set<bigint> }> {
  const snapshotFacts: SnapshotFacts[] = []
  const unusableZxids = new Set<bigint>()
  for (const file of files) {
    const examination = await examine(source, file, context)
    if (examination !== 'purged' && 'facts' in examination) snapshotFacts.push(examination.facts)
    else unusableZxids.add(file.zxid)
  }
  return { snapshotFacts, unusableZxids }
}
