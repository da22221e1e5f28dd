import type { MemberHealth } from '../../ensemble/member-status.ts'
import { nameList } from '../../ensemble/network/model.ts'
import { pendingText } from '../../ensemble/preflight/pending.ts'
import { acceptsWrites } from '../../net/observe/model.ts'
import type { EnsembleStatus } from '../../operations/ensemble/status.ts'
import { groupDefinedBy } from '../../support/group.ts'
import { hostText } from '../../support/host-port.ts'
import { countOrDash, hexOrDash, sizeOrDash, spanText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { type Column, fittedTableText, type TableDisplay } from '../common/fitted-table.ts'
import { printable, type Style } from '../common/style.ts'
import { ensembleSentence } from './sentence.ts'

export function ensembleStatusText(status: EnsembleStatus, terminal: TableDisplay): string {
  const { style } = terminal
  return [
    `${style.color.bold(status.ensemble)}: ${ensembleSentence(status)}\n`,
    fittedTableText(status.members, statusColumns(style), terminal),
    pendingLines(status),
    status.findings.length === 0 ? '' : `\n${findingsText(status.findings, style)}`,
  ].join('')
}

function pendingLines({ members }: EnsembleStatus): string {
  const groups = groupDefinedBy(members, ({ pending = [] }) => pendingText(pending) || undefined)
  const lines = [...groups].map(
    ([text, group]) => `pending on ${nameList(group.map(({ id }) => `${id ?? 0}`))}: ${text}`,
  )
  return lines.map((line) => `${printable(line)}\n`).join('')
}

type StatusMember = EnsembleStatus['members'][number]

function statusColumns(style: Style): readonly Column<StatusMember>[] {
  // On a narrow terminal, the columns with the highest numbers are dropped first.
  const keep = { id: 0, host: 0, state: 1, lag: 2, latency: 3, waiting: 4, version: 5, clients: 6, zxid: 7, role: 8 }
  return [
    ...MEMBER_HEAD.map((head, i) => ({
      head,
      keep: keep[head],
      text: (member: StatusMember) => memberCells(member)[i]!,
      paint: (text: string, { state }: StatusMember) => (head === 'state' ? colorByState(state, text, style) : text),
    })),
    { head: 'waiting', keep: keep.waiting, text: ({ outstanding }) => countOrDash(outstanding) },
    { head: 'clients', keep: keep.clients, text: ({ connections }) => countOrDash(connections) },
    { head: 'znodes', keep: 9, text: ({ znodes }) => countOrDash(znodes) },
    { head: 'watches', keep: 10, text: ({ watches }) => countOrDash(watches) },
    { head: 'data', keep: 11, text: ({ dataBytes }) => sizeOrDash(dataBytes) },
    { head: 'up', keep: 12, text: ({ uptimeMs }) => (uptimeMs === null ? '-' : spanText(uptimeMs)) },
    { head: 'via', keep: 13, text: ({ via }) => via ?? '-' },
  ]
}

/** `id host role state version zxid lag latency`. */
export function memberCells(member: MemberHealth): readonly string[] {
  const { id, host, clientPort, role, state, version, zxid, lag, latencyMs } = member
  return [
    id === null ? '?' : String(id),
    hostText(host, clientPort),
    role ?? '-',
    state,
    version ?? '-',
    hexOrDash(zxid),
    countOrDash(lag),
    latencyMs === null ? '-' : latencyText(latencyMs),
  ]
}

/** Rounds to three significant digits below one second: `3.83 ms`, `12.5 ms`, `340 ms`. */
export function latencyText(ms: number): string {
  return `${Number(ms < 1000 ? ms.toPrecision(3) : ms.toFixed(0))} ms`
}

export const MEMBER_HEAD = ['id', 'host', 'role', 'state', 'version', 'zxid', 'lag', 'latency'] as const

/** The colour shows whether a member in this state serves clients. */
export function colorByState(state: string, text: string, { color }: Style): string {
  if (state === 'unknown') return color.yellow(text)
  return acceptsWrites(state) ? color.green(text) : color.red(text)
}
