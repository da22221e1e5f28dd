import type { Repository } from '../../backup/repository.ts'
import type { ArchiveEvent } from '../../operations/backup/archiver.ts'
import type { CreateResult } from '../../operations/backup/create.ts'
import type { BackupList } from '../../operations/backup/ls.ts'
import type { TimelineSummary } from '../../operations/backup/summary.ts'
import type { VerifyResult } from '../../operations/backup/verify.ts'
import { hex64 } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import { sizeText } from '../common/amounts.ts'
import { checksText } from '../common/checks.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'

type TimelineRanges = Pick<TimelineSummary, 'timeline' | 'ranges'> & Partial<TimelineSummary>
type RestorableRange = TimelineSummary['ranges'][number]

function rangesText(timelines: readonly TimelineRanges[], style: Style): string {
  const rows = timelines.flatMap(({ timeline, ranges, abandoned = [], live = true }) => {
    const liveRow = (range: RestorableRange) => rangeRow(String(timeline), range)
    const inactiveRow = (range: RestorableRange) => rangeRow(inactiveLabel(timeline, range, timelines), range)
    return [...abandoned.map(inactiveRow), ...ranges.map(live ? liveRow : inactiveRow)]
  })
  if (rows.length === 0) return 'No point is restorable.\n'
  const head = ['TIMELINE', 'FROM', 'TO', 'FROM TIME', 'TO TIME', 'CONFIRMED COMMITTED']
  return `${headedColumns(head, rows, style).join('\n')}\n`
}

/**
 * Labels a range that is no longer live: "continued" if a timeline branches off at or after its end, else "abandoned".
 */
function inactiveLabel(timeline: number, { toZxid }: RestorableRange, timelines: readonly TimelineRanges[]): string {
  const isContinued = timelines.some(
    ({ parent, forkZxid }) => parent === timeline && forkZxid != null && forkZxid >= toZxid,
  )
  return `${timeline} (${isContinued ? 'continued' : 'abandoned'})`
}

function rangeRow(label: string, { fromZxid, toZxid, fromTime, toTime, confirmedZxid }: RestorableRange): string[] {
  const timeCell = (date: Date | null): string => date?.toISOString() ?? '-'
  return [
    label,
    hex64(fromZxid),
    hex64(toZxid),
    timeCell(fromTime),
    timeCell(toTime),
    confirmedText(confirmedZxid, toZxid),
  ]
}

/** `confirmedZxid` is the last zxid that is known to be committed, or 0 if there is none yet. */
function confirmedText(confirmedZxid: bigint, toZxid: bigint): string {
  if (confirmedZxid === toZxid) return 'all'
  if (confirmedZxid === 0n) return 'none yet; all can be restored'
  return `up to ${hex64(confirmedZxid)}; the rest can be restored too`
}

/** Announces that a new repository was initialized. */
export function createdText({ store, recipients }: Repository): string {
  return printable(
    `Created a new, ${recipients.length === 0 ? 'unencrypted' : 'encrypted'} repository in ${store.location}.`,
  )
}

/** The result of `backup create`. */
export function createText(result: CreateResult, style: Style): string {
  const { snapshots, txns, bytes } = result.added
  const source = printable(result.source)
  const repository = printable(result.repository)
  const summary =
    bytes === 0
      ? `${repository} already has the data of ${source}`
      : `Stored ${plural(snapshots, 'snapshot')} and ${plural(txns, 'transaction')} (${sizeText(bytes)}) of ${source} in ${repository}`
  return `${summary}\n${checksText(result.verified, style)}\n${rangesText([result], style)}${findingsText(result.findings, style)}`
}

export function listText(
  { repository, recipients, confirmedAt, timelines, findings }: BackupList,
  style: Style,
): string {
  const sum = (field: 'snapshots' | 'logs' | 'bytes'): number =>
    timelines.reduce((total, timeline) => total + timeline[field], 0)
  const content = `${plural(sum('snapshots'), 'snapshot')}, ${plural(sum('logs'), 'log')}, ${sizeText(sum('bytes'))}`
  return [
    `${printable(repository)}: ${content}${recipients.length === 0 ? '' : ', encrypted'}\n`,
    confirmedAt === null ? '' : `Last checked for new data: ${confirmedAt.toISOString()}\n`,
    `\n${rangesText(timelines, style)}`,
    ...timelines.map(forkText),
    ...timelines.map(incompleteReplayText),
    findingsText(findings, style),
  ].join('')
}

function forkText({ timeline, parent, forkZxid }: TimelineSummary): string {
  if (parent === null) return ''
  return `Timeline ${timeline} branches from timeline ${parent} after ${hex64(forkZxid ?? 0n)}.\n`
}

function incompleteReplayText({ timeline, live, replayedZxid, ranges }: BackupList['timelines'][number]): string {
  const isFullyReplayed = replayedZxid === ranges.at(-1)?.toZxid
  if (!live || isFullyReplayed) return ''
  if (replayedZxid === null) return `Timeline ${timeline} has no recorded replay.\n`
  return `Timeline ${timeline} has been replayed up to ${hex64(replayedZxid)}.\n`
}

export function verifyText(
  { repository, verdict, bytes, timelines, verified, findings }: VerifyResult,
  style: Style,
): string {
  const verdictLabel = verdict === 'valid' ? style.color.green(verdict) : style.color.red(verdict)
  // The drill was requested explicitly, so its result is shown even if it passed.
  const drills = verified.filter(({ check }) => check === 'drill')
  const otherChecks = verified.filter((check) => !drills.includes(check))
  const checks = checksText(otherChecks, style) + checksText(drills, { ...style, verbose: true })
  const head = `${printable(repository)}: ${verdictLabel} (${sizeText(bytes)})\n${checks}`
  return `${head}\n${rangesText(timelines, style)}${findingsText(findings, style)}`
}

export function eventText({ time, kind, timeline, fromZxid, toZxid, bytes }: ArchiveEvent): string {
  const description =
    kind === 'snapshot' ? `snapshot ${hex64(fromZxid)}` : `transactions ${hex64(fromZxid)} to ${hex64(toZxid)}`
  return `${time.toISOString()} stored ${description} (${sizeText(bytes)}) on timeline ${timeline}\n`
}
