/* The detail sections of a diagnosis: routine records, data directories, servers, clients and the timeline. */

import type { DiagnoseResult } from '../../operations/diagnose/result.ts'
import { idAndPlaceOf, isClientName } from '../../serverlog/member-names.ts'
import { clockText, countText, preciseClockText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { type TimelineRow, timelineRows } from './timeline.ts'

export function routineLines({ routine }: DiagnoseResult, { color }: Style): readonly string[] {
  const rows = routine.map(({ count, message, file, line }) => [
    `${countText(count)}x`,
    `${printable(message)} ${color.dim(printable(`(${file}:${line})`))}`,
  ])
  return rows.length === 0 ? [] : [color.bold('Set aside as routine'), ...columns(rows).map((line) => `  ${line}`)]
}

export function directoryLines({ directories }: DiagnoseResult): readonly string[] {
  return directories.map(({ directory, foundIn, release, outcome }) => {
    const origin = foundIn === 'log' ? ' (named in the log, found on this machine)' : ''
    const verdict = outcome === 'serves' ? 'starts' : 'refuses to start'
    return printable(`${directory}${origin}: ZooKeeper ${release} ${verdict} on these files`)
  })
}

/** A table of the servers, followed by the verdicts on their data directories and of the health check. */
export function serverLines(result: DiagnoseResult, { color }: Style): readonly string[] {
  const { servers, health } = result
  const rows = servers.map(({ id, name, version, role, state, lastTime, dataDir, dataLogDir }) =>
    [
      id === null ? null : idAndPlaceOf(name),
      version,
      role,
      state,
      lastTime === null ? null : clockText(lastTime),
      dataDir,
      dataLogDir,
    ].map((cell) => printable(String(cell ?? '-'))),
  )
  const head = ['id', 'version', 'role', 'last state', 'log ends', 'dataDir', 'dataLogDir']
  const lines = rows.length === 0 ? [] : columns([head, ...rows])
  lines.push(...directoryLines(result))
  if (health !== null) lines.push(printable(`${health.ensemble}: the health check says ${health.status}`))
  return lines.length === 0 ? [] : [color.bold('Servers'), ...lines.map((line) => `  ${line}`)]
}

const MAX_ADDRESSES = 8

/** Lists the addresses that each client dialed, with a note if the server logs are missing or show no fault. */
export function clientLines({ clients, servers, findings }: DiagnoseResult, { color }: Style): readonly string[] {
  if (clients.length === 0) return []
  const lines = clients.map(({ name, addresses }) =>
    printable(`${name}${addresses.length === 0 ? '' : ` dialed ${addresses.slice(0, MAX_ADDRESSES).join(', ')}`}`),
  )
  const serverFiles = new Set(servers.flatMap(({ files }) => files))
  const hasServerFault = findings.some(({ file, severity }) => severity !== 'info' && serverFiles.has(file ?? ''))

  const block = [color.bold('Clients'), ...lines.map((line) => `  ${line}`)]
  if (serverFiles.size === 0) {
    block.push('These are logs of clients, not of servers. Pass the server logs as well to see their side.')
  } else if (!hasServerFault) {
    block.push('The server logs show no fault.')
  }
  return block
}

const OMISSION_ROW = ['...', '', '', '']

/** Shows at most `maxRows` rows of the timeline, and marks where earlier or later rows are omitted. */
export function timelineLines(result: DiagnoseResult, style: Style, maxRows: number): readonly string[] {
  const rows = timelineRows(result)
  if (rows.length === 0) return []
  const from = maxRows >= rows.length ? 0 : rowBeforeCause(result, rows)
  const end = from + maxRows

  const cells = rows.slice(from, end).map((row) => timelineCells(row, style))
  if (from > 0) cells.unshift(OMISSION_ROW)
  if (end < rows.length) cells.push(OMISSION_ROW)
  return [style.color.bold('Timeline (UTC)'), ...columns(cells).map((line) => `  ${line}`)]
}

/** The index at which a shortened timeline starts: just before the cause, or else at the last row. */
function rowBeforeCause({ findings }: DiagnoseResult, rows: readonly TimelineRow[]): number {
  const causeTime = findings[0]?.time
  const causeIndex = rows.findIndex(({ time }) => time !== null && causeTime !== undefined && time >= causeTime)
  return causeIndex === -1 ? rows.length - 1 : Math.max(0, causeIndex - 1)
}

function timelineCells({ time, event, text }: TimelineRow, { color }: Style): readonly string[] {
  const clock = time === null ? '-' : preciseClockText(time)
  // A row without an event is a period without a leader.
  if (event === undefined) return [clock, '', color.yellow(text), '']
  const placeholder = isClientName(event.serverName) ? 'client' : '-'
  const name = event.server === null ? placeholder : printable(event.serverName)
  return [clock, name, text, color.dim(printable(`${event.file}:${event.line}`))]
}
