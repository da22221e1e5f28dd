import type { ApplicationSummary } from '../../operations/inspect/overview.ts'
import { groupBy } from '../../support/group.ts'
import { countText, sizeText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'
import { MAX_ROWS, type Rows, type View } from './common.ts'

export const OVERVIEW_VIEW: View<ApplicationSummary> = {
  noun: 'known applications',
  lines(applications, style) {
    const large = [...groupBy(applications, ({ type }) => type).values()].filter(({ length }) => length > MAX_ROWS)
    const summarized = new Set(large.map(([first]) => first!.type))
    const rows = [...applications.filter(({ type }) => !summarized.has(type)).map(row), ...large.flatMap(summaryRows)]
    return headedColumns(['PATH', 'KIND', 'ZNODES', 'DATA', 'APPLICATION'], rows, style, [2, 3])
  },
}

function row({ kind, path, type, nodes, dataBytes, summary, checked }: ApplicationSummary): readonly string[] {
  const caveat = checked ? '' : ' (partly not checked)'
  const state = summary === null ? 'not checked' : summary + caveat
  return [printable(path), kind, countText(nodes), sizeText(dataBytes), printable(`${type}: ${state}`)]
}

/** If there are many applications of one type, only those with problems are listed. */
function summaryRows(group: readonly ApplicationSummary[]): Rows {
  const unhealthy = group.filter(({ problems }) => problems > 0)
  const healthy = groupBy(group, ({ problems, checked }) => (problems === 0 ? checked : undefined))
  const total = (rest: readonly ApplicationSummary[], state: string): Rows => {
    if (rest.length === 0) return []
    const sum = (field: 'nodes' | 'dataBytes'): number => rest.reduce((all, application) => all + application[field], 0)
    const { kind, type } = rest[0]!
    const sizes = [countText(sum('nodes')), sizeText(sum('dataBytes'))]
    return [[`(${countText(rest.length)} paths)`, kind, ...sizes, `${type}: ${state} (see --json)`]]
  }
  return [
    ...unhealthy.slice(0, MAX_ROWS).map(row),
    ...total(unhealthy.slice(MAX_ROWS), 'with problems'),
    ...total(healthy.get(false) ?? [], 'not checked, or only in part'),
    ...total(healthy.get(true) ?? [], 'no problems found'),
  ]
}
