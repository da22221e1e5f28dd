/* The tables of members and clients on the screen of `ensemble top`. */

import { topKey } from '../../operations/ensemble/top/history.ts'
import type { TopMember, TopSample } from '../../operations/ensemble/top/sample.ts'
import { type TopView, visibleClients, visibleMembers } from '../../operations/ensemble/top/view.ts'
import type { TopUpdate } from '../../operations/ensemble/top/watch.ts'
import { hostText } from '../../support/host-port.ts'
import { countText, hexOrDash, sizeOrDash, spanText, sparkline } from '../common/amounts.ts'
import { type Column, fitted, fittedTable } from '../common/fitted-table.ts'
import { asciiText, type Style } from '../common/style.ts'
import { colorByState } from './status.ts'

/** Values that are older than this many polling intervals are shown with their age. */
const STALE_INTERVALS = 2
/** A rate that rounds to 10 or more is shown without a decimal. */
const ROUNDS_TO_TEN = 9.95
/** A latency that rounds to 100 ms or more is shown without a decimal. */
const ROUNDS_TO_HUNDRED = 99.95

const MISSING_CLIENT_REASONS = {
  'not-told': 'does not report its connections (needs cons or the AdminServer)',
  'too-many': 'too many connections to list (--most-connections)',
} as const

export function tableLines(update: TopUpdate, view: TopView, screenWidth: number, style: Style): readonly string[] {
  const { sample, history } = update
  const members = visibleMembers(sample.members, view)
  // The last argument adds a sparkline in the remaining width. Columns with a higher `keep` give way to it.
  const table = fittedTable(members, memberColumns(update, view, style), screenWidth, style, {
    keep: 7,
    text: (curveWidth, member) => sparkline((history.members.get(topKey(member)) ?? []).slice(-curveWidth), style),
  })
  return view.clients ? [...table, '', ...clientLines(sample, view, screenWidth, style)] : table
}

/** On a narrow screen, the columns with the highest `keep` are dropped first. Those with 0 always stay. */
function memberColumns({ everyMs }: TopUpdate, { sort, reversed }: TopView, style: Style): Column<TopMember>[] {
  // By default, ids ascend and all other columns descend.
  const isDescending = sort === 'id' ? reversed : !reversed
  const direction = isDescending ? '↓' : '↑'
  const arrow = style.unicode ? direction : '*'
  const sortableHead = (text: string, sortKey: string) => (sortKey === sort ? `${text}${arrow}` : text)
  const ageNote = ({ ageMs }: TopMember) =>
    ageMs !== null && ageMs > STALE_INTERVALS * everyMs ? ` (${spanText(ageMs)} ago)` : ''
  return [
    { head: sortableHead('id', 'id'), keep: 0, right: true, text: ({ id }) => (id === null ? '?' : String(id)) },
    { head: 'host', keep: 0, text: ({ host, clientPort }) => hostText(host, clientPort) },
    {
      head: 'state',
      keep: 1,
      text: (member) => `${member.state}${ageNote(member)}`,
      paint: (text, { state }) => colorByState(state, text, style),
    },
    {
      head: sortableHead('req/s', 'requests'),
      keep: 2,
      right: true,
      minWidth: 7,
      text: (member) => rateText(member.requestsPerS),
    },
    {
      head: sortableHead('latency', 'latency'),
      keep: 3,
      right: true,
      minWidth: 8,
      text: (member) => latencyText(member.recentLatencyMs ?? member.latencyMs),
    },
    {
      head: sortableHead('wait', 'waiting'),
      keep: 5,
      right: true,
      minWidth: 5,
      text: (member) => roundedText(member.outstanding),
    },
    {
      head: sortableHead('clients', 'clients'),
      keep: 4,
      right: true,
      text: (member) => roundedText(member.connections),
    },
    { head: sortableHead('lag', 'lag'), keep: 6, right: true, minWidth: 5, text: (member) => roundedText(member.lag) },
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

function clientLines(sample: TopSample, view: TopView, screenWidth: number, style: Style): readonly string[] {
  const { clients, clientsLeftOut, clientsMissing } = sample
  if (clients === null) return ['clients: querying …']

  const notes: string[] = []
  if (clientsLeftOut !== 0) notes.push(`and ${countText(clientsLeftOut)} more addresses`)
  for (const [reason, text] of Object.entries(MISSING_CLIENT_REASONS)) {
    const ids = clientsMissing.filter(({ why }) => why === reason).map(({ member }) => member)
    if (ids.length > 0) notes.push(`server ${ids.join(', ')}: ${text}`)
  }

  const table = fittedTable(visibleClients(clients, view), CLIENT_COLUMNS, screenWidth, style)
  return [...table, ...notes.map((note) => style.color.dim(fitted(asciiText(note), screenWidth, style)))]
}

const roundedText = (value: number | null): string => (value === null ? '-' : countText(Math.round(value)))

export function rateText(value: number | null): string {
  if (value === null) return '-'
  return value < ROUNDS_TO_TEN ? value.toFixed(1) : countText(Math.round(value))
}

export function latencyText(value: number | null): string {
  if (value === null) return '-'
  return `${value < ROUNDS_TO_HUNDRED ? value.toFixed(1) : countText(Math.round(value))} ms`
}
