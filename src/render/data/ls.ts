/* The text output of `data ls`. */

import { basename } from 'node:path'
import type { FreeSpace } from '../../operations/data/free-space.ts'
import type { DataLsResult, ListedFile } from '../../operations/data/ls.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOrDash, hexOrDash, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { diagramLines } from './ls-diagram.ts'

/** Prints the files, a diagram of their zxid ranges, the files that a server would load, and the findings. */
export function dataLsText(result: DataLsResult, style: Style, freeSpace: FreeSpace = {}): string {
  const { snapshotDirectory, logDirectory, files, loads, findings } = result
  const locations =
    snapshotDirectory === logDirectory
      ? `${printable(snapshotDirectory)}\n`
      : `snapshots ${printable(snapshotDirectory)}\nlogs      ${printable(logDirectory)}\n`
  return [
    style.color.bold(locations),
    ...tableLines(files).map((line) => `${line}\n`),
    totalLine(result, freeSpace),
    ...diagramLines(result, style),
    `a server loads: ${loadsText(loads)}\n`,
    findingsText(findings, style),
  ].join('')
}

function totalLine({ files, snapshotDirectory, logDirectory }: DataLsResult, freeSpace: FreeSpace): string {
  const bytes = files.reduce((sum, { allocatedBytes }) => sum + (allocatedBytes ?? 0), 0)
  const freeText = (freeBytes: number | undefined, purpose = ''): string =>
    freeBytes === undefined ? '' : `, ${sizeText(freeBytes)} free${purpose}`
  const space =
    snapshotDirectory === logDirectory
      ? freeText(freeSpace.snapshots)
      : freeText(freeSpace.snapshots, ' for snapshots') + freeText(freeSpace.logs, ' for logs')
  return `total: ${sizeText(bytes)} on disk${space}\n`
}

const HEAD = ['', 'file', 'kind', 'first zxid', 'last zxid', 'records', 'used', 'on disk', 'end', 'usable']
const RIGHT_ALIGNED = ['records', 'used', 'on disk']

/** Lists the files, and marks those that a server loads with ">". A column that has "-" for every file is omitted. */
function tableLines(files: readonly ListedFile[]): string[] {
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
  const shownHeads = HEAD.filter((_, i) => rows.length === 0 || rows.some((row) => row[i] !== '-'))
  return columns(
    [HEAD, ...rows].map((row) => row.filter((_, i) => shownHeads.includes(HEAD[i]!))),
    RIGHT_ALIGNED.map((head) => shownHeads.indexOf(head)),
  )
}

function usableText({ usable }: ListedFile): string {
  if (usable === null) return '-'
  return usable ? 'yes' : 'no'
}

function loadsText({ snapshot, logs, lastZxid }: DataLsResult['loads']): string {
  if (lastZxid === null) return 'nothing'
  const files = snapshot === null ? logs : [snapshot, ...logs]
  const names = files.map((file) => printable(basename(file)))
  return `${names.join(' + ')}, up to ${hex64(lastZxid)}`
}
