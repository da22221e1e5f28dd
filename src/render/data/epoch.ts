import type { EpochResult } from '../../operations/data/epoch/inspect.ts'
import { hex64 } from '../../support/bigint.ts'
import { orDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import type { Style } from '../common/style.ts'
import { tableText } from '../common/table.ts'

/** Prints one row per member, then the findings. */
export function epochText({ directories, findings }: EpochResult, style: Style): string {
  const rows = directories.map((row) => [
    row.directory,
    orDash(row.currentEpoch),
    orDash(row.acceptedEpoch),
    hex64(row.lastZxid),
    orDash(row.lastZxidEpoch),
    row.leftovers.length === 0 ? '-' : row.leftovers.join(' '),
    row.verdict,
  ])
  const head = ['directory', 'current', 'accepted', 'last zxid', 'zxid epoch', 'leftovers', 'verdict']
  const paints = { consistent: style.color.green, suspicious: style.color.yellow, refuses: style.color.red }
  const table = tableText(head, rows, style, (text, column) =>
    column === head.length - 1 ? paints[text as keyof typeof paints](text) : text,
  )
  return table + findingsText(findings, style)
}
