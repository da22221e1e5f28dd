/* The treemap in the HTML report of `snapshot du`. */

import { treemap as d3Treemap, hierarchy, treemapSquarify } from 'd3-hierarchy'
import type { Usage } from '../../znodes/disk-usage.ts'
import { countOf, sizeText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { percent, truncateStart } from './charts.ts'
import { html, type Markup } from './markup.ts'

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
const LINE_HEIGHT = 16
const MARGIN = 6
const MIN_NAME_LENGTH = 4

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
export const colorOf = (index: number): string => `area${Math.min(index, COLORS - 1)}`

/** Measures in bytes, or in znodes if the tree has no data. */
export const sizeIn = (rootUsage: Usage, usage: Usage): number =>
  rootUsage.dataBytes > 0 ? usage.dataBytes : usage.nodes

/** Whether the prefix is large enough to get its own area. */
export const isShown = (usage: Usage, rootUsage: Usage): boolean =>
  sizeIn(rootUsage, usage) > 0 && sizeIn(rootUsage, usage) >= sizeIn(rootUsage, rootUsage) * MIN_SHARE

/**
 * Shows space usage as a squarified treemap (Bruls, Huizing, van Wijk) of the deepest known prefixes, each nested in
 * its parent. Positions are fractions of the width and height, so a layout suits only one aspect ratio. The map is
 * therefore drawn twice, for wide and for narrow pages.
 */
export function treemap(usage: Usage): Markup | null {
  const { dataBytes, path, children } = usage
  if (children.length === 0) return null
  const text = (size: number) => (dataBytes > 0 ? sizeText(size) : countOf(size, 'znode'))
  const rootArea = areaOf(usage, colorOf(COLORS), usage)
  const label = `Relative sizes of the prefixes under ${path}; the table below has them as text`
  const maps = SHAPES.map((shape) => {
    const areas = layout(rootArea, shape)
    return html`<svg class="treemap ${shape.name}" role="img" aria-label="${label}" height="${shape.height}">
${areas.map(([area, box]) => areaMarkup(area, box, shape, text(area.size)))}</svg>
`
  })
  return html`${maps}`
}

function areaOf(usage: Usage, color: string, rootUsage: Usage): Area {
  const size = sizeIn(rootUsage, usage)
  const parts = usage.children
    .map((child, i) => ({ child, color: usage === rootUsage ? colorOf(i) : color }))
    .filter(({ child }) => isShown(child, rootUsage))
    .map((part) => areaOf(part.child, part.color, rootUsage))
  const rest = size - totalSize(parts)
  if (parts.length > 0 && rest > 0) parts.push({ path: `${usage.path}: other`, size: rest, color, parts: [] })
  return { path: usage.path, size, color, parts }
}

function layout(rootArea: Area, { width, height }: Pick<Box, 'width' | 'height'>): readonly (readonly [Area, Box])[] {
  const root = hierarchy(rootArea, ({ parts }) => parts)
    .sum(({ size, parts }) => (parts.length === 0 ? size : 0))
    .sort((a, b) => b.value! - a.value!)
  return d3Treemap<Area>()
    .tile(treemapSquarify.ratio(1))
    .size([width, height])(root)
    .leaves()
    .map(({ data, x0, y0, x1, y1 }) => [data, { x: x0, y: y0, width: x1 - x0, height: y1 - y0 }])
}

const totalSize = (areas: readonly Area[]): number => areas.reduce((total, { size }) => total + size, 0)

function areaMarkup({ path, color }: Area, box: Box, shape: Pick<Box, 'width' | 'height'>, size: string): Markup {
  const x = percent(box.x / shape.width)
  const y = percent(box.y / shape.height)
  const maxLength = Math.floor((box.width - 2 * MARGIN) / CHAR_WIDTH)
  const maxLines = Math.floor((box.height - MARGIN) / LINE_HEIGHT)
  const sizeLabel = size.length <= maxLength ? size : ''
  const lines = [fitName(path, maxLength), sizeLabel].slice(0, maxLines)
  const labels = lines.map(
    (line, i) => html`<text x="${x}" y="${y}" dx="${MARGIN}" dy="${(i + 1) * LINE_HEIGHT}">${line}</text>`,
  )
  return html`<g class="${color}"><title>${path}: ${size}</title><rect x="${x}" y="${y}" width="${percent(box.width / shape.width)}" height="${percent(box.height / shape.height)}"/>${labels}</g>
`
}

/** Returns the full path if it fits, or else its end, which distinguishes siblings. */
function fitName(path: string, maxLength: number): string {
  const name = printable(path)
  if (name.length <= maxLength) return name
  return maxLength < MIN_NAME_LENGTH ? '' : truncateStart(name.slice(name.lastIndexOf('/')), maxLength)
}
