/*
 * Renders a sample of an ensemble as screen lines, none wider than the screen.
 *
 *   zkops top  prod                                           12:03:44Z  every 2 s
 *   3 of 3 voters synced; can lose 1; leader 2 for 3 d
 *   ! the worst finding
 *   requests/s    1,234  ▁▂▃▄
 *
 *    id  host         state      req/s  …          members, then clients; this part scrolls
 *   q quit  s sort …
 */

import type { TopView } from '../../operations/ensemble/top/view.ts'
import type { TopUpdate } from '../../operations/ensemble/top/watch.ts'
import type { Finding } from '../../support/finding.ts'
import { sparkline } from '../common/amounts.ts'
import { fitted } from '../common/fitted-table.ts'
import { asciiText, type Style } from '../common/style.ts'
import { ensembleSentence } from './sentence.ts'
import { latencyText, rateText, tableLines } from './top-tables.ts'

export interface TopFrame {
  readonly lines: readonly string[]
  /** `page` counts the visible member and client lines, and `hiddenLines` counts the hidden ones. */
  readonly page: number
  readonly hiddenLines: number
}

export interface FrameSize {
  /** Excludes the last column, because erasing to the end of a full line would erase its last character. */
  readonly columns: number
  readonly rows: number
}

const FOOT_LINES = 1

export function topFrame(
  update: TopUpdate | undefined,
  view: TopView,
  { columns, rows }: FrameSize,
  style: Style,
): TopFrame {
  if (update === undefined) {
    // This frame is shown until the first sample arrives.
    const lines = ['zkops top', '', 'querying the members', '', '', 'q quit'].slice(0, rows)
    return { lines: lines.map((line) => fitted(line, columns, style)), page: 0, hiddenLines: 0 }
  }
  const head = headLines(update, view, columns, style)
  const body = view.help ? HELP.map((line) => fitted(line, columns, style)) : tableLines(update, view, columns, style)
  const page = Math.max(0, rows - head.length - FOOT_LINES)
  const hiddenLines = Math.max(0, body.length - page)
  const from = Math.min(view.scroll, hiddenLines)
  const visibleLines = body.slice(from, from + page)
  const blankLines = Array.from({ length: page - visibleLines.length }, () => '')
  return {
    lines: [...head, ...visibleLines, ...blankLines, footLine(view, hiddenLines - from, columns, style)],
    page,
    hiddenLines,
  }
}

/** Renders a sample as plain text, for output that is not a full screen. */
export function topText(update: TopUpdate, view: TopView, columns: number, style: Style): string {
  return `${[...headLines(update, view, columns, style), ...tableLines(update, view, columns, style)].join('\n')}\n\n`
}

/** The time is omitted if it would leave fewer columns than this for the title. */
const MIN_TITLE_WIDTH = 16

const CURVE_LABEL_WIDTH = 11
const CURVE_VALUE_WIDTH = 9

function headLines(update: TopUpdate, view: TopView, columns: number, style: Style): readonly string[] {
  const { sample, history } = update
  const title = titleLine(update, view, columns, style)
  const curve = (label: string, value: string, values: readonly number[]): string => {
    const text = `${label.padEnd(CURVE_LABEL_WIDTH)}${value.padStart(CURVE_VALUE_WIDTH)}  `
    const curveWidth = columns - text.length
    return curveWidth <= 0 ? fitted(text, columns, style) : text + sparkline(values.slice(-curveWidth), style)
  }
  return [
    view.paused ? style.color.yellow(title) : style.color.bold(title),
    fitted(ensembleSentence(sample), columns, style),
    worstFinding(sample.findings, columns, style),
    curve('requests/s', rateText(sample.requestsPerS), history.requests),
    curve('writes/s', rateText(sample.writesPerS), history.writes),
    curve('latency', latencyText(sample.latencyMs), history.latency),
    '',
  ]
}

function titleLine({ sample, everyMs }: TopUpdate, view: TopView, columns: number, style: Style): string {
  const filterMark = view.filter === '' ? '' : `  filter: ${view.filter}`
  const pauseMark = view.paused ? '  PAUSED' : ''
  const title = asciiText(`zkops top  ${sample.ensemble}${filterMark}${pauseMark}`)

  const timeOfDay = sample.at.slice('YYYY-MM-DDT'.length, 'YYYY-MM-DDThh:mm:ss'.length)
  const timeLabel = ` ${timeOfDay}Z  every ${everyMs / 1000} s`
  const titleWidth = columns - timeLabel.length
  if (titleWidth < MIN_TITLE_WIDTH) return fitted(title, columns, style)
  return fitted(title, titleWidth, style).padEnd(titleWidth) + timeLabel
}

function worstFinding(findings: readonly Finding[], columns: number, style: Style): string {
  const problems = findings.filter(({ severity }) => severity !== 'info')
  const worst = problems.find(({ severity }) => severity === 'error') ?? problems[0]
  if (worst === undefined) return ''
  const member = worst.member === undefined ? '' : `server ${worst.member}: `
  const more = problems.length === 1 ? '' : ` (and ${problems.length - 1} more: zkops health check)`
  const text = asciiText(`${worst.severity}: ${member}${worst.message}`)
  const line = fitted(text, Math.max(1, columns - more.length), style) + more
  return style.color[worst.severity === 'error' ? 'red' : 'yellow'](fitted(line, columns, style))
}

const HELP = [
  's        sort by the next column: id, req/s, latency, wait, clients, lag',
  'r        reverse the sort order',
  '/        filter members and clients by text; Esc clears the filter',
  'p        pause or resume the display',
  'c        show or hide clients by address; adds load on servers with many connections',
  'arrows   scroll; also PgUp, PgDn, Home and End',
  'q        quit',
  '',
  'req/s    packets from clients, including pings and the queries of this screen',
  'latency  mean since the previous sample (3.6 and later); before 3.6, since the last role change',
  'wait     outstanding requests',
  'lag      transactions behind the leader',
] as const

function footLine({ typing, filter, help }: TopView, hiddenRows: number, columns: number, style: Style): string {
  if (typing) return fitted(`filter: ${asciiText(filter)}_   (Enter applies, Esc clears)`, columns, style)
  const keys = help ? 'h back  q quit' : 'q quit  s sort  r reverse  / filter  p pause  c clients  h help'
  const more = hiddenRows === 0 ? '' : `  ${hiddenRows} more below`
  return style.color.dim(fitted(`${keys}${more}`, columns, style))
}
