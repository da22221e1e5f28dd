/* Findings about the branches that earlier releases have left within one timeline. */

import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { isoTime } from '../../support/time.ts'
import type { Catalog } from '../catalog.ts'
import { backupFinding } from '../findings.ts'
import { type History, historyOf } from '../history.ts'
import { spanText } from '../restorable.ts'
import type { Span } from '../spans.ts'
import type { Branch } from './branches.ts'

export const MIXED_TEXT =
  'the ensemble was rolled back, and an earlier release stored the new transactions after the abandoned ones'

export interface AbandonedBranch {
  readonly history: History
  readonly untilMs: number
  /** The restorable points that are not on the next branch. */
  readonly ranges: readonly Span[]
}

export function abandonedBranches(catalog: Catalog, timeline: number): AbandonedBranch[] {
  // The last branch is the current one.
  const earlierBranches = catalog.branches(timeline).slice(0, -1)
  return earlierBranches.map(({ content, forkZxid, untilMs }) => {
    const history = historyOf(content)
    return { history, untilMs, ranges: rangesAfterFork(history, forkZxid) }
  })
}

function rangesAfterFork(history: History, forkZxid: bigint): Span[] {
  return history.ranges
    .filter(({ toZxid }) => toZxid > forkZxid)
    .map((range) => {
      const containsFork = forkZxid > 0n && range.fromZxid <= forkZxid
      if (!containsFork) return range
      const [firstPiece] = history.between(forkZxid, range.toZxid)
      return { ...range, fromZxid: firstPiece?.fromZxid ?? range.toZxid }
    })
}

/** Reports the rollbacks within a timeline. */
export function rollbackFindings(catalog: Catalog, timeline: number): Finding[] {
  const branches = catalog.branches(timeline)
  const findings: Finding[] = []
  for (const [index, { ranges, untilMs }] of abandonedBranches(catalog, timeline).entries()) {
    const { forkZxid } = branches[index]!
    const isForkUnknown = forkZxid === 0n
    const laterBranches = branches.slice(index + 1)
    const restorability = restorabilityText(ranges)
    if (isForkUnknown && laterBranches.some(({ isMixed }) => isMixed)) {
      const message = `timeline ${timeline} has two branches: ${MIXED_TEXT}. The transactions from ${isoTime(untilMs)} on are restorable only from a later snapshot. The abandoned branch ${restorability}`
      findings.push(backupFinding('backup.mixed-branches', 'warning', message))
    } else if (ranges.length > 0) {
      const message = `the ensemble lost the committed transactions after ${hex64(forkZxid)} on timeline ${timeline}. The abandoned branch ${restorability}`
      findings.push(backupFinding('backup.rolled-back', 'warning', message))
    }
  }
  return findings
}

function restorabilityText(ranges: readonly Span[]): string {
  return ranges.length === 0 ? 'has no restorable point' : `stays restorable: ${ranges.map(spanText).join(', ')}`
}

/** Reports a restore point that is on an abandoned branch. */
export function abandonedFindings({ untilMs, forkZxid }: Branch, zxid: bigint): Finding[] {
  const message = `${hex64(zxid)} is on a branch that the ensemble abandoned when it went back to older data`
  const isAbandoned = untilMs < Infinity && zxid > forkZxid
  return isAbandoned ? [backupFinding('backup.rolled-back', 'warning', message, { zxid })] : []
}

/** The ends of the branches that were abandoned before `branch`, and were still written to at `sinceMs`. */
export function abandonedSince(catalog: Catalog, timeline: number, branch: Branch, sinceMs: number): Span[] {
  return abandonedBranches(catalog, timeline)
    .filter(
      ({ history, untilMs }) => untilMs < branch.untilMs && history.pieces.some(({ log }) => log.maxMs >= sinceMs),
    )
    .flatMap(({ ranges }) => ranges.slice(-1))
}
