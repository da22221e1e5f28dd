import type { ApplicationSummary } from '../../operations/inspect/overview.ts'
import { countText, sizeText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'
import { MAX_ROWS, type Rows, type View } from './common.ts'

export const OVERVIEW_VIEW: View<ApplicationSummary> = {
  noun: 'known applications',
  lines(applications, style) {
    const largeGroups = [...Map.groupBy(applications, ({ type }) => type).values()].filter(
      ({ length }) => length > MAX_ROWS,
    )
    const summarizedTypes = new Set(largeGroups.map(([first]) => first!.type))
    const rows = [
      ...applications.filter(({ type }) => !summarizedTypes.has(type)).map(row),
      ...largeGroups.flatMap(summaryRows),
    ]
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
  const withProblems = group.filter(({ problems }) => problems > 0)
  const withoutProblems = group.filter(({ problems }) => problems === 0)
  const partlyChecked = withoutProblems.filter(({ checked }) => !checked)
  const fullyChecked = withoutProblems.filter(({ checked }) => checked)
  const totalRow = (applications: readonly ApplicationSummary[], state: string): Rows => {
    if (applications.length === 0) return []
    const sum = (field: 'nodes' | 'dataBytes'): number =>
      applications.reduce((total, application) => total + application[field], 0)
    const { kind, type } = applications[0]!
    const sizes = [countText(sum('nodes')), sizeText(sum('dataBytes'))]
    return [[`(${countText(applications.length)} paths)`, kind, ...sizes, `${type}: ${state} (see --json)`]]
  }
  return [
    ...withProblems.slice(0, MAX_ROWS).map(row),
    ...totalRow(withProblems.slice(MAX_ROWS), 'with problems'),
    ...totalRow(partlyChecked, 'not checked, or only in part'),
    ...totalRow(fullyChecked, 'no problems found'),
  ]
}
