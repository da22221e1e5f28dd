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

function rangesText(
  timelines: readonly (Pick<TimelineSummary, 'timeline' | 'ranges'> & Partial<TimelineSummary>)[],
  style: Style,
): string {
  const time = (date: Date | null): string => date?.toISOString() ?? '-'
  const inactiveLabel = (timeline: number, toZxid: bigint): string => {
    const isContinued = timelines.some(
      ({ parent, forkZxid }) => parent === timeline && forkZxid != null && forkZxid >= toZxid,
    )
    return `${timeline} (${isContinued ? 'continued' : 'abandoned'})`
  }

  const rows = timelines.flatMap(({ timeline, ranges, abandoned = [], live = true }) =>
    [...abandoned, ...ranges].map(({ fromZxid, toZxid, fromTime, toTime, confirmedZxid }, i) => [
      i >= abandoned.length && live ? String(timeline) : inactiveLabel(timeline, toZxid),
      hex64(fromZxid),
      hex64(toZxid),
      time(fromTime),
      time(toTime),
      confirmedText(confirmedZxid, toZxid),
    ]),
  )
  if (rows.length === 0) return 'No point is restorable.\n'
  const head = ['TIMELINE', 'FROM', 'TO', 'FROM TIME', 'TO TIME', 'CONFIRMED COMMITTED']
  return `${headedColumns(head, rows, style).join('\n')}\n`
}

function confirmedText(confirmedZxid: bigint, toZxid: bigint): string {
  if (confirmedZxid === toZxid) return 'all'
  if (confirmedZxid === 0n) return 'not yet; all is logged'
  return `up to ${hex64(confirmedZxid)}; the rest is logged`
}

export function createdText({ store, recipients }: Repository): string {
  return printable(
    `Created a new, ${recipients.length === 0 ? 'unencrypted' : 'encrypted'} repository in ${store.location}.`,
  )
}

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
  const forks = timelines.flatMap(({ timeline, parent, forkZxid }) =>
    parent === null ? [] : [`Timeline ${timeline} branches from timeline ${parent} after ${hex64(forkZxid ?? 0n)}.\n`],
  )
  const replays = timelines.flatMap(({ timeline, live, replayedZxid, ranges }) => {
    const state = replayedZxid === null ? 'has no recorded replay' : `has been replayed up to ${hex64(replayedZxid)}`
    return live && replayedZxid !== ranges.at(-1)?.toZxid ? `Timeline ${timeline} ${state}.\n` : []
  })
  return [
    `${printable(repository)}: ${content}${recipients.length === 0 ? '' : ', encrypted'}\n`,
    confirmedAt === null ? '' : `Last checked for new data: ${confirmedAt.toISOString()}\n`,
    `\n${rangesText(timelines, style)}`,
    ...forks,
    ...replays,
    findingsText(findings, style),
  ].join('')
}

export function verifyText(
  { repository, verdict, bytes, timelines, verified, findings }: VerifyResult,
  style: Style,
): string {
  const verdictLabel = verdict === 'valid' ? style.color.green(verdict) : style.color.red(verdict)
  // The drill was requested explicitly, so its result is shown even if it passed.
  const drills = verified.filter(({ check }) => check === 'drill')
  const others = verified.filter((check) => !drills.includes(check))
  const checks = checksText(others, style) + checksText(drills, { ...style, verbose: true })
  const head = `${printable(repository)}: ${verdictLabel} (${sizeText(bytes)})\n${checks}`
  return `${head}\n${rangesText(timelines, style)}${findingsText(findings, style)}`
}

export function eventText({ time, kind, timeline, fromZxid, toZxid, bytes }: ArchiveEvent): string {
  const description =
    kind === 'snapshot' ? `snapshot ${hex64(fromZxid)}` : `transactions ${hex64(fromZxid)} to ${hex64(toZxid)}`
  return `${time.toISOString()} stored ${description} (${sizeText(bytes)}) on timeline ${timeline}\n`
}
