/* The HTML report of `snapshot du`: space usage by subtree. */

import { treemap as d3Treemap, hierarchy, treemapSquarify } from 'd3-hierarchy'
import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import type { UsageOfTree } from '../../operations/snapshot/du.ts'
import { hex64 } from '../../support/bigint.ts'
import type { DiskUsage, Usage } from '../../znodes/disk-usage.ts'
import { clockText, countOf, countText, sizeText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { levelRows } from '../snapshot/du.ts'
import { barOf, percent, truncateStart } from './charts.ts'
import { type Content, html, type Markup } from './markup.ts'
import { code, findingsSection, type Page, pageText, section, sideBySide, table } from './page.ts'

/** The size in pixels of each layout on the smallest page that uses it. */
const SHAPES = [
  { name: 'wide', width: 660, height: 420 },
  { name: 'narrow', width: 320, height: 520 },
] as const

/** The number of colours for top-level prefixes, including one for all remaining prefixes. */
const COLORS = 8
/** A prefix with a smaller share of the total is merged into the remainder of its parent. */
const MIN_SHARE = 0.002
const CHAR_WIDTH = 7.4
const LINE = 16
const MARGIN = 6

interface Area {
  readonly path: string
  readonly size: number
  readonly color: string
  readonly parts: readonly Area[]
}

interface Box {
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

/** Returns the colour class of the top-level prefix at this index. */
const colorOf = (index: number): string => `area${Math.min(index, COLORS - 1)}`

/** Measures in bytes, or in znodes if the tree has no data. */
const sizeIn = (overall: Usage, usage: Usage): number => (overall.dataBytes > 0 ? usage.dataBytes : usage.nodes)

/** Whether the prefix is large enough to get its own area. */
const isShown = (usage: Usage, overall: Usage): boolean =>
  sizeIn(overall, usage) > 0 && sizeIn(overall, usage) >= sizeIn(overall, overall) * MIN_SHARE

/**
 * Shows space usage as a squarified treemap (Bruls, Huizing, van Wijk) of the deepest known prefixes, each nested in
 * its parent. Positions are fractions of the width and height, so a layout suits only one aspect ratio. The map is
 * therefore drawn twice, for wide and for narrow pages.
 */
function treemap(usage: Usage): Markup | null {
  const { dataBytes, path, children } = usage
  if (children.length === 0) return null
  const text = (size: number) => (dataBytes > 0 ? sizeText(size) : countOf(size, 'znode'))
  const overall = areaOf(usage, colorOf(COLORS), usage)
  const label = `Relative sizes of the prefixes under ${path}; the table below has them as text`
  return html`${SHAPES.map((shape) => {
    const areas = layout(overall, shape)
    return html`<svg class="treemap ${shape.name}" role="img" aria-label="${label}" height="${shape.height}">
${areas.map(([area, box]) => areaMarkup(area, box, shape, text(area.size)))}</svg>
`
  })}`
}

function areaOf(usage: Usage, color: string, overall: Usage): Area {
  const size = sizeIn(overall, usage)
  const parts = usage.children
    .map((child, i) => ({ child, color: usage === overall ? colorOf(i) : color }))
    .filter(({ child }) => isShown(child, overall))
    .map((part) => areaOf(part.child, part.color, overall))
  const rest = size - sum(parts)
  if (parts.length > 0 && rest > 0) parts.push({ path: `${usage.path}: other`, size: rest, color, parts: [] })
  return { path: usage.path, size, color, parts }
}

function layout(overall: Area, { width, height }: Pick<Box, 'width' | 'height'>): readonly (readonly [Area, Box])[] {
  const root = hierarchy(overall, ({ parts }) => parts)
    .sum(({ size, parts }) => (parts.length === 0 ? size : 0))
    .sort((a, b) => b.value! - a.value!)
  return d3Treemap<Area>()
    .tile(treemapSquarify.ratio(1))
    .size([width, height])(root)
    .leaves()
    .map(({ data, x0, y0, x1, y1 }) => [data, { x: x0, y: y0, width: x1 - x0, height: y1 - y0 }])
}

const sum = (areas: readonly Area[]): number => areas.reduce((total, { size }) => total + size, 0)

function areaMarkup({ path, color }: Area, box: Box, shape: Pick<Box, 'width' | 'height'>, size: string): Markup {
  const x = percent(box.x / shape.width)
  const y = percent(box.y / shape.height)
  const maxLength = Math.floor((box.width - 2 * MARGIN) / CHAR_WIDTH)
  const lines = [fitName(path, maxLength), size.length <= maxLength ? size : ''].slice(
    0,
    Math.floor((box.height - MARGIN) / LINE),
  )
  const labels = lines.map(
    (line, i) => html`<text x="${x}" y="${y}" dx="${MARGIN}" dy="${(i + 1) * LINE}">${line}</text>`,
  )
  return html`<g class="${color}"><title>${path}: ${size}</title><rect x="${x}" y="${y}" width="${percent(box.width / shape.width)}" height="${percent(box.height / shape.height)}"/>${labels}</g>
`
}

/** Returns the full path if it fits, or else its end, which distinguishes siblings. */
function fitName(path: string, maxLength: number): string {
  const shown = printable(path)
  if (shown.length <= maxLength) return shown
  return maxLength < 4 ? '' : truncateStart(shown.slice(shown.lastIndexOf('/')), maxLength)
}

export function snapshotDuPage({ usage, zxid, timeMs, findings }: UsageOfTree, pageInfo: ReportOrigin): string {
  const { path, nodes, dataBytes, levels, largest } = usage
  const time = timeMs === null ? '' : `${clockText(new Date(timeMs).toISOString())} UTC`
  const page: Page = {
    command: 'snapshot du',
    title: `Space usage below ${path}`,
    verdict: {
      tone: 'plain',
      label: zxid === null ? 'A snapshot' : `The tree at zxid ${hex64(zxid)}`,
      sentence: time,
    },
    figures: [
      [sizeText(dataBytes), 'of values'],
      [countText(nodes), 'znodes'],
      [countText(levels.length - 1), 'levels below it'],
      ...(largest.length === 0 ? [] : [[sizeText(largest[0]!.dataBytes), 'largest value'] as const]),
    ],
    sections: [
      findingsSection(findings),
      section('By prefix', treemap(usage), prefixTable(usage)),
      sideBySide(section('Largest values', largestTable(usage)), section('Most children', widestTable(usage))),
      section('Levels', levelTable(usage)),
    ],
  }
  return pageText(page, pageInfo)
}

function largestTable({ largest }: DiskUsage): Content {
  const rows = largest.map(({ path, dataBytes }) => [
    [code(path), barOf(dataBytes, largest[0]!.dataBytes)],
    sizeText(dataBytes),
  ])
  return table({ caption: 'Values of single znodes', head: ['znode', 'data'], rows, right: [1] })
}

function widestTable({ widest }: DiskUsage): Content {
  const rows = widest.map(({ path, children, listBytes }) => [
    [code(path), barOf(children, widest[0]!.children)],
    countText(children),
    sizeText(listBytes),
  ])
  const caption = 'A list of the children must fit in a packet (jute.maxbuffer) of clients'
  return table({ caption, head: ['znode', 'children', 'list'], rows, right: [1, 2] })
}

function prefixTable(rootUsage: Usage): Content {
  const { path, children } = rootUsage
  const rows = children.flatMap((child, i) => prefixRows(child, rootUsage, colorOf(i)))
  const right = [1, 2, 3]
  const caption = `Below ${path}; subtrees that are too small to see are omitted`
  return table({ caption, head: ['prefix', 'data', 'share', 'znodes'], rows, right })
}

function prefixRows(usage: Usage, rootUsage: Usage, color: string): readonly (readonly Content[])[] {
  if (!isShown(usage, rootUsage)) return []
  const { path, dataBytes, nodes, children } = usage
  const share = sizeIn(rootUsage, usage) / sizeIn(rootUsage, rootUsage)
  const row = [
    html`<span class="swatch ${color}">${code(path)}</span>`,
    sizeText(dataBytes),
    `${(share * 100).toFixed(1)} %`,
    countText(nodes),
  ]
  return [row, ...children.flatMap((child) => prefixRows(child, rootUsage, color))]
}

function levelTable(usage: DiskUsage): Content {
  const rows = levelRows(usage).map(({ depth, nodes, dataBytes }) => [depth, countText(nodes), sizeText(dataBytes)])
  return table({ caption: 'Levels below it', head: ['depth', 'znodes', 'data'], rows, right: [1, 2] })
}
