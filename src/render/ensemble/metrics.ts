import type { EnsembleMetrics, MemberMetrics } from '../../operations/ensemble/metrics.ts'
import { printable, printableLine, type Style } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'

const nameOf = ({ id, host, clientPort }: MemberMetrics): string =>
  id === null ? printable(`${host}:${clientPort}`) : `server.${id}`

/** One row for each metric, in the servers' order, and one column for each member. */
export function metricsText({ members }: EnsembleMetrics, style: Style): string {
  const names = new Set(members.flatMap(({ metrics = {} }) => Object.keys(metrics)))
  if (names.size === 0) return 'No metrics were found.\n'
  const rows = [...names].map((name) => [printable(name), ...members.map(({ metrics }) => cellText(metrics?.[name]))])
  const valueColumns = members.map((_, i) => i + 1)
  return `${headedColumns(['METRIC', ...members.map(nameOf)], rows, style, valueColumns).join('\n')}\n`
}

/** The commit and the build date of a version would widen the whole column. */
function cellText(value: number | string = '-'): string {
  return printable(String(value).replace(/^(\d+\.\d+\.\d+)\S*, built on .*/, '$1'))
}

/** One response keeps its line ends, as with nc. Only a terminal gets a final one that the server has not sent. */
export function ownResponsesText(result: EnsembleMetrics, style: Style, isTerminal: boolean): string {
  if (result.members.length !== 1 || isTerminal) return responsesText(result, style)
  return (result.members[0]!.response ?? '').split(/\r?\n/).map(printableLine).join('\n')
}

/** With several members, each line names its own, so that grep keeps it. One response reads like that of nc. */
export function responsesText({ members }: EnsembleMetrics, { color }: Style): string {
  const lines = members.flatMap((member) => {
    if (!member.response) return []
    const prefix = members.length === 1 ? '' : `${color.dim(nameOf(member))} `
    return member.response
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => `${prefix}${printableLine(line)}\n`)
  })
  return lines.join('')
}
