import type { MemberHealth, VoterSummary } from '../../ensemble/member-status.ts'
import { CUT_OFF, SINGLE_SERVER_UNRESPONSIVE } from '../../ensemble/outage.ts'
import { neededText, type QuorumView } from '../../ensemble/overview.ts'
import { acceptsWrites } from '../../net/observe/model.ts'
import type { EnsembleStatus } from '../../operations/ensemble/status.ts'
import type { Finding } from '../../support/finding.ts'
import { hostText } from '../../support/host-port.ts'
import { countOrDash, hexOrDash, sizeOrDash, spanText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import type { Style } from '../common/style.ts'
import { type Column, fittedTableText, type TableDisplay } from '../common/table.ts'

interface EnsembleSummary extends VoterSummary {
  /** Null if only a single server was checked. */
  readonly quorum: QuorumView | null
  readonly hasQuorum: boolean | null
  readonly members: readonly MemberHealth[]
  readonly findings?: readonly Finding[]
}

export const TLS_MISMATCH = 'cannot query any member with these TLS settings'

/** The one-line summary, such as `3 of 3 voters synced; can lose 1; leader 2 for 3 d`. */
export function ensembleSentence(summary: EnsembleSummary): string {
  const product = summary.members.find((member) => member.product !== undefined)?.product
  return product === undefined ? stateSentence(summary) : `${product}, ${stateSentence(summary)}`
}

function stateSentence(summary: EnsembleSummary): string {
  const { quorum, moreVoters, standalone, leader, leaderUptimeMs, members } = summary
  if (members.every(({ via }) => via === null)) return noResponseSentence(summary)
  if (standalone) return 'one server, standalone'
  if (quorum === null) return members.map(singleServerText).join('; ')
  if (summary.findings?.some(({ code }) => code === 'health.two-leaders')) return 'more than one leader'

  const { serving, voters } = quorum
  const since = leaderUptimeMs === null ? '' : ` for ${spanText(leaderUptimeMs)}`
  const lead = members.some(({ state }) => state === 'leading') ? `leader ${leader ?? '?'}${since}` : 'no leader seen'
  if (moreVoters) return `${serving} of ${voters} known voters synced, membership unknown; ${lead}`
  return quorumSentence(summary, quorum, lead)
}

function noResponseSentence({ quorum, members }: EnsembleSummary): string {
  if (members.some(({ unreachable }) => unreachable === 'tls')) return TLS_MISMATCH
  if (members.some(({ unreachable }) => unreachable === 'cut-off')) return CUT_OFF
  if (quorum !== null) {
    return members.length === 1 && members[0]!.role === null ? SINGLE_SERVER_UNRESPONSIVE : 'no member responds'
  }
  if (members[0]?.unreachable === undefined) return 'the server does not respond'
  return 'the server is not reachable from here'
}

function quorumSentence(summary: EnsembleSummary, quorum: QuorumView, lead: string): string {
  const { unseenVoters, hasQuorum, majorityAssumed } = summary
  const { serving, voters, needed, canLose } = quorum
  const unseen = unseenVoters === 0 ? '' : `, ${unseenVoters} not seen`
  const synced = `${serving} of ${voters} voters synced${unseen}`

  const isLost = !hasQuorum && (unseenVoters === 0 || serving + unseenVoters < needed)
  if (isLost) {
    const loss = mayHaveQuorum(summary) ? 'no quorum seen from here' : 'quorum is lost'
    return `${synced}; ${loss}: ${neededText(quorum)}; ${lead}`
  }

  const isMarginKnown = unseenVoters === 0 || canLose > 0
  if (!isMarginKnown) return `${synced}; ${lead}`
  const assumption = majorityAssumed ? '; equal votes assumed' : ''
  return `${synced}; can lose ${canLose}; ${lead}${assumption}`
}

/** The voters that cannot be reached from here could form a quorum. */
const mayHaveQuorum = ({ findings = [] }: EnsembleSummary): boolean =>
  findings.some(({ code, evidence }) => code === 'health.no-quorum' && evidence?.unreached !== undefined)

const singleServerText = ({ id, host, clientPort, state }: MemberHealth): string =>
  `${id === null ? hostText(host, clientPort) : `server ${id}`} is ${state}`

export function ensembleStatusText(status: EnsembleStatus, terminal: TableDisplay): string {
  const { style } = terminal
  return [
    `${style.color.bold(status.ensemble)}: ${ensembleSentence(status)}\n`,
    fittedTableText(status.members, statusColumns(style), terminal),
    status.findings.length === 0 ? '' : `\n${findingsText(status.findings, style)}`,
  ].join('')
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
