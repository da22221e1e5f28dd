/* The HTML report of `snapshot du`: space usage by subtree. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import type { UsageOfTree } from '../../operations/snapshot/du.ts'
import { hex64 } from '../../support/bigint.ts'
import { type DiskUsage, materializeUsage, type Usage } from '../../znodes/disk-usage.ts'
import { clockText, countText, sizeText } from '../common/amounts.ts'
import { levelRows } from '../snapshot/du.ts'
import { barOf } from './charts.ts'
import { type Content, html } from './markup.ts'
import { code, type Figure, findingsSection, type Page, pageText, section, sideBySide, table } from './page.ts'
import { colorOf, isShown, sizeIn, treemap } from './treemap.ts'

export function snapshotDuPage(result: UsageOfTree, pageInfo: ReportOrigin): string {
  const { zxid, timeMs, findings } = result
  const usage = materializeUsage(result.usage)
  const time = timeMs === null ? '' : `${clockText(new Date(timeMs).toISOString())} UTC`
  const page: Page = {
    command: 'snapshot du',
    title: `Space usage below ${usage.path}`,
    verdict: {
      tone: 'plain',
      label: zxid === null ? 'A snapshot' : `The tree at zxid ${hex64(zxid)}`,
      sentence: time,
    },
    figures: figuresOf(usage),
    sections: [
      findingsSection(findings),
      section('By prefix', treemap(usage), prefixTable(usage)),
      sideBySide(section('Largest values', largestTable(usage)), section('Most children', widestTable(usage))),
      section('Levels', levelTable(usage)),
    ],
  }
  return pageText(page, pageInfo)
}

function figuresOf({ nodes, dataBytes, levels, largest }: DiskUsage): readonly Figure[] {
  const figures: Figure[] = [
    [sizeText(dataBytes), 'of values'],
    [countText(nodes), 'znodes'],
    [countText(levels.length - 1), 'levels below it'],
  ]
  if (largest.length > 0) figures.push([sizeText(largest[0]!.dataBytes), 'largest value'])
  return figures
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
