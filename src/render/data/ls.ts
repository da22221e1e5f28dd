import { basename } from 'node:path'
import { epochOf } from '../../formats/zxid.ts'
import type { FreeSpace } from '../../operations/data/free-space.ts'
import type { DataLsResult, ListedFile } from '../../operations/data/ls.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOrDash, hexOrDash, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { padded, widest } from '../common/width.ts'

const DIAGRAM_WIDTH = 40

/** Prints the files, a diagram of their zxid ranges, the files that a server would load, and the findings. */
export function dataLsText(result: DataLsResult, style: Style, free: FreeSpace = {}): string {
  const { snapshotDirectory, logDirectory, files, loads, findings } = result
  const locations =
    snapshotDirectory === logDirectory
      ? `${printable(snapshotDirectory)}\n`
      : `snapshots ${printable(snapshotDirectory)}\nlogs      ${printable(logDirectory)}\n`
  return [
    style.color.bold(locations),
    ...table(files).map((line) => `${line}\n`),
    totalLine(result, free),
    ...diagramLines(result, style),
    `a server loads: ${loadsText(loads)}\n`,
    findingsText(findings, style),
  ].join('')
}

function totalLine({ files, snapshotDirectory, logDirectory }: DataLsResult, free: FreeSpace): string {
  const bytes = files.reduce((sum, { allocatedBytes }) => sum + (allocatedBytes ?? 0), 0)
  const freeText = (freeBytes: number | undefined, purpose = ''): string =>
    freeBytes === undefined ? '' : `, ${sizeText(freeBytes)} free${purpose}`
  const space =
    snapshotDirectory === logDirectory
      ? freeText(free.snapshots)
      : freeText(free.snapshots, ' for snapshots') + freeText(free.logs, ' for logs')
  return `total: ${sizeText(bytes)} on disk${space}\n`
}

const HEAD = ['', 'file', 'kind', 'first zxid', 'last zxid', 'records', 'used', 'on disk', 'end', 'usable']
const RIGHT = ['records', 'used', 'on disk']

/** Omits the columns that are empty for every file. */
function table(files: readonly ListedFile[]): string[] {
  const rows = files.map((file) => [
    file.loaded ? '>' : ' ',
    printable(basename(file.file)),
    file.misplaced ? `${file.kind}, misplaced` : file.kind,
    hexOrDash(file.firstZxid),
    hexOrDash(file.lastZxid),
    countOrDash(file.records),
    sizeText(file.usedBytes ?? file.bytes ?? 0),
    sizeText(file.allocatedBytes ?? 0),
    file.end ?? '-',
    usableText(file),
  ])
  const shownColumns = HEAD.filter((_, i) => rows.length === 0 || rows.some((row) => row[i] !== '-'))
  return columns(
    [HEAD, ...rows].map((row) => row.filter((_, i) => shownColumns.includes(HEAD[i]!))),
    RIGHT.map((head) => shownColumns.indexOf(head)),
  )
}

function usableText({ usable }: ListedFile): string {
  if (usable === null) return '-'
  return usable ? 'yes' : 'no'
}

const MARKS = {
  unicode: { body: '━', point: '●', gapMark: '╳' },
  ascii: { body: '=', point: 'o', gapMark: 'X' },
} as const

function barColor(usable: boolean | null, loaded: boolean): 'red' | 'green' | 'dim' {
  if (usable === false) return 'red'
  return loaded ? 'green' : 'dim'
}

/** Draws each log and snapshot on a shared zxid axis. A gap takes one unit, whatever its length. */
function diagramLines({ files, chain }: DataLsResult, { unicode, color }: Style): string[] {
  if (chain.length === 0) return []
  const { body, point, gapMark } = unicode ? MARKS.unicode : MARKS.ascii
  const drawn = files.filter(({ kind, firstZxid }) => (kind === 'log' || kind === 'snapshot') && firstZxid !== null)
  const at = axis(drawn, chain)
  const width = widest(drawn.map(({ file }) => printable(basename(file))))
  const lines = drawn.map(({ file, kind, firstZxid, lastZxid, usable, loaded }) => {
    const from = at(firstZxid!)
    const bar = ' '.repeat(from) + (kind === 'snapshot' ? point : body.repeat(at(lastZxid!) - from + 1))
    const paint = color[barColor(usable, loaded)]
    return `  ${padded(printable(basename(file)), width)}  ${paint(bar)}\n`
  })
  const gapLines = chain.slice(1).map(({ fromZxid }, i) => {
    const before = `${' '.repeat(at(chain[i]!.toZxid))}${color.red(gapMark)}`
    return `  ${'gap'.padEnd(width)}  ${before} between ${hex64(chain[i]!.toZxid)} and ${hex64(fromZxid)}\n`
  })
  return ['\n', ...lines, ...gapLines, '\n']
}

/** Maps the first and last zxid of each file to a column. */
function axis(files: readonly ListedFile[], chain: DataLsResult['chain']): (zxid: bigint) => number {
  const zxids = [...new Set(files.flatMap(({ firstZxid, lastZxid }) => [firstZxid!, lastZxid ?? firstZxid!]))].sort(
    (a, b) => (a < b ? -1 : 1),
  )
  const inGap = (zxid: bigint) => !chain.some(({ fromZxid, toZxid }) => zxid > fromZxid && zxid <= toZxid)
  const locations = new Map<bigint, number>()
  let position = 0
  for (const [i, zxid] of zxids.entries()) {
    const before = zxids[i - 1]
    // The length of an earlier epoch is unknown.
    const oneStep = before === undefined || epochOf(before) !== epochOf(zxid) || inGap(zxid)
    position += oneStep ? 1 : Number(zxid - before)
    locations.set(zxid, position)
  }
  return (zxid) => Math.min(DIAGRAM_WIDTH - 1, Math.floor((locations.get(zxid)! * DIAGRAM_WIDTH) / (position + 1)))
}

function loadsText({ snapshot, logs, lastZxid }: DataLsResult['loads']): string {
  if (lastZxid === null) return 'nothing'
  const names = [...(snapshot === null ? [] : [snapshot]), ...logs].map((file) => printable(basename(file)))
  return `${names.join(' + ')}, up to ${hex64(lastZxid)}`
}
