/*
 * Space usage as text: prefixes with bars, then levels, the largest values and the parents with the most children.
 */
import type { DiskUsage, Usage } from '../../znodes/disk-usage.ts'
import { bar, countText, sizeText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText, headedColumns } from '../common/table.ts'

const BAR_WIDTH = 12
/** Deeper levels are combined into one row. */
const MAX_LEVELS = 12

export function diskUsageText(usage: DiskUsage, style: Style): string {
  return usageTables(usage, style).join('\n')
}

/** On a terminal, the sizes by prefix must not scroll away: the other lists are one line each, or else come first. */
export function screenUsageText(usage: DiskUsage, style: Style, wantsLists: boolean): string {
  const [prefixes, ...lists] = usageTables(usage, style)
  if (wantsLists || style.verbose) return [...lists, prefixes].join('\n')
  const largest = usage.largest
    .slice(0, 1)
    .map(({ path, dataBytes }) => ['largest value:', sizeText(dataBytes), printable(path)])
  const widest = usage.widest
    .slice(0, 1)
    .map(({ path, children }) => ['most children:', countText(children), printable(path)])
  const hint = style.color.dim('To see more, pass --depth, --top or --verbose.')
  return `${prefixes}\n${columnsText([...largest, ...widest], [1])}${hint}\n`
}

/** The first table has the prefixes. */
function usageTables(usage: DiskUsage, style: Style): string[] {
  const section = (head: readonly string[], rows: readonly (readonly string[])[], right: readonly number[]) =>
    rows.length === 0 ? '' : `${headedColumns(head, rows, style, right).join('\n')}\n`
  const sections = [
    section(['DATA', 'ZNODES', '', 'PREFIX'], prefixRows(usage, usage, style), [0, 1]),
    section(
      ['DEPTH', 'ZNODES', 'DATA'],
      levelRows(usage).map(({ depth, nodes, dataBytes }) => [depth, countText(nodes), sizeText(dataBytes)]),
      [0, 1, 2],
    ),
    section(
      ['LARGEST', 'ZNODE'],
      usage.largest.map(({ path, dataBytes }) => [sizeText(dataBytes), printable(path)]),
      [0],
    ),
    section(
      ['CHILDREN', 'LIST', 'WIDEST'],
      usage.widest.map(({ path, children, listBytes }) => [countText(children), sizeText(listBytes), printable(path)]),
      [0, 1],
    ),
  ]
  return sections.filter((text) => text !== '')
}

/** Bars show the share of bytes, or of znodes if the tree has no data. */
function prefixRows(usage: Usage, rootUsage: Usage, style: Style): string[][] {
  const { path, nodes, dataBytes, children, omitted } = usage
  const measure = rootUsage.dataBytes > 0 ? 'dataBytes' : 'nodes'
  const omissionNote = `${countText(omitted.children)} more below ${printable(path)}`
  return [
    [sizeText(dataBytes), countText(nodes), bar(usage[measure], rootUsage[measure], BAR_WIDTH, style), printable(path)],
    ...children.flatMap((child) => prefixRows(child, rootUsage, style)),
    ...(omitted.children === 0 ? [] : [[sizeText(omitted.dataBytes), countText(omitted.nodes), '', omissionNote]]),
  ]
}

export function levelRows({ levels }: DiskUsage): readonly { depth: string; nodes: number; dataBytes: number }[] {
  const rows = levels.slice(0, MAX_LEVELS).map((level) => ({ ...level, depth: String(level.depth) }))
  const deepLevels = levels.slice(MAX_LEVELS)
  if (deepLevels.length === 0) return rows
  const sum = (field: 'nodes' | 'dataBytes') => deepLevels.reduce((total, level) => total + level[field], 0)
  const depth = `${MAX_LEVELS}-${levels.length - 1}`
  return [...rows, { depth, nodes: sum('nodes'), dataBytes: sum('dataBytes') }]
}
