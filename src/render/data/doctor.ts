import { basename } from 'node:path'
import type { Fact } from '../../datadir/resolve/fact.ts'
import type { DoctorFacts, DoctorResult } from '../../operations/data/doctor/doctor.ts'
import { PORT_IN_USE } from '../../operations/data/doctor/ports.ts'
import type { ChainLink } from '../../operations/data/doctor/prediction.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, forbidsStop, hasError } from '../../support/finding.ts'
import { runsOf } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { countText } from '../common/amounts.ts'
import { findingsText, hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'

/** Prints the recovery chain and the verdict first, then data loss, findings and remedies. */
export function doctorText(result: DoctorResult, style: Style): string {
  const { prediction, loss, findings, remedies, followUps } = result
  const { color } = style
  // A note can be the cause, such as an empty log that only some releases refuse.
  const verbose = style.verbose || (prediction.outcome === 'refuses' && !hasError(findings))
  const steps = remedies.filter(({ prerequisite }) => prerequisite)
  const choices = remedies.filter(({ prerequisite }) => !prerequisite)
  const parts = [
    chainText(result, style),
    verdictText(result, style),
    `\n${color.bold('Based on')}\n${evidenceText(result.evidence, style)}`,
    loss.length === 0 ? '' : `\n${color.bold('Lost at the next start')}\n${lossText(result)}`,
    findings.length === 0
      ? ''
      : `\n${color.bold('Findings')}\n${findingsText(findings.map(withoutReferral), { ...style, verbose })}`,
    remedyText('Run first, in this order', steps, style),
    remedyText(`${steps.length === 0 ? 'Remedies' : 'Then one of these'}, least data loss first`, choices, style),
    remedyText(`After remedy ${choices[0]?.rank ?? steps.length}, in this order`, followUps, style),
  ]
  const title = `ZooKeeper ${prediction.server}, ${prediction.role}`
  const warning = findings.some(forbidsStop) ? `${color.red(DO_NOT_STOP)}\n\n` : ''
  return `${warning}${color.bold(title)}\n${parts.join('')}`
}

const DO_NOT_STOP = 'Do not stop the server: it has more data in memory than in its files.'
const LISTED_LOGS = 3
const LISTED_GAPS = 3

const MARKS = {
  unicode: { used: '●', passed: '○', log: '│', 'ends-early': '╳', gap: '┆', end: '▶' },
  ascii: { used: '*', passed: 'o', log: '|', 'ends-early': 'X', gap: ':', end: '>' },
} as const

function chainText({ chain, loss, prediction, evidence }: DoctorResult, style: Style): string {
  const marks = style.unicode ? MARKS.unicode : MARKS.ascii
  const isPlain = (link: ChainLink): boolean =>
    link.kind === 'log' && link.state === 'used' && link.firstZxid !== null && gapsBefore(link, loss).length === 0
  const rows = runsOf(chain, isPlain).flatMap((run) => {
    if (!style.verbose && run.length > LISTED_LOGS) return [rowOf(mergeLogs(run), marks)]
    return run.flatMap((link) => [
      ...(link.kind === 'log' ? gapsBefore(link, loss).map((text) => [`  ${marks.gap}`, '', text]) : []),
      rowOf(link, marks),
    ])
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

function rowOf(
  { file, kind, state, firstZxid, lastZxid, records }: ChainLink,
  marks: Record<string, string>,
): string[] {
  const name = printable(basename(file))
  if (kind === 'snapshot') {
    return [`  ${marks[state]}`, name, state === 'passed' ? 'skipped' : `loaded, ${hex64(firstZxid!)}`]
  }
  const range =
    firstZxid === null ? 'no records' : `${hex64(firstZxid)} to ${hex64(lastZxid!)}, ${countText(records)} records`
  return [`  ${state === 'used' ? marks.log : marks[state]}`, name, state === 'used' ? range : `${range}, then damage`]
}

function gapsBefore({ file }: ChainLink, loss: DoctorResult['loss']): readonly string[] {
  const gaps = loss.filter((lost) => lost.file === file && lost.bytes === 0 && lost.firstZxid !== null)
  return gaps
    .slice(0, LISTED_GAPS)
    .map(({ firstZxid, lastZxid }) => `missing ${hex64(firstZxid!)} to ${hex64(lastZxid!)}`)
}

const FAILS_LATER = 'the server loads its data, but fails when it writes'
const WRITE_FAULTS: ReadonlySet<string> = new Set(['data.not-writable', 'data.disk-full'])

/** Other commands report the same findings, and refer to the doctor. */
function withoutReferral({ remedy = '', ...finding }: Finding): Finding {
  const sentences = remedy.split(/(?<=\.) /).filter((sentence) => !/zkops data doctor(?! -)/.test(sentence))
  return sentences.join('') === '' ? finding : { ...finding, remedy: sentences.join(' ') }
}

function verdictText(result: DoctorResult, { color }: Style): string {
  const { prediction, loss, unknowns, findings } = result
  const [unknown] = unknowns
  if (unknown?.fact === 'dataDir') return `${color.yellow('no verdict')}: the dataDir is unknown\n`
  const flag = unknown?.fact === 'release' ? '--zookeeper' : unknown?.flag
  const caveat = unknown === undefined ? '' : color.yellow(`uncertain (${unknown.fact} unknown, pass ${flag}): `)
  const { outcome, message, nodes } = prediction
  const expected = message === '' ? '' : `  expected log message: ${printable(message)}\n`
  if (outcome === 'refuses') return `${caveat}${color.red(refusalText(result))}\n${expected}`

  const failsLater = findings.some(({ code, severity }) => severity === 'error' && WRITE_FAULTS.has(code))
  const paint = loss.length + unknowns.length > 0 ? color.yellow : color.green
  const drops = loss.length > 0 ? ', but the server silently drops transactions' : ''
  const tree = nodes === null ? '' : `, ${countText(nodes)} znodes (as counted by srvr)`
  const digest = digestText(result)
  const verdict = failsLater ? color.red(FAILS_LATER) : paint('the files load')
  return `${caveat}${verdict}${drops}${tree}${digest}\n${expected}  ${printable(portsText(result))}; ${OTHER_CAUSES}\n`
}

function digestText({ prediction: { digestMatches }, findings }: DoctorResult): string {
  if (digestMatches === null) return ''
  if (digestMatches) return ', all digests match'
  if (findings.some(({ code }) => code === 'data.digest-mismatch')) return ', digests do not match'
  return ", only the snapshot's own digest differs, which is harmless"
}

const OTHER_CAUSES = 'for other causes of a failed start, run: zkops diagnose LOG'

function refusalText({ prediction }: DoctorResult): string {
  const cause = prediction.reason === PORT_IN_USE ? ': its files load, but a port is in use' : ''
  return `the server refuses to start${cause}`
}

function portsText({ ports: { checked, unchecked } }: DoctorResult): string {
  const taken = checked.filter(({ inUse }) => inUse)
  if (taken.length > 0) return `ports in use: ${taken.map(({ port }) => port).join(', ')}`
  if (unchecked !== null) return `ports not checked (${unchecked})`
  return `ports free: ${checked.map(({ port }) => port).join(', ')}`
}

function lossText({ loss }: DoctorResult): string {
  return loss
    .map(({ file, offset, records, firstZxid, lastZxid, why, peer }) => {
      const range = firstZxid === null ? 'unknown transactions' : `${hex64(firstZxid)} to ${hex64(lastZxid!)}`
      const count = records === null ? '' : ` (${countText(records)})`
      const at = offset === null ? '' : `, offset ${offset}`
      return `  ${range}${count}: ${why} (${printable(file)}${at})${peerNote(peer)}\n`
    })
    .join('')
}

function peerNote(peer: string | null | undefined): string {
  if (peer === undefined) return ''
  if (peer === null) return '; no peer has all of them'
  return `; ${printable(peer)} has records with these zxids`
}

function remedyText(heading: string, remedies: DoctorResult['remedies'], { color }: Style): string {
  const entries = remedies.map(({ rank, command, loses, why }) => {
    return `  ${rank}. ${color.bold(printable(command))}\n     loses: ${loses}\n     ${printable(why)}\n`
  })
  return entries.length === 0 ? '' : `\n${color.bold(heading)}\n${entries.join('')}`
}

type Row = readonly [name: string, fact: Fact<unknown>, value: string | number | null]

/** One line per fact, with its source. Without --verbose, known facts other than the directories and the user are only counted. */
function evidenceText(facts: DoctorFacts, style: Style): string {
  const { dataDir, dataLogDir, user, config, myid, role, releases, jvmFlags } = facts
  const rows: readonly Row[] = [
    ['dataDir', dataDir, dataDir.value],
    ['dataLogDir', dataLogDir, dataLogDir.value],
    ['user', user, user.value === null ? null : `uid ${user.value}`],
    ['config', config, config.value],
    ['myid', myid, myid.value],
    ['role', role, role.value],
    ['release', releases, releases.value.toReversed().join(', ')],
    ['JVM flags', jvmFlags, jvmFlags.value.join(', ') || 'defaults'],
  ]
  const shown = rows.filter(
    ([, fact]) =>
      style.verbose || fact.status === 'unknown' || [dataDir, dataLogDir, user].some((essential) => essential === fact),
  )
  const hidden = rows.length - shown.length
  return shown.map(line).join('') + (hidden === 0 ? '' : hiddenText(`  ${plural(hidden, 'more fact')}`, style))
}

function line([name, { status, source }, value]: Row): string {
  const assumed = value === null ? '' : `; assuming ${value}`
  const text = status === 'unknown' ? `unknown (${source}${assumed})` : `${value} (${status}: ${source})`
  return `  ${name.padEnd(12)}${printable(text)}\n`
}
