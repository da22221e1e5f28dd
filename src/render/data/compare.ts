import type { CompareDataResult } from '../../operations/data/compare.ts'
import { hex64 } from '../../support/bigint.ts'
import { hexOrDash, orDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { COMPARISON_COLORS, printable, type Style } from '../common/style.ts'
import { tableText } from '../common/table.ts'

const HEAD = ['', 'directory', 'id', 'epoch', 'last zxid', 'records', 'agrees to', 'tail', 'intact']

/** Prints one row per directory, the differences, and then the verdict. */
export function dataCompareText(result: CompareDataResult, style: Style): string {
  // `truth` is the directory to continue with, which the table marks with an asterisk. `why` explains that choice.
  const { directories, data, common, firstDifference, trees, wouldWin, truth, why, findings } = result
  const rows = directories.map((row) => [
    row.directory === truth ? '*' : ' ',
    row.directory,
    row.role === 'observer' ? `${orDash(row.myid)} observer` : orDash(row.myid),
    orDash(row.currentEpoch),
    hexOrDash(row.lastZxid),
    orDash(row.loggedRecords),
    hexOrDash(row.agreedTo),
    row.tail === null ? '-' : `from ${hex64(row.tail.fromZxid)}`,
    row.sound ? 'yes' : 'no',
  ])
  const commonRange =
    common === null
      ? 'no zxid is common to all logs'
      : `all logs contain ${hex64(common.fromZxid)} to ${hex64(common.toZxid)}`
  const differingPath = firstDifference?.path == null ? '' : ` ${printable(firstDifference.path)}`

  return [
    tableText(HEAD, rows, style),
    `${commonRange}\n`,
    firstDifference === null ? '' : `first difference: ${hex64(firstDifference.zxid)}${differingPath}\n`,
    treesText(trees),
    `data: ${dataText(data)}\n`,
    findingsText(findings, style),
    `would win an election: ${wouldWin === null ? 'unknown' : printable(wouldWin)}\n`,
    `continue with: ${truth === null ? 'unknown' : style.color.bold(printable(truth))} (${printable(why)})\n`,
    `${verdictText(result, style)}\n`,
  ].join('')
}

function treesText(trees: CompareDataResult['trees']): string {
  if (trees === null) return ''
  const digests = trees.map(({ digest }) => hexOrDash(digest))
  const comparison = new Set(digests).size === 1 ? `identical, digest ${digests[0]}` : digests.join(', ')
  return `trees at ${hex64(trees[0]!.zxid)}: ${comparison}\n`
}

function verdictText({ verdict, data, directories }: CompareDataResult, { color }: Style): string {
  const logsConflict = verdict === 'hole' || verdict === 'diverged'
  if (data.verdict === 'different' && !logsConflict) {
    return `${color.red('the trees differ')}, although the logs do not conflict`
  }
  const label = color[COMPARISON_COLORS[verdict]](verdict)
  return verdict === 'prefix' ? `${label}: ${prefixVerdictText(directories)}` : label
}

/**
 * Explains the verdict `prefix`. Members purge their logs independently, so that verdict also covers logs that begin at
 * different zxids but end at the same one. The text says which case applies.
 */
function prefixVerdictText(directories: CompareDataResult['directories']): string {
  const lastZxids = new Set(directories.map(({ lastZxid }) => lastZxid))
  const ending = lastZxids.size === 1 ? 'all directories end at the same zxid' : 'some directories end earlier'
  return `the logs do not conflict, and ${ending}`
}

export function dataText({ verdict, zxid }: CompareDataResult['data']): string {
  if (zxid === null) return 'unknown, because not all trees could be compared at a common zxid'
  return verdict === 'same' ? `same up to ${hex64(zxid)}` : `different at ${hex64(zxid)}`
}
