/* The text of `health canary`: a summary, the findings, and the time that each step took on each member. */

import { CUT_OFF } from '../../ensemble/outage.ts'
import type { CanaryResult } from '../../operations/health/canary/run.ts'
import { hostText } from '../../support/host-port.ts'
import { countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, STATUS_COLORS, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { TLS_MISMATCH } from '../ensemble/sentence.ts'

type Member = CanaryResult['members'][number]

/** The one-line summary, such as `3 of 3 members passed, 1 of them too slowly`. */
export function canarySentence({ members, findings }: Pick<CanaryResult, 'members' | 'findings'>): string {
  if (members.some(({ unreachable }) => unreachable === 'cut-off')) return CUT_OFF
  if (members.every(({ state }) => state === 'down')) return 'no member responds'
  if (members.every(({ unreachable }) => unreachable === 'tls')) return TLS_MISMATCH

  const unreachableCount = findings.filter(({ code }) => code === 'canary.unreachable').length
  const unreachableNote = unreachableCount === 0 ? '' : `; ${unreachableCount} not reachable from here`
  const slowCount = new Set(findings.filter(({ code }) => code === 'canary.slow').map(({ member }) => member)).size
  const slowNote = slowCount === 0 ? '' : `, ${slowCount} of them too slowly`
  return `${members.filter(({ ok }) => ok).length} of ${members.length} members passed${slowNote}${unreachableNote}`
}

export function canaryText(result: CanaryResult, style: Style): string {
  const { color } = style
  const { status, verdict, members } = result
  // Only a run of several rounds (--performance) has a verdict, pass or fail, which replaces a known status.
  const label = verdict === null || status === 'unknown' ? status : verdict
  const paint = color[STATUS_COLORS[status]]
  // A null verdict therefore identifies a run of a single round.
  const table = verdict === null ? singleRoundRows(members) : multiRoundRows(members)
  return [
    `${color.bold(printable(result.ensemble))}: ${paint(label.toUpperCase())}: ${canarySentence(result)}\n`,
    findingsText(result.findings, style),
    `${table.join('\n')}\n`,
    `client: ${result.client}\n`,
  ].join('')
}

const memberCells = ({ id, host, clientPort }: Member) => [
  id === null ? '?' : String(id),
  printable(hostText(host, clientPort)),
]

function singleRoundRows(members: readonly Member[]): readonly string[] {
  const rows = members.map((member) => [
    ...memberCells(member),
    member.state,
    ...[member.createMs, member.readMs, member.watchMs, member.deleteMs].map(msText),
    member.reader ?? '-',
  ])
  return columns([['id', 'host', 'state', 'create', 'read', 'watch', 'delete', 'read on'], ...rows], [3, 4, 5, 6])
}

/** One row of percentiles for each member and step. A member without measurements gets a row of dashes. */
function multiRoundRows(members: readonly Member[]): readonly string[] {
  const rows = members.flatMap((member) => {
    if (member.performance === null) return [[...memberCells(member), '-', '0', '-', '-', '-', '-']]
    return Object.entries(member.performance).map(([step, { p50, p95, p99, max }], i) => [
      ...(i === 0 ? memberCells(member) : ['', '']),
      step,
      countText(member.rounds),
      ...[p50, p95, p99, max].map(msText),
    ])
  })
  return columns([['id', 'host', 'step', 'rounds', 'p50', 'p95', 'p99', 'max'], ...rows], [3, 4, 5, 6, 7])
}

/** `0.4 ms`, `12 ms`. */
function msText(ms: number | null): string {
  if (ms === null) return '-'
  return `${ms < 10 ? ms.toFixed(1) : countText(Math.round(ms))} ms`
}
