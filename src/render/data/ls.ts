import { basename } from 'node:path'
import type { FreeSpace } from '../../operations/data/free-space.ts'
import type { DataLsResult, ListedFile } from '../../operations/data/ls.ts'
import { allocatedBytesOf } from '../../operations/data/usage-summary.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOrDash, hexOrDash, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { diagramLines } from './ls-diagram.ts'

/** Prints the files, a diagram of their zxid ranges, the files that a server would load, and the findings. */
export function dataLsText(result: DataLsResult, style: Style, freeSpace: FreeSpace = {}, width?: number): string {
  const { snapshotDirectory, logDirectory, files, loads, findings } = result
  const locations =
    snapshotDirectory === logDirectory
      ? `${printable(snapshotDirectory)}\n`
      : `snapshots ${printable(snapshotDirectory)}\nlogs      ${printable(logDirectory)}\n`
  return [
    style.color.bold(locations),
    ...fittedLines(files, width).map((line) => `${line}\n`),
    totalLine(result, freeSpace),
    ...diagramLines(result, style),
    `a server loads: ${loadsText(loads)}\n`,
    findingsText(findings, style),
  ].join('')
}

function totalLine({ files, snapshotDirectory, logDirectory }: DataLsResult, freeSpace: FreeSpace): string {
  const bytes = allocatedBytesOf(files)
  const freeText = (freeBytes: number | undefined, purpose = ''): string =>
    freeBytes === undefined ? '' : `, ${sizeText(freeBytes)} free${purpose}`
  const space =
    snapshotDirectory === logDirectory
      ? freeText(freeSpace.snapshots)
      : freeText(freeSpace.snapshots, ' for snapshots') + freeText(freeSpace.logs, ' for logs')
  return `total: ${sizeText(bytes)} on disk${space}\n`
}

interface FileColumn {
  readonly head: string
  readonly alignsRight?: boolean
  readonly text: (file: ListedFile) => string
}

const FILE_COLUMNS: readonly FileColumn[] = [
  { head: '', text: ({ loaded }) => (loaded ? '>' : ' ') },
  { head: 'file', text: ({ file }) => printable(basename(file)) },
  { head: 'kind', text: ({ kind, misplaced }) => (misplaced ? `${kind}, misplaced` : kind) },
  { head: 'first zxid', text: ({ firstZxid }) => hexOrDash(firstZxid) },
  { head: 'last zxid', text: ({ lastZxid }) => hexOrDash(lastZxid) },
  { head: 'records', alignsRight: true, text: ({ records }) => countOrDash(records) },
  { head: 'used', alignsRight: true, text: ({ usedBytes, bytes }) => sizeText(usedBytes ?? bytes ?? 0) },
  { head: 'on disk', alignsRight: true, text: ({ allocatedBytes }) => sizeText(allocatedBytes ?? 0) },
  { head: 'end', text: ({ end }) => end ?? '-' },
  { head: 'usable', text: usableText },
]

/** The name of a file shows its kind, so a narrow terminal loses that column, unless a file is misplaced. */
function fittedLines(files: readonly ListedFile[], width = Number.POSITIVE_INFINITY): string[] {
  const lines = tableLines(files, FILE_COLUMNS)
  if (lines.every((line) => line.length <= width) || files.some(({ misplaced }) => misplaced)) return lines
  return tableLines(
    files,
    FILE_COLUMNS.filter(({ head }) => head !== 'kind'),
  )
}

/** Lists the files, and marks those that a server loads with ">". A column that has "-" for every file is omitted. */
function tableLines(files: readonly ListedFile[], allColumns: readonly FileColumn[]): string[] {
  const hasValues = ({ text }: FileColumn): boolean => files.some((file) => text(file) !== '-')
  const shownColumns = files.length === 0 ? allColumns : allColumns.filter(hasValues)
  const heads = shownColumns.map(({ head }) => head)
  const rows = files.map((file) => shownColumns.map(({ text }) => text(file)))
  const rightAligned = shownColumns.flatMap(({ alignsRight }, index) => (alignsRight ? [index] : []))
  return columns([heads, ...rows], rightAligned)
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
