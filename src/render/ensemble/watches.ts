import { CHANGES, type EnsembleWatches, type WatchesMember } from '../../operations/ensemble/clients/watches.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countOrDash, countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'
import { MEMBER_COLUMNS, memberHead, omittedText } from './clients.ts'

export function watchesText(result: EnsembleWatches, style: Style): string {
  const { color } = style
  const { members, paths, sessions } = result
  const memberRows = members.map((member) => [
    ...memberHead(member),
    ...[member.all, member.data, member.children, member.sessions, member.paths].map(countOrDash),
    member.fanOut === null ? '-' : CHANGES.map((change) => countText(member.fanOut![change].most)).join('/'),
  ])
  const pathRows = (paths ?? []).map((watched) => [countText(watched.sessions), printable(watched.path)])
  const sessionRows = (sessions ?? []).map((session) => [
    hex64(session.id),
    countText(session.watches),
    printable(session.client ?? '-'),
    session.member,
  ])
  const head = [...MEMBER_COLUMNS, 'all', 'data', 'child', 'sessions', 'paths', 'fan-out']
  const scopeText = result.path === null ? '' : ` on ${printable(result.path)}`
  const listingText = (names: string[], rows: string[][], right: number[]): string =>
    rows.length === 0 ? '' : `\n${columnsText([names, ...rows], right)}`
  const isComplete = !result.findings.some(({ code }) => code === 'clients.not-told')
  const noWatchesNote = isComplete && paths?.length === 0 ? `\nno data or existence watches${scopeText}\n` : ''
  return [
    `${color.bold(printable(result.ensemble))}: ${sentence(members)}\n`,
    findingsText(result.findings, style),
    columnsText([head, ...memberRows], [3, 4, 5, 6, 7, 8]),
    noWatchesNote,
    listingText(['watchers', 'path'], pathRows, [0]),
    omittedText(result.omittedPaths, style),
    listingText(['session', 'watches', 'client', 'server'], sessionRows, [1]),
    omittedText(result.omittedSessions, style),
    ...NOTES.map((note) => `${color.dim(note)}\n`),
    result.heavy ? '' : `${color.dim('Pass --heavy to list the watched paths and the watching sessions.')}\n`,
  ].join('')
}

const NOTES = [
  'sessions: includes connections whose watches have all fired.',
  'fan-out: the most watches triggered by one create/set/delete/child change.',
  'Servers do not list child watches. A session counts once per path.',
] as const

function sentence(members: readonly WatchesMember[]): string {
  const sum = (field: 'all' | 'data' | 'children') => members.reduce((total, member) => total + (member[field] ?? 0), 0)
  if (members.every(({ all, data }) => all === null && data === null)) return 'no member reports its watches'
  if (members.every(({ all }) => all === null)) {
    return `${countOf(sum('data'), 'watch', 'watches')} on data or existence`
  }
  return `${countOf(sum('all'), 'watch', 'watches')}, ${countText(sum('children'))} of them on children`
}
