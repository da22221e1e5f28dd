/* Finds the peers that have the zxids dropped at startup. This is only a hint: log patch verifies the records. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { findLogs, rootOf } from '../../../../datadir/data-files.ts'
import { zxidFromName } from '../../../../datadir/names.ts'
import { dataFinding } from '../../../../datadir/startup/findings.ts'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import type { Loss } from '../../../../datadir/startup/loss.ts'
import { openInput } from '../../../../input/open.ts'
import { hex64 } from '../../../../support/bigint.ts'
import { ignoreCodes } from '../../../../support/errors.ts'
import type { Finding } from '../../../../support/finding.ts'
import type { Span } from './peer-spans.ts'
import { readLostSpans } from './peer-spans.ts'

interface PeerLogDirectories {
  /** The log directories of the peers that have logs. */
  readonly peers: readonly string[]
  readonly findings: readonly Finding[]
}

/** Resolves each peer, a directory or a zoo.cfg, to its logs. Throws `input.*` if one is missing or unreadable. */
export async function peerLogDirectories(peerPaths: readonly string[]): Promise<PeerLogDirectories> {
  const peers: string[] = []
  const findings: Finding[] = []
  for (const peer of peerPaths) {
    // A single log file needs no resolving, and `findLogs` reports a path that does not exist.
    const isTakenAsIs = !existsSync(peer) || zxidFromName(basename(peer), 'log') !== undefined
    const logPath = isTakenAsIs ? peer : rootOf((await openInput({ directory: peer }, 'server')).logs)
    const message = `${logPath} contains no transaction logs: this peer cannot supply the missing transactions`
    if (await findLogs([logPath]).catch(ignoreCodes('input.no-logs'))) peers.push(logPath)
    else findings.push(dataFinding('data.peer-without-logs', 'warning', message, { file: logPath }))
  }
  return { peers, findings }
}

export interface WithPeers {
  /** Each loss names the first peer whose logs have all of its zxids, or null. */
  readonly loss: readonly Loss[]
  /** The peers that have some of the lost zxids, for losses that no single peer covers completely. */
  readonly findings: readonly Finding[]
}

export async function withPeers(
  losses: readonly Loss[],
  peers: readonly string[],
  options: JudgeOptions,
): Promise<WithPeers> {
  if (peers.length === 0) return { loss: losses, findings: [] }
  const coverages: Coverage[] = []
  for (const peer of peers) {
    const spansByLoss = await readLostSpans(peer, losses, options)
    for (const [i, loss] of losses.entries()) coverages.push({ loss, peer, ranges: spansByLoss[i]! })
  }

  const completeCoverages = coverages.filter(coversWholeLoss)
  const supplierOf = (loss: Loss): string | null =>
    completeCoverages.find((coverage) => coverage.loss === loss)?.peer ?? null
  const partialCoverages = coverages.filter(({ loss, ranges }) => ranges.length > 0 && supplierOf(loss) === null)
  return {
    loss: losses.map((loss) => ({ ...loss, peer: supplierOf(loss) })),
    findings: partialCoverages.map(({ loss, peer, ranges }) => partialCoverageFinding(loss, peer, ranges)),
  }
}

/** The zxids of one loss that are in the logs of one peer. */
interface Coverage {
  readonly loss: Loss
  readonly peer: string
  readonly ranges: readonly Span[]
}

/** False if the number of lost records is unknown. */
function coversWholeLoss({ loss: { records }, ranges }: Coverage): boolean {
  const zxidCount = ranges.reduce((sum, { firstZxid, lastZxid }) => sum + lastZxid - firstZxid + 1n, 0n)
  return records !== null && zxidCount >= BigInt(records)
}

const MAX_RANGES = 20

function partialCoverageFinding({ file, firstZxid }: Loss, peer: string, ranges: readonly Span[]): Finding {
  const shownRanges = ranges.slice(0, MAX_RANGES)
  const rangesText = shownRanges
    .map(({ firstZxid: first, lastZxid: last }) => `${hex64(first)}..${hex64(last)}`)
    .join(', ')
  const message = `${peer} has records with some of the lost zxids: ${rangesText}${ranges.length > shownRanges.length ? ', …' : ''}`
  const evidence = { peer, ranges: shownRanges, omitted: ranges.length - shownRanges.length }
  return dataFinding('data.peer-part', 'info', message, { file, zxid: firstZxid!, evidence })
}
