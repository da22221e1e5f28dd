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
import { topKey } from '../../operations/ensemble/top/history.ts'
import { type TopView, visibleClients, visibleMembers } from '../../operations/ensemble/top/view.ts'
import type { TopMember, TopSample, TopUpdate } from '../../operations/ensemble/top/watch.ts'
import type { Finding } from '../../support/finding.ts'
import { hostText } from '../../support/host-port.ts'
import { countText, hexOrDash, sizeOrDash, spanText, sparkline } from '../common/amounts.ts'
import { asciiText, type Style } from '../common/style.ts'
import { type Column, fitted, fittedTable } from '../common/table.ts'
import { colorByState, ensembleSentence } from './status.ts'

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
  const body = view.help ? HELP.map((line) => fitted(line, columns, style)) : bodyLines(update, view, columns, style)
  const page = Math.max(0, rows - head.length - 1)
  const hiddenLines = Math.max(0, body.length - page)
  const from = Math.min(view.scroll, hiddenLines)
  const visible = body.slice(from, from + page)
  const space = Array.from({ length: page - visible.length }, () => '')
  return {
    lines: [...head, ...visible, ...space, footLine(view, hiddenLines - from, columns, style)],
    page,
    hiddenLines,
  }
}

/** Renders a sample as plain text, for output that is not a full screen. */
export function topText(update: TopUpdate, view: TopView, columns: number, style: Style): string {
  return `${[...headLines(update, view, columns, style), ...bodyLines(update, view, columns, style)].join('\n')}\n\n`
}

/** The time is omitted if it would leave fewer columns than this for the title. */
const MIN_TITLE_WIDTH = 16

function headLines({ sample, history, everyMs }: TopUpdate, view: TopView, columns: number, style: Style) {
  const { color } = style
  const marks = [view.filter === '' ? '' : `  filter: ${view.filter}`, view.paused ? '  PAUSED' : '']
  const timeLabel = `${sample.at.slice(11, 19)}Z  every ${everyMs / 1000} s`
  const name = asciiText(`zkops top  ${sample.ensemble}${marks.join('')}`)
  const space = columns - timeLabel.length - 1
  const title =
    space < MIN_TITLE_WIDTH ? fitted(name, columns, style) : `${fitted(name, space, style).padEnd(space)} ${timeLabel}`
  const curve = (label: string, value: string, values: readonly number[]) => {
    const text = `${label.padEnd(11)}${value.padStart(9)}  `
    const space = columns - text.length
    return space <= 0 ? fitted(text, columns, style) : text + sparkline(values.slice(-space), style)
  }
  return [
    view.paused ? color.yellow(title) : color.bold(title),
    fitted(ensembleSentence(sample), columns, style),
    worstFinding(sample.findings, columns, style),
    curve('requests/s', rateText(sample.requestsPerS), history.requests),
    curve('writes/s', rateText(sample.writesPerS), history.writes),
    curve('latency', latencyText(sample.latencyMs), history.latency),
    '',
  ]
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

function bodyLines(update: TopUpdate, view: TopView, columns: number, style: Style): readonly string[] {
  const { sample, history } = update
  const members = visibleMembers(sample.members, view)
  const table = fittedTable(members, memberColumns(update, view, style), columns, style, {
    keep: 7,
    text: (space, member) => sparkline((history.members.get(topKey(member)) ?? []).slice(-space), style),
  })
  return view.clients ? [...table, '', ...clientLines(sample, view, columns, style)] : table
}

function memberColumns({ everyMs }: TopUpdate, { sort, reversed }: TopView, style: Style): Column<TopMember>[] {
  const direction = (sort === 'id') === reversed ? '↓' : '↑'
  const arrow = style.unicode ? direction : '*'
  const head = (text: string, name: string) => (name === sort ? `${text}${arrow}` : text)
  const stale = ({ ageMs }: TopMember) => (ageMs !== null && ageMs > 2 * everyMs ? ` (${spanText(ageMs)} ago)` : '')
  return [
    { head: head('id', 'id'), keep: 0, right: true, text: ({ id }) => (id === null ? '?' : String(id)) },
    { head: 'host', keep: 0, text: ({ host, clientPort }) => hostText(host, clientPort) },
    {
      head: 'state',
      keep: 1,
      text: (member) => `${member.state}${stale(member)}`,
      paint: (text, { state }) => colorByState(state, text, style),
    },
    {
      head: head('req/s', 'requests'),
      keep: 2,
      right: true,
      minWidth: 7,
      text: (member) => rateText(member.requestsPerS),
    },
    {
      head: head('latency', 'latency'),
      keep: 3,
      right: true,
      minWidth: 8,
      text: (member) => latencyText(member.recentLatencyMs ?? member.latencyMs),
    },
    {
      head: head('wait', 'waiting'),
      keep: 5,
      right: true,
      minWidth: 5,
      text: (member) => roundedText(member.outstanding),
    },
    { head: head('clients', 'clients'), keep: 4, right: true, text: (member) => roundedText(member.connections) },
    { head: head('lag', 'lag'), keep: 6, right: true, minWidth: 5, text: (member) => roundedText(member.lag) },
    { head: 'version', keep: 8, text: ({ version }) => version ?? '-' },
    { head: 'zxid', keep: 9, text: ({ zxid }) => hexOrDash(zxid) },
    { head: 'znodes', keep: 10, right: true, text: (member) => roundedText(member.znodes) },
    { head: 'watches', keep: 11, right: true, text: (member) => roundedText(member.watches) },
    { head: 'data', keep: 12, right: true, text: ({ dataBytes }) => sizeOrDash(dataBytes) },
    { head: 'up', keep: 13, right: true, text: ({ uptimeMs }) => (uptimeMs === null ? '-' : spanText(uptimeMs)) },
  ]
}

const CLIENT_COLUMNS: readonly Column<NonNullable<TopSample['clients']>[number]>[] = [
  { head: 'client', keep: 0, text: ({ address }) => address },
  { head: 'connections', keep: 1, right: true, text: ({ connections }) => countText(connections) },
  { head: 'req/s', keep: 2, right: true, minWidth: 7, text: ({ requestsPerS }) => rateText(requestsPerS) },
  { head: 'queued', keep: 3, right: true, text: ({ queued }) => countText(queued) },
  { head: 'servers', keep: 4, text: ({ members }) => members.join(' ') },
]

function clientLines(sample: TopSample, view: TopView, columns: number, style: Style): readonly string[] {
  const { clients, clientsLeftOut, clientsMissing } = sample
  if (clients === null) return ['clients: querying …']
  const why = (reason: 'not-told' | 'too-many', text: string) => {
    const ids = clientsMissing.filter((missing) => missing.why === reason).map(({ member }) => member)
    return ids.length === 0 ? [] : [`server ${ids.join(', ')}: ${text}`]
  }
  return [
    ...fittedTable(visibleClients(clients, view), CLIENT_COLUMNS, columns, style),
    ...[
      ...(clientsLeftOut === 0 ? [] : [`and ${countText(clientsLeftOut)} more addresses`]),
      ...why('not-told', 'does not report its connections (needs cons or the AdminServer)'),
      ...why('too-many', 'too many connections to list (--most-connections)'),
    ].map((line) => style.color.dim(fitted(asciiText(line), columns, style))),
  ]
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

const roundedText = (value: number | null): string => (value === null ? '-' : countText(Math.round(value)))

function rateText(value: number | null): string {
  if (value === null) return '-'
  return value < 9.95 ? value.toFixed(1) : countText(Math.round(value))
}

function latencyText(value: number | null): string {
  if (value === null) return '-'
  return `${value < 99.95 ? value.toFixed(1) : countText(Math.round(value))} ms`
}
