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
export function dataLsText(result: DataLsResult, style: Style, free: FreeSpace = {}): string {
  const { snapshotDirectory, logDirectory, files, loads, findings } = result
  const locations =
    snapshotDirectory === logDirectory
      ? `${printable(snapshotDirectory)}\n`
      : `snapshots ${printable(snapshotDirectory)}\nlogs      ${printable(logDirectory)}\n`
  return [
    style.color.bold(locations),
    ...tableLines(files).map((line) => `${line}\n`),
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

function loadsText({ snapshot, logs, lastZxid }: DataLsResult['loads']): string {
  if (lastZxid === null) return 'nothing'
  const files = snapshot === null ? logs : [snapshot, ...logs]
  const names = files.map((file) => printable(basename(file)))
  return `${names.join(' + ')}, up to ${hex64(lastZxid)}`
}
