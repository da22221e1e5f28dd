/* Divides the files of a source into chains: contiguous parts of one history. A snapshot sync starts a new chain. */
import type { Mark } from '../../../backup/format.ts'
import type { Span } from '../../../backup/spans.ts'
import { counterOf } from '../../../formats/zxid.ts'
import type { Listing } from '../source/source.ts'
import type { Claim } from './epoch-link.ts'

export interface Chain {
  /** The zxid of the snapshot that precedes the first record, or the zxid of that record if there is no snapshot. */
  readonly fromZxid: bigint
  toZxid: bigint
  /** The runs of consecutive records. A snapshot without logs has none. */
  readonly runs: Span[]
  /** The first record of the last log. */
  logZxid: bigint
  readonly links: Claim[]
  /** The ends of the runs, and the records that the repository has marks for, in zxid order. */
  readonly marks: Mark[]
}

export interface Records extends Span {
  readonly logZxid: bigint
  /** The point from which the epoch continued, if the first record starts a new epoch. */
  readonly link: Claim | undefined
  readonly marks: readonly Mark[]
}

export const isIn = ({ fromZxid, toZxid }: Span, zxid: bigint): boolean => fromZxid <= zxid && zxid <= toZxid

/** Returns whether the records continue the last run. */
export function addRecords(chains: Chain[], records: Records, { snapshots }: Listing): boolean {
  const { fromZxid, toZxid, link } = records
  const previousZxid = link?.afterZxid ?? fromZxid - 1n
  if (chains.at(-1)?.toZxid !== previousZxid) {
    const start = snapshots.some(({ zxid }) => zxid === previousZxid) ? previousZxid : fromZxid
    chains.push(snapshotChain(start))
  }

  const chain = chains.at(-1)!
  const continuesRun = chain.runs.at(-1)?.toZxid === fromZxid - 1n
  const continuedRun = continuesRun ? chain.runs.pop() : undefined
  chain.runs.push({ fromZxid: continuedRun?.fromZxid ?? fromZxid, toZxid })
  chain.marks.push(...records.marks)
  if (link !== undefined) chain.links.push(link)
  chain.toZxid = toZxid
  chain.logZxid = records.logZxid
  return continuesRun
}

/** Whether a snapshot with this zxid belongs to the chain. */
export function isOnChain(chain: Chain, zxid: bigint): boolean {
  if (chain.runs.length === 0) return false
  return (
    zxid === chain.fromZxid ||
    chain.runs.some((run) => isIn(run, zxid) || (counterOf(zxid) === 0n && zxid + 1n === run.fromZxid))
  )
}

/** Adds a chain for each snapshot at or after `fromZxid` that belongs to no chain. The result is in zxid order. */
export function withSnapshots(chains: readonly Chain[], { snapshots }: Listing, fromZxid: bigint): Chain[] {
  const loneSnapshots = snapshots.filter(
    ({ zxid }) => zxid >= fromZxid && !chains.some((chain) => isOnChain(chain, zxid)),
  )
  return [...chains, ...loneSnapshots.map(({ zxid }) => snapshotChain(zxid))].sort((a, b) =>
    Number(a.toZxid - b.toZxid),
  )
}

function snapshotChain(zxid: bigint): Chain {
  return { fromZxid: zxid, toZxid: zxid, runs: [], logZxid: zxid, links: [], marks: [] }
}
