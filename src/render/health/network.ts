/*
 * The text of `health network`. A link is one tested connection to a member's port, from another member or from this
 * machine (HERE). Its outcome is what happened, and its verdict is whether that is a fault.
 */

import { HERE, type JudgedLink, type PortKind } from '../../ensemble/network/model.ts'
import type { NetworkCheck } from '../../operations/health/network/check.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { networkHeadline } from './network-headline.ts'

const PORTS: readonly (readonly [PortKind, string])[] = [
  ['election', 'election ports: every voter must reach every other voter'],
  [
    'quorum',
    'quorum ports: only the leader listens, so idle is normal; a firewall that rejects connections looks the same',
  ],
  ['observer-master', 'observer master ports: only followers listen, and an observer needs one of them'],
  ['client', 'client ports'],
]

/** Prints one matrix per kind of port, with the sources as rows and the targets as columns. */
export function networkText(check: NetworkCheck, style: Style): string {
  const tables = PORTS.flatMap(([port, title]) => {
    const links = check.links.filter((link) => link.port === port)
    return links.length === 0 ? [] : [`\n${style.color.bold(title)}\n`, matrix(check, links, style)]
  })
  return [
    `${style.color.bold(printable(check.ensemble))}: ${networkHeadline(check)}\n`,
    ...tables,
    ...nameResolutionText(check, style),
    check.findings.length === 0 ? '' : '\n',
    findingsText(check.findings, style),
  ].join('')
}

/** A cell is "." from a member to itself, and "-" if the route was not tested. A row with a fault is red. */
function matrix({ views, members, leader }: NetworkCheck, links: readonly JudgedLink[], { color }: Style): string {
  const sources = views.filter(({ looked: hasProbed }) => hasProbed).map(({ from }) => from)
  const routeCell = (from: string, to: string): string => {
    if (from === to) return '.'
    const routeLinks = links.filter((link) => link.from === from && link.to === to)
    return routeLinks.length === 0 ? '-' : routeLinks.map(cellText).join(' ')
  }
  const rows = sources.map((from) => [
    `  ${printable(from === HERE ? 'here' : from)}`,
    ...members.map(({ name }) => routeCell(from, name)),
  ])
  const head = ['  from', ...members.map(({ name }) => printable(name === leader ? `${name} (leader)` : name))]
  const [headLine, ...lines] = columns([head, ...rows])
  const paintedLines = lines.map((line, i) => {
    const hasFault = links.some(({ from, verdict }) => from === sources[i] && verdict === 'fault')
    return hasFault ? color.red(line) : line
  })
  return `${[color.bold(headLine!), ...paintedLines].join('\n')}\n`
}

const OUTCOME_TEXTS = {
  open: 'open',
  refused: 'refused',
  timeout: 'timeout',
  unreachable: 'no route',
  unresolved: 'unresolved',
  failed: 'not tested',
} as const

/** A failed connection that does not count as a fault is shown in parentheses. */
function cellText({ outcome, verdict, ms }: JudgedLink): string {
  if (verdict === 'idle') return 'idle'
  // The port accepted the connection, but the server behind it did not answer.
  if (outcome === 'open' && verdict === 'fault') return 'silent'
  if (outcome === 'open') return ms === null ? 'open' : `${ms} ms`
  return verdict === 'unjudged' ? `(${OUTCOME_TEXTS[outcome]})` : OUTCOME_TEXTS[outcome]
}

function nameResolutionText({ names }: NetworkCheck, { color }: Style): readonly string[] {
  if (names.length === 0) return []
  const rows = names.flatMap(({ name, seen }) => {
    const sourcesByAnswer = Map.groupBy(seen, ({ addresses }) => addressesText(addresses))
    return [...sourcesByAnswer].map(([addresses, sources], i) => [
      `  ${i === 0 ? printable(name) : ''}`,
      printable(addresses),
      sourcesByAnswer.size === 1 ? 'everywhere' : `from ${printable(sources.map(({ from }) => from).join(', '))}`,
    ])
  })
  return [`\n${color.bold('names')}\n`, `${columns(rows).join('\n')}\n`]
}

function addressesText(addresses: readonly string[] | null): string {
  if (addresses === null) return 'not reported'
  return addresses.length === 0 ? 'not resolved' : addresses.join(' ')
}
