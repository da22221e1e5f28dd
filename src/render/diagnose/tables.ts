/* The detail sections of a diagnosis: routine records, servers, clients and the timeline. */

import type { DiagnoseResult } from '../../operations/diagnose/result.ts'
import { idAndPlaceOf, isClientName } from '../../serverlog/member-names.ts'
import { clockText, countText, preciseClockText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { timelineRows } from './timeline.ts'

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

export function serverLines(result: DiagnoseResult, { color }: Style): readonly string[] {
  const { servers, health } = result
  const rows = servers.map(({ id, name, version, role, state, lastTime, dataDir, dataLogDir }) =>
    [
      id === null ? null : idAndPlaceOf(name),
      version,
      role,
      state,
      lastTime && clockText(lastTime),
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

export function timelineLines(result: DiagnoseResult, { color }: Style, maxRows: number): readonly string[] {
  const all = timelineRows(result)
  if (all.length === 0) return []
  // Start just before the cause, because those rows are the most relevant.
  const causeTime = result.findings[0]?.time
  const causeAt = all.findIndex(({ time }) => time !== null && causeTime !== undefined && time >= causeTime)
  const focus = causeAt === -1 ? all.length : causeAt
  const from = maxRows >= all.length ? 0 : Math.max(0, focus - 1)
  const isShown = (i: number): boolean => i >= from && i < from + maxRows
  const rows = all.flatMap(({ time, event, text }, i) => {
    if (!isShown(i)) return i === 0 || isShown(i - 1) ? [['...', '', '', '']] : []
    const clock = time === null ? '-' : preciseClockText(time)
    if (event === undefined) return [[clock, '', color.yellow(text), '']]
    const unnamed = isClientName(event.serverName) ? 'client' : '-'
    const name = event.server === null ? unnamed : printable(event.serverName)
    return [[clock, name, text, color.dim(printable(`${event.file}:${event.line}`))]]
  })
  return [color.bold('Timeline (UTC)'), ...columns(rows).map((line) => `  ${line}`)]
}
