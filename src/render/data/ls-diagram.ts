/* The diagram of zxid ranges in the text of `data ls`. */

import { basename } from 'node:path'
import { epochOf } from '../../formats/zxid.ts'
import type { DataLsResult, ListedFile } from '../../operations/data/ls.ts'
import { ascending, hex64 } from '../../support/bigint.ts'
import { printable, type Style } from '../common/style.ts'
import { padded, widest } from '../common/width.ts'

const DIAGRAM_WIDTH = 40

const MARKS = {
  unicode: { body: '━', point: '●', gapMark: '╳' },
  ascii: { body: '=', point: 'o', gapMark: 'X' },
} as const

/** Draws each log and snapshot on a shared zxid axis. A gap takes one unit, whatever its length. */
export function diagramLines({ files, chain }: DataLsResult, { unicode, color }: Style): string[] {
  if (chain.length === 0) return []
  const { body, point, gapMark } = unicode ? MARKS.unicode : MARKS.ascii
  const drawnFiles = files.filter(
    ({ kind, firstZxid }) => (kind === 'log' || kind === 'snapshot') && firstZxid !== null,
  )
  const columnOf = createAxis(drawnFiles, chain)
  const nameWidth = widest(drawnFiles.map(({ file }) => printable(basename(file))))
  const lines = drawnFiles.map(({ file, kind, firstZxid, lastZxid, usable, loaded }) => {
    const startColumn = columnOf(firstZxid!)
    const bar =
      ' '.repeat(startColumn) + (kind === 'snapshot' ? point : body.repeat(columnOf(lastZxid!) - startColumn + 1))
    const paint = color[barColor(usable, loaded)]
    return `  ${padded(printable(basename(file)), nameWidth)}  ${paint(bar)}\n`
  })
  // `chain` lists the contiguous zxid ranges, so there is a gap before each range except the first.
  const gapLines = chain.slice(1).map(({ fromZxid }, i) => {
    const lastBeforeGap = chain[i]!.toZxid
    const marker = `${' '.repeat(columnOf(lastBeforeGap))}${color.red(gapMark)}`
    return `  ${'gap'.padEnd(nameWidth)}  ${marker} between ${hex64(lastBeforeGap)} and ${hex64(fromZxid)}\n`
  })
  return ['\n', ...lines, ...gapLines, '\n']
}

/** Red marks a file that is known to be unusable, and green one that a server loads. A null `usable` is no verdict. */
function barColor(usable: boolean | null, loaded: boolean): 'red' | 'green' | 'dim' {
  if (usable === false) return 'red'
  return loaded ? 'green' : 'dim'
}

/** Maps the first and last zxid of each file to a column. */
function createAxis(files: readonly ListedFile[], chain: DataLsResult['chain']): (zxid: bigint) => number {
  const boundaries = files.flatMap(({ firstZxid, lastZxid }) => [firstZxid!, lastZxid ?? firstZxid!])
  const zxids = [...new Set(boundaries)].sort(ascending)
  const followsGap = (zxid: bigint) => !chain.some(({ fromZxid, toZxid }) => zxid > fromZxid && zxid <= toZxid)
  const positions = new Map<bigint, number>()
  let position = 0
  for (const [i, zxid] of zxids.entries()) {
    const previousZxid = zxids[i - 1]
    // The length of an earlier epoch is unknown, so a change of epoch takes one unit, like a gap.
    const isOneUnit = previousZxid === undefined || epochOf(previousZxid) !== epochOf(zxid) || followsGap(zxid)
    position += isOneUnit ? 1 : Number(zxid - previousZxid)
    positions.set(zxid, position)
  }

  // `position` is now the end of the axis, by which all positions are scaled to the width of the diagram.
  return (zxid) => Math.min(DIAGRAM_WIDTH - 1, Math.floor((positions.get(zxid)! * DIAGRAM_WIDTH) / (position + 1)))
}
