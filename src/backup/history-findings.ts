/* Findings about the state of a timeline. */

import { hex64 } from '../support/bigint.ts'
import type { Finding, Severity } from '../support/finding.ts'
import type { Catalog } from './catalog.ts'
import { backupFinding } from './findings.ts'
import type { History } from './history.ts'
import { abandonedBranches, rollbackFindings } from './legacy/branch-findings.ts'
import { replayFindings } from './replay-marks.ts'
import { spanText } from './restorable.ts'
import { countTransactions, type Span, subtractSpans, union } from './spans.ts'

/** The default globalOutstandingLimit. An election cannot be expected to discard more proposals than that. */
const MAX_IN_FLIGHT = 1000
const RETIRABLE_CODES = ['backup.undecided', 'backup.discarded']

export const exceedsElection = (discarded: Span): boolean => countTransactions([discarded]) > MAX_IN_FLIGHT

/** The points strictly between the two zxids cannot be restored. */
export interface Gap {
  readonly afterZxid: bigint
  readonly beforeZxid: bigint
}

export function gapsOf(history: History): Gap[] {
  // The empty tree of a member that joined by a snapshot sync is not the start of a gap.
  const ranges = history.ranges.filter(({ toZxid }) => toZxid > 0n)
  return ranges.slice(1).map(({ fromZxid }, i) => ({ afterZxid: ranges[i]!.toZxid, beforeZxid: fromZxid }))
}

/** The discarded proposals, excluding committed transactions that were lost in a rollback. */
export function discardedOf(catalog: Catalog, timeline: number, { discarded }: History): Span[] {
  const abandoned = union(abandonedBranches(catalog, timeline).flatMap(({ ranges }) => ranges))
  return discarded.flatMap((span) => subtractSpans(span, abandoned))
}

export function timelineFindings(
  catalog: Catalog,
  timeline: number,
  history: History = catalog.history(timeline),
): Finding[] {
  const { retiredZxid = 0n } = catalog.state(timeline)
  const noteIfRetired = (finding: Finding): Finding =>
    RETIRABLE_CODES.includes(finding.code) && finding.zxid! <= retiredZxid ? { ...finding, severity: 'info' } : finding
  return [
    ...rollbackFindings(catalog, timeline),
    ...historyFindings(history, discardedOf(catalog, timeline, history)).map(noteIfRetired),
    ...replayFindings(catalog, timeline),
  ]
}

export function historyFindings(history: History, discarded: readonly Span[]): Finding[] {
  const { undecided } = history
  return [
    ...gapsOf(history).map(({ afterZxid, beforeZxid }) => {
      const message = `the points between ${hex64(afterZxid)} and ${hex64(beforeZxid)} are not restorable`
      return backupFinding('backup.gap', 'warning', message, { zxid: afterZxid, evidence: { afterZxid, beforeZxid } })
    }),
    ...undecided.map((span) => {
      const message = `no backup shows whether the next leader kept ${spanText(span)}`
      return backupFinding('backup.undecided', 'warning', message, { zxid: span.fromZxid, evidence: { ...span } })
    }),
    ...discarded.map((span) => {
      const message = `the ensemble discarded the archived proposals ${spanText(span)}`
      const severity = exceedsElection(span) ? 'warning' : 'info'
      return backupFinding('backup.discarded', severity, message, { zxid: span.fromZxid, evidence: { ...span } })
    }),
    ...unrestorableFinding(history, 'error'),
  ]
}

/** Reports data after the last restorable point. */
export function unrestorableFinding(history: History, severity: Severity): Finding[] {
  const { headZxid, ranges } = history
  const restorable = ranges.at(-1)?.toZxid
  if (headZxid === undefined || headZxid === restorable) return []
  const scope =
    restorable === undefined ? 'no point is restorable' : `no point after ${hex64(restorable)} is restorable`
  const isFuzzy = history.snapshots.some(({ endZxid }) => endZxid === headZxid)
  const why = isFuzzy
    ? 'the snapshot is fuzzy, and the logs that complete it are missing'
    : 'a snapshot or log before it is missing'
  const message = `data is stored up to ${hex64(headZxid)}, but ${scope}: ${why}`
  return [backupFinding('backup.not-restorable', severity, message, { zxid: restorable })]
}

export function unconfirmedFinding(history: History, zxid: bigint): Finding[] {
  const confirmedZxid = history.confirmedIn(zxid)
  if (zxid <= confirmedZxid) return []
  const message = `${spanText({ fromZxid: confirmedZxid + 1n, toZxid: zxid })} is logged, but not confirmed as committed: the last of these writes may never have been acknowledged`
  return [backupFinding('backup.unconfirmed', 'info', message, { evidence: { confirmedZxid } })]
}

/** The manifests and timeline documents that cannot be read. */
export function damagedFindings({ damaged }: Catalog, severity: Severity): Finding[] {
  return [...damaged.values()].map(({ message }) => backupFinding('backup.damaged-object', severity, message))
}
