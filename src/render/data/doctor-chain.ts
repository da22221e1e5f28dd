/* The diagram of the files that a server reads at its start, for `data doctor`. */

import { basename } from 'node:path'
import type { DoctorResult } from '../../operations/data/doctor/doctor.ts'
import type { ChainLink } from '../../operations/data/doctor/start/prediction.ts'
import { hex64 } from '../../support/bigint.ts'
import { runsOf } from '../../support/group.ts'
import { countText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'

const MAX_UNMERGED_LOGS = 3
const LISTED_GAPS = 3

/** `used` marks the loaded snapshot, `passed` a skipped one, `log` a replayed log, and `ends-early` a damaged log. */
const MARKS = {
  unicode: { used: '●', passed: '○', log: '│', 'ends-early': '╳', gap: '┆', end: '▶' },
  ascii: { used: '*', passed: 'o', log: '|', 'ends-early': 'X', gap: ':', end: '>' },
} as const

export function chainText({ chain, loss, prediction, evidence }: DoctorResult, style: Style): string {
  const marks = style.unicode ? MARKS.unicode : MARKS.ascii
  const isIntactLog = (link: ChainLink): boolean =>
    link.kind === 'log' && link.state === 'used' && link.firstZxid !== null && gapTextsBefore(link, loss).length === 0
  const gapRows = (link: ChainLink): string[][] => {
    if (link.kind !== 'log') return []
    return gapTextsBefore(link, loss).map((text) => [`  ${marks.gap}`, '', text])
  }

  // Consecutive intact logs form one run. A long run is shown as a single row unless --verbose is given.
  const rows = runsOf(chain, (previous, link) => isIntactLog(previous) && isIntactLog(link)).flatMap((run) => {
    if (!style.verbose && run.length > MAX_UNMERGED_LOGS) return [linkRow(mergeLogs(run), marks)]
    return run.flatMap((link) => [...gapRows(link), linkRow(link, marks)])
  })
  if (prediction.lastZxid !== null && evidence.dataDir.status !== 'unknown') {
    rows.push([`  ${marks.end}`, hex64(prediction.lastZxid), 'reached'])
  }
  return columnsText(rows)
}

/** Merges consecutive logs that replay without errors into one link of the chain. */
function mergeLogs(logs: readonly ChainLink[]): ChainLink {
  const records = logs.reduce((sum, log) => sum + log.records, 0)
  return { ...logs[0]!, file: `${logs.length} logs`, lastZxid: logs.at(-1)!.lastZxid, records }
}

function linkRow(
  { file, kind, state, firstZxid, lastZxid, records }: ChainLink,
  marks: Record<string, string>,
): string[] {
  const name = printable(basename(file))
  if (kind === 'snapshot') {
    return [`  ${marks[state]}`, name, state === 'passed' ? 'skipped' : `loaded, ${hex64(firstZxid!)}`]
  }
  const range =
    firstZxid === null ? 'no records' : `${hex64(firstZxid)} to ${hex64(lastZxid!)}, ${countText(records)} records`
  if (state === 'used') return [`  ${marks.log}`, name, range]
  return [`  ${marks[state]}`, name, `${range}, then damage`]
}

function gapTextsBefore({ file }: ChainLink, loss: DoctorResult['loss']): readonly string[] {
  // A loss with a zxid range but no bytes is a gap: its transactions are missing from the logs rather than discarded.
  const gaps = loss.filter((lost) => lost.file === file && lost.bytes === 0 && lost.firstZxid !== null)
  return gaps
    .slice(0, LISTED_GAPS)
    .map(({ firstZxid, lastZxid }) => `missing ${hex64(firstZxid!)} to ${hex64(lastZxid!)}`)
}
