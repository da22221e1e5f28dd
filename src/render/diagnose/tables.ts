/* The detail sections of a diagnosis: routine records, servers, clients and the timeline. */
import type { DiagnoseResult } from '../../operations/diagnose/result.ts'
import { clockText, countText } from '../common/amounts.ts'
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
  return directories.map(({ directory, foundIn, release, outcome }) =>
    printable(
      `${directory}${foundIn === 'log' ? ' (named in the log, found on this machine)' : ''}: ZooKeeper ${release} ${outcome === 'serves' ? 'starts' : 'refuses to start'} on these files`,
    ),
  )
}

export function serverLines(result: DiagnoseResult, { color }: Style): readonly string[] {
  const { servers, health } = result
  const rows = servers.map(({ id, name, version, role, state, lastTime, dataDir, dataLogDir }) =>
    [
      id === null ? null : name.replace('server ', ''),
      version,
      role,
      state,
      lastTime && clockText(lastTime),
      dataDir,
      dataLogDir,
    ].map((cell) => printable(String(cell ?? '-'))),
  )
  const lines = [
    ...(rows.length === 0
      ? []
      : columns([['id', 'version', 'role', 'last state', 'log ends', 'dataDir', 'dataLogDir'], ...rows])),
    ...directoryLines(result),
    ...(health === null ? [] : [printable(`${health.ensemble}: the health check says ${health.status}`)]),
  ]
  return lines.length === 0 ? [] : [color.bold('Servers'), ...lines.map((line) => `  ${line}`)]
}

export function clientLines({ clients, servers, findings }: DiagnoseResult, { color }: Style): readonly string[] {
  if (clients.length === 0) return []
  const lines = clients.map(({ name, addresses }) =>
    printable(`${name}${addresses.length === 0 ? '' : ` dialed ${addresses.slice(0, 8).join(', ')}`}`),
  )
  const serverFiles = new Set(servers.flatMap(({ files }) => files))
  const hasServerFault = findings.some(({ file, severity }) => severity !== 'info' && serverFiles.has(file ?? ''))
  const note =
    serverFiles.size === 0
      ? ['These are logs of clients, not of servers. Pass the server logs as well to see their side.']
      : hasServerFault
        ? []
        : ['The server logs show no fault.']
  return [color.bold('Clients'), ...lines.map((line) => `  ${line}`), ...note]
}

export function timelineLines(result: DiagnoseResult, { color }: Style, maxRows: number): readonly string[] {
  const all = timelineRows(result)
  if (all.length === 0) return []
  // Start just before the cause, because those rows are the most relevant.
  const causeAt = all.findIndex(({ time }) => time !== null && time >= (result.findings[0]?.time ?? 'z'))
  const from = maxRows >= all.length ? 0 : Math.max(0, (causeAt === -1 ? all.length : causeAt) - 1)
  const isShown = (i: number): boolean => i >= from && i < from + maxRows
  const rows = all.flatMap(({ time, event, text }, i) => {
    if (!isShown(i)) return i === 0 || isShown(i - 1) ? [['...', '', '', '']] : []
    const clock = time === null ? '-' : time.slice(0, 23).replace('T', ' ')
    if (event === undefined) return [[clock, '', color.yellow(text), '']]
    const unnamed = event.serverName.startsWith('the client') ? 'client' : '-'
    const name = event.server === null ? unnamed : printable(event.serverName)
    return [[clock, name, text, color.dim(printable(`${event.file}:${event.line}`))]]
  })
  return [color.bold('Timeline (UTC)'), ...columns(rows).map((line) => `  ${line}`)]
}
