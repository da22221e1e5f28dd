import type { CompareLogsResult } from '../../operations/log/diff/compare.ts'
import { hex64 } from '../../support/bigint.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { plural } from '../../support/plural.ts'
import { findingsText } from '../common/findings.ts'
import { COMPARISON_COLORS, printable, type Style } from '../common/style.ts'
import { padded, widest } from '../common/width.ts'

/** Prints one line per side, the common range, the findings, the first difference and the verdict. */
export function diffText(result: CompareLogsResult, style: Style): string {
  const { verdict, sides, common, compared, findings } = result
  const width = widest([...sides.map(({ where }) => printable(withArchivePaths(where))), 'both'])
  const line = (name: string, records: number, range: string, rest: string) =>
    `${padded(printable(withArchivePaths(name)), width)}  ${String(records).padStart(9)} records  ${range}${rest}\n`
  const lines = sides.map(({ where, records, firstZxid, lastZxid, logs, tail }) =>
    line(where, records, rangeText(firstZxid, lastZxid), `  ${plural(logs, 'log')}${tail === null ? '' : `, ${tail}`}`),
  )
  const both = line(
    'both',
    compared.records,
    rangeText(common?.fromZxid ?? null, common?.toZxid ?? null),
    `  ${compared.bytes} B, ${compared.different} different, ${compared.otherForm} encoded differently`,
  )

  return [
    ...lines,
    both,
    findingsText(findings, style),
    firstDifferenceText(result),
    `${style.color[COMPARISON_COLORS[verdict]](verdict)}: ${winnerText(result)}\n`,
  ].join('')
}

function firstDifferenceText({ firstDifference }: CompareLogsResult): string {
  if (firstDifference === null) return ''
  const { zxid, path, how } = firstDifference
  const location = path === null ? '' : ` ${printable(path)}`
  return `first difference: ${hex64(zxid)}${location}, ${printable(how)}\n`
}

function winnerText({ verdict, wouldWin }: CompareLogsResult): string {
  if (wouldWin !== null) {
    return `${printable(wouldWin)} ends with the higher zxid and would win an election on its logs alone`
  }
  if (verdict === 'identical') return 'both end with the same zxid'
  return 'the readable parts of both end with the same zxid'
}

function rangeText(from: bigint | null, to: bigint | null): string {
  return from === null || to === null ? 'none' : `${hex64(from)} to ${hex64(to)}`
}
