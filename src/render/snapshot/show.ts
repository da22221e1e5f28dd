/*
 * A one-screen summary of a tree:
 *
 *     tree at 0x58  2026-11-23 13:36:34.843 UTC
 *       from       snapshot.45, log.46
 *       snapshot   format 3.9, 4.2 KiB, gzip, database 0x0
 *       znodes     107 as counted by srvr: 96 persistent, 10 ephemeral, and the root a second time
 *       ...
 */

import type { ShownSnapshot, ShownTree } from '../../operations/snapshot/show.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countText, sizeText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { timeText } from '../log/txn-json.ts'
import { verificationText } from './proof.ts'

/** The maximum number of logs that are listed by name. */
const MAX_LOGS = 3

const LABEL_WIDTH = 9

type Row = readonly [label: string, text: string]

export function snapshotShowText(tree: ShownTree, style: Style): string {
  const lines = summaryRows(tree, style).map(
    ([label, text]) => `  ${style.color.dim(label.padEnd(LABEL_WIDTH))} ${text}\n`,
  )
  return [headline(tree, style), ...lines, findingsText(tree.findings, style)].join('')
}

function headline({ zxid, timeMs }: ShownTree, { color }: Style): string {
  const title = zxid === null ? 'tree at an unknown zxid' : `tree at ${hex64(zxid)}`
  const time = timeMs === null ? '' : `  ${utcTimeText(timeMs)}`
  return `${color.bold(title)}${time}\n`
}

function summaryRows(tree: ShownTree, style: Style): Row[] {
  const rows: Row[] = [['from', printable(sourceText(tree))]]
  if (tree.snapshot !== null) rows.push(['snapshot', snapshotFormatText(tree.snapshot)])
  rows.push(
    ['znodes', `${countText(tree.nodes)} as counted by srvr: ${kindsText(tree.kinds)}, and the root a second time`],
    ['data', sizeText(tree.dataBytes)],
    ['sessions', countText(tree.sessions)],
    ['ACLs', `${countText(tree.acls)} lists`],
    ['digest', tree.digest === null ? 'none in these files' : hex64(tree.digest)],
    ['proof', verificationText(tree.proof, style)],
  )
  for (const [i, { path, children }] of tree.parents.entries()) {
    rows.push([i === 0 ? 'widest' : '', `${printable(path)}  ${countText(children)} children`])
  }
  return rows
}

function utcTimeText(timeMs: number): string {
  const isoTime = timeText(BigInt(timeMs))
  if (isoTime === null) return 'time unknown'
  return `${isoTime.replace('T', ' ').slice(0, -'Z'.length)} UTC`
}

function sourceText({ source: { snapshot, logs } }: ShownTree): string {
  const start = snapshot ?? 'the start of the history'
  if (logs.length <= MAX_LOGS) return [start, ...logs].join(', ')
  return `${start}, ${logs[0]} … ${logs.at(-1)} (${countOf(logs.length, 'log')})`
}

function snapshotFormatText({ format, fileBytes, compression, dbId }: ShownSnapshot): string {
  const size = fileBytes === undefined ? '' : `, ${sizeText(fileBytes)}`
  return `format ${format}${size}${compression === 'none' ? '' : `, ${compression}`}, database ${hex64(dbId)}`
}

function kindsText(kinds: ShownTree['kinds']): string {
  return Object.entries(kinds)
    .filter(([kind, count]) => count > 0 || kind === 'persistent')
    .map(([kind, count]) => `${countText(count)} ${kind}`)
    .join(', ')
}
