import { HERE, type JudgedLink, type PortKind } from '../../ensemble/network/model.ts'
import { CUT_OFF } from '../../ensemble/outage.ts'
import type { NetworkCheck } from '../../operations/health/network/check.ts'
import { groupBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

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
    `${style.color.bold(printable(check.ensemble))}: ${sentence(check)}\n`,
    ...tables,
    ...namesText(check, style),
    ...(check.findings.length === 0 ? [] : ['\n']),
    findingsText(check.findings, style),
  ].join('')
}

function sentence(check: NetworkCheck): string {
  const { links, leader, findings } = check
  if (findings.some(({ code }) => code === 'network.cut-off')) return CUT_OFF
  const testedText = `${plural(links.length, 'port')} tested from ${sourcesText(check)}`
  const lead = leader === null ? 'no stable leader' : `server ${printable(leader)} is the leader`
  const idle = links.filter(
    ({ verdict, port, from }) => verdict === 'idle' && port === 'quorum' && from !== HERE,
  ).length
  const caveat = idle === 0 ? '' : `; ${plural(idle, 'idle quorum port')} may also be rejected by a firewall`
  return `${problemsText(check)}; ${testedText}; ${lead}${caveat}`
}

function sourcesText({ views }: NetworkCheck): string {
  const probingMembers = views.filter((view) => view.looked && view.from !== HERE).length
  const sources: string[] = []
  if (views.some((view) => view.from === HERE)) sources.push('this machine')
  if (probingMembers > 0) sources.push(plural(probingMembers, 'member'))
  return sources.join(' and ') || 'nowhere'
}

function problemsText({ links, findings }: NetworkCheck): string {
  const faults = links.filter(({ verdict }) => verdict === 'fault').length
  const unreached = findings.filter(({ code }) => code === 'network.member-unreached').length
  const silent = links.filter(
    ({ verdict, port, outcome }) => verdict === 'unjudged' && port === 'election' && outcome !== 'open',
  )
  const isTestedOnlyFromHere = links.every(({ from }) => from === HERE)

  const problems: string[] = []
  if (faults > 0) problems.push(`${faults} blocked`)
  if (unreached > 0) {
    problems.push(`${plural(unreached, 'member')} not reached`)
  } else if (silent.length > 0 && isTestedOnlyFromHere) {
    problems.push(
      `unknown: ${plural(silent.length, 'election port')} without an answer, which only the members can test`,
    )
  }
  return problems.join(', ') || 'no blocked ports found'
}

function matrix({ views, members, leader }: NetworkCheck, links: readonly JudgedLink[], { color }: Style): string {
  const sources = views.filter(({ looked: hasProbed }) => hasProbed).map(({ from }) => from)
  const cellsOf = (from: string, to: string) => links.filter((link) => link.from === from && link.to === to)
  const rows = sources.map((from) => [
    `  ${printable(from === HERE ? 'here' : from)}`,
    ...members.map(({ name }) => (from === name ? '.' : cellsOf(from, name).map(cellText).join(' ') || '-')),
  ])
  const head = ['  from', ...members.map(({ name }) => printable(name === leader ? `${name} (leader)` : name))]
  const [top, ...lines] = columns([head, ...rows])
  const painted = lines.map((line, i) => {
    const faulty = links.some(({ from, verdict }) => from === sources[i] && verdict === 'fault')
    return faulty ? color.red(line) : line
  })
  return `${[color.bold(top!), ...painted].join('\n')}\n`
}

const CELL = {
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
  if (outcome === 'open' && verdict === 'fault') return 'silent'
  if (outcome === 'open') return ms === null ? 'open' : `${ms} ms`
  return verdict === 'unjudged' ? `(${CELL[outcome]})` : CELL[outcome]
}

function namesText({ names }: NetworkCheck, { color }: Style): readonly string[] {
  if (names.length === 0) return []
  const rows = names.flatMap(({ name, seen }) => {
    const kinds = groupBy(seen, ({ addresses }) => addressesText(addresses))
    return [...kinds].map(([addresses, sources], i) => [
      `  ${i === 0 ? printable(name) : ''}`,
      printable(addresses),
      kinds.size === 1 ? 'everywhere' : `from ${printable(sources.map(({ from }) => from).join(', '))}`,
    ])
  })
  return [`\n${color.bold('names')}\n`, `${columns(rows).join('\n')}\n`]
}

function addressesText(addresses: readonly string[] | null): string {
  if (addresses === null) return 'not reported'
  return addresses.length === 0 ? 'not resolved' : addresses.join(' ')
}
