import type { PreparedZnodes, ZnodeChangeDetails } from '../../operations/znode/change/prepare.ts'
import type { ChangeList } from '../../operations/znode/change/recorded.ts'
import type { ValueDiff } from '../../operations/znode/change/value-diff.ts'
import type { ExportResult } from '../../operations/znode/export.ts'
import { hex64 } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import { countOf, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'

export type { PreparedZnodes, ZnodeChangeDetails }

const MAX_LISTED = 20
const SIGNS = { create: ['+', 'green'], delete: ['-', 'red'], set: ['~', 'yellow'], setacl: ['~', 'yellow'] } as const

const omissionLine = (count: number, noun: string): string =>
  count > 0 ? `  and ${countOf(count, `more ${noun}`)}\n` : ''

/** Formats the preview above the plan: the first writes of each kind, or the diff of a single value. */
export function previewText({ changes, counts, diff }: ZnodeChangeDetails, style: Style, kind?: string): string {
  if (changes.length === 0) return ''
  if (diff !== undefined) return `value: ${diffSizesText(diff)}\n${diffLinesText(diff, style)}`
  // The plan itself names a single znode, and counts its missing parents.
  if (changes.length === 1 || kind === 'znode create') return ''
  const parts = (['create', 'set', 'setacl', 'delete'] as const).map((op) => {
    const [sign, color] = SIGNS[op]
    const listedChanges = changes.filter((change) => change.op === op).slice(0, MAX_LISTED)
    const lines = listedChanges.map(
      ({ path, bytes }) =>
        `${style.color[color](sign)} ${printable(path)}  ${op === 'setacl' ? 'ACL' : sizeText(bytes)}\n`,
    )
    return lines.join('') + omissionLine(counts[op] - listedChanges.length, 'znode')
  })
  return parts.join('')
}

export function diffSizesText({ beforeBytes, afterBytes, hidden }: ValueDiff): string {
  const size = (bytes: number | null) => (bytes === null ? 'null' : sizeText(bytes))
  const hiddenReasons = { secret: ' (redacted; pass --show-secrets to see the diff)', binary: ' (binary)' }
  return `${size(beforeBytes)} -> ${size(afterBytes)}${hidden === null ? '' : hiddenReasons[hidden]}`
}

export function diffLinesText({ lines }: ValueDiff, { color }: Style): string {
  return lines
    .map(({ sign, text }) => `${(sign === '+' ? color.green : color.red)(`${sign} ${printable(text)}`)}\n`)
    .join('')
}

/** Formats the conflicts, starting at index `from`. */
export function conflictsText(
  { conflicts, conflictCount }: ZnodeChangeDetails,
  from: number,
  { color }: Style,
): string {
  const listedConflicts = conflicts.slice(from, from + MAX_LISTED)
  const lines = listedConflicts.map(
    ({ path, reason }) => `${color.yellow('conflict')}: ${printable(path)}: ${printable(reason)}\n`,
  )
  return lines.join('') + omissionLine(conflictCount - from - listedConflicts.length, 'conflict')
}

export function exportText(
  { path, file, zxid, znodes, dataBytes, ephemerals, findings }: ExportResult,
  style: Style,
): string {
  const state = zxid === null ? '' : ` at ${hex64(zxid)}`
  const target = file === '-' ? 'standard output' : printable(file)
  return [
    findingsText(findings, style),
    `Exported ${printable(path)}${state} to ${target}: ${plural(znodes, 'znode')}, ${sizeText(dataBytes)} of data.\n`,
    ephemerals === 0 ? '' : `An import leaves out ${plural(ephemerals, 'ephemeral znode')}.\n`,
  ].join('')
}

export function changeListText({ recorded }: ChangeList, style: Style): string {
  if (recorded.length === 0) return 'No changes to znodes are recorded.\n'
  const rows = recorded.map(({ id, kind, state, ensemble, selected, path }) =>
    [id, kind, state, `${ensemble}${selected ? '' : ' (other)'}`, path].map(printable),
  )
  return `${headedColumns(['ID', 'COMMAND', 'STATE', 'ENSEMBLE', 'PATH'], rows, style).join('\n')}\n`
}
