/* The text of `ensemble watches`: the counts of each member, the watched paths and the watching sessions. */

import { CHANGES, type EnsembleWatches, type WatchesMember } from '../../operations/ensemble/clients/watches.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countOrDash, countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'
import { MEMBER_COLUMNS, memberHead, omittedText } from './clients.ts'

export function watchesText(result: EnsembleWatches, style: Style): string {
  const { color } = style
  return [
    `${color.bold(printable(result.ensemble))}: ${totalsText(result.members)}\n`,
    findingsText(result.findings, style),
    memberTable(result),
    noWatchesText(result),
    pathTable(result),
    omittedText(result.omittedPaths, style),
    sessionTable(result),
    omittedText(result.omittedSessions, style),
    ...NOTES.map((note) => `${color.dim(note)}\n`),
    result.heavy || noneReports(result.members)
      ? ''
      : `${color.dim('Pass --heavy to list the watched paths and the watching sessions.')}\n`,
  ].join('')
}

const NOTES = [
  'sessions: includes connections whose watches have all fired.',
  'fan-out: the most watches triggered by one create/set/delete/child change.',
  'Servers do not list child watches. A session counts once per path.',
] as const

const noneReports = (members: readonly WatchesMember[]): boolean =>
  members.every(({ all, data }) => all === null && data === null)

function totalsText(members: readonly WatchesMember[]): string {
  const sum = (field: 'all' | 'data' | 'children') => members.reduce((total, member) => total + (member[field] ?? 0), 0)
  if (noneReports(members)) return 'no member reports its watches'
  if (members.every(({ all }) => all === null)) {
    return `${countOf(sum('data'), 'watch', 'watches')} on data or existence`
  }
  return `${countOf(sum('all'), 'watch', 'watches')}, ${countText(sum('children'))} of them on children`
}

function memberTable({ members }: EnsembleWatches): string {
  const countHeads = ['all', 'data', 'child', 'sessions', 'paths', 'fan-out']
  const rows = members.map((member) => [
    ...memberHead(member),
    ...[member.all, member.data, member.children, member.sessions, member.paths].map(countOrDash),
    fanOutText(member),
  ])
  const head = [...MEMBER_COLUMNS, ...countHeads]
  const rightAligned = countHeads.map((name) => head.indexOf(name))
  return columnsText([head, ...rows], rightAligned)
}

function fanOutText({ fanOut }: WatchesMember): string {
  if (fanOut === null) return '-'
  return CHANGES.map((change) => countText(fanOut[change].most)).join('/')
}

/** An empty list of paths shows that there are no watches only if every member has reported its own. */
function noWatchesText({ path, paths, findings }: EnsembleWatches): string {
  const isIncomplete = findings.some(({ code }) => code === 'clients.not-told')
  if (isIncomplete || paths?.length !== 0) return ''
  const scope = path === null ? '' : ` on ${printable(path)}`
  return `\nno data or existence watches${scope}\n`
}

function pathTable({ paths }: EnsembleWatches): string {
  const rows = (paths ?? []).map(({ sessions, path }) => [countText(sessions), printable(path)])
  return listingText(['watchers', 'path'], rows, 'watchers')
}

function sessionTable({ sessions }: EnsembleWatches): string {
  const rows = (sessions ?? []).map(({ id, watches, client, member }) => [
    hex64(id),
    countText(watches),
    printable(client ?? '-'),
    member,
  ])
  return listingText(['session', 'watches', 'client', 'server'], rows, 'watches')
}

function listingText(head: string[], rows: string[][], rightAlignedHead: string): string {
  if (rows.length === 0) return ''
  return `\n${columnsText([head, ...rows], [head.indexOf(rightAlignedHead)])}`
}
