/*
 * The paragraphs from which the text layouts of a diagnosis are built. A block is the lines of one paragraph, and is
 * omitted if it is empty. If the diagnosis has a cause, that is its first finding.
 */

import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { countOf } from '../common/amounts.ts'
import { hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { briefLine, findingLines } from './finding-text.ts'
import { currentStateText } from './present.ts'
import {
  causeHeading,
  latestEventLines,
  noCauseText,
  outageLines,
  unexplainedText,
  unreadFilesText,
} from './summary.ts'

type Block = readonly string[]

export function joinBlocks(blocks: readonly Block[]): string {
  const paragraphs = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return `${paragraphs.join('\n\n')}\n`
}

export function nowLines(result: DiagnoseResult, { color }: Style): Block {
  const now = currentStateText(result)
  if (now === undefined) return []
  return [color.bold(`Now: ${now.verdict}`), ...now.members.map((line) => `  ${printable(line)}`)]
}

/** The cause, the other findings, and the earlier incidents. */
export function findingBlocks(
  result: DiagnoseResult,
  findings: readonly DiagnosisFinding[],
  style: Style,
  form: 'full' | 'brief',
): readonly Block[] {
  const hasCause = result.cause !== null
  const cause = hasCause ? findings[0] : undefined
  const otherFindings = hasCause ? findings.slice(1) : findings

  // Past findings get their own section, unless the cause is itself an incident that is over.
  const isHistory = ({ past }: DiagnosisFinding): boolean => past === true && cause?.past !== true
  const linesOf = (finding: DiagnosisFinding): Block => {
    const isMinor = isHistory(finding) || finding.consequenceOf !== undefined || finding.severity === 'info'
    return isMinor && form === 'brief' ? [briefLine(finding, style)] : findingLines(finding, style, { isCause: false })
  }
  const section = (title: string, list: readonly DiagnosisFinding[]): Block =>
    list.length === 0 ? [] : [style.color.bold(title), ...list.flatMap(linesOf)]

  const currentFindings = otherFindings.filter((finding) => !isHistory(finding))
  return [
    causeLines(result, cause, style),
    section(hasCause ? 'Other findings' : 'Findings', currentFindings),
    section('Earlier incidents', otherFindings.filter(isHistory)),
  ]
}

function causeLines(result: DiagnoseResult, cause: DiagnosisFinding | undefined, style: Style): Block {
  if (cause !== undefined) {
    return [
      style.color.bold(causeHeading(result)),
      ...findingLines(cause, style, { isCause: true }),
      ...outageLines(result, cause),
      ...latestEventLines(result),
    ]
  }
  const remarks = [...latestEventLines(result), unexplainedText(result), moreEvidenceHint(result)]
  return [style.color.bold(noCauseText(result)), ...remarks.filter((remark) => remark !== undefined)]
}

export function recoveryLines({ recovery }: DiagnoseResult, { color }: Style): Block {
  const lines = recovery.map(({ why, command, manual }, i) => {
    const action = command === undefined ? printable(manual!) : color.bold(printable(command))
    return `  ${i + 1}. ${printable(why)}: ${action}`
  })
  return lines.length === 0 ? [] : [color.bold('Recovery'), ...lines]
}

export function closingLines(notes: readonly string[], result: DiagnoseResult, style: Style): Block {
  const lines = [...notes, unreadFilesText(result, style.advice), result.hint].filter((line) => line !== undefined)
  return lines.map(printable)
}

/** Counts what only --verbose prints. */
export function hiddenLine(result: DiagnoseResult, shownFindings: readonly DiagnosisFinding[], style: Style): Block {
  const counts = {
    note: result.findings.length - shownFindings.length,
    server: result.servers.length,
    event: result.events.length,
    'routine record': result.cause === null ? result.routine.reduce((sum, { count }) => sum + count, 0) : 0,
  }
  const phrases = Object.entries(counts)
    .filter(([, count]) => count !== 0)
    .map(([noun, count]) => countOf(count, noun))
  return phrases.length === 0 ? [] : [hiddenText(phrases.join(', '), style).trimEnd()]
}

/** Suggests what else to pass. Undefined if zkops has collected the evidence itself. */
export function moreEvidenceHint({ servers, health, collections }: DiagnoseResult): string | undefined {
  if (collections !== undefined) return undefined
  const neededLogs = servers.every(({ files }) => files.length === 0)
    ? 'the server logs'
    : 'the logs of all members for the time of the trouble'
  return `A killed server logs nothing. If the trouble persists, pass ${neededLogs}${health === null ? ', or add --connect' : ''}.`
}
