/* The layout that all inspect commands share: problems first, then the entries, the history and the notes. */

import type { InspectionResult } from '../../operations/inspect/inspect.ts'
import { hex64 } from '../../support/bigint.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import { countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { isNote } from '../common/notes.ts'
import { printable, type Style } from '../common/style.ts'
import { timeText, type View } from './common.ts'
import { historyLines } from './history.ts'

export function inspectionText<Entry>(result: InspectionResult<Entry>, view: View<Entry>, style: Style): string {
  const { entries, history, findings, zxid, time, complete } = result
  const isInfo = ({ severity }: Finding): boolean => severity === 'info'
  const problems = findings.filter((finding) => !isInfo(finding))
  const asOfText = `As of zxid ${hex64(zxid)}, ${timeText(time)}.`
  const sections = [
    findingLines(problems, style),
    entries.length === 0 ? [nothingFoundText(view.noun, result)] : view.lines(entries, style),
    history === undefined ? [] : historyLines(history, style),
    findingLines(findings.filter(isInfo), style),
    [complete ? style.color.dim(asOfText) : `${asOfText} ${style.color.yellow('The result is incomplete.')}`],
  ]
  const paragraphs = sections.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return `${paragraphs.join('\n\n')}\n`
}

function nothingFoundText(noun: string, { root, findings }: InspectionResult<unknown>): string {
  let scope = root === '/' ? '' : ` at or below ${printable(root)}`
  if (findings.some(({ code }) => code === 'znode.not-readable')) scope += ' in the readable znodes'
  if (findings.some(({ code }) => code === 'inspect.not-listed')) scope += ', apart from those inside applications'
  return `No ${noun} found${scope}.`
}

const MAX_FINDINGS_PER_GROUP = 10

/** Groups findings by severity and code. One stopped server can cause thousands, so long groups are shortened. */
function findingLines(findings: readonly Finding[], style: Style): readonly string[] {
  // Notes are the info findings that are only counted without --verbose, so they need no grouping.
  const essentialFindings = findings.filter((finding) => !isNote(finding)).toSorted(bySeverity)
  const groups = Map.groupBy(essentialFindings, ({ severity, code }) => `${severity} ${code}`)
  const lines = [...groups].flatMap(([title, group]) => groupLines(title, group, style))

  const notes = findings.filter(isNote)
  if (notes.length > 0) lines.push(findingsText(notes, style).trimEnd())
  return lines
}

function groupLines(title: string, group: readonly Finding[], style: Style): readonly string[] {
  // A single further finding is printed, because counting it would also take a line.
  const showsAll = style.verbose || group.length <= MAX_FINDINGS_PER_GROUP + 1
  const shownCount = showsAll ? group.length : MAX_FINDINGS_PER_GROUP
  const lines = [findingsText(group.slice(0, shownCount), style).trimEnd()]

  // A finding with `evidence.omitted` already stands for that many others.
  const omittedCount = group.slice(shownCount).reduce((sum, { evidence }) => sum + Number(evidence?.omitted ?? 1), 0)
  if (omittedCount !== 0) lines.push(`${title}: ${countText(omittedCount)} more (see --json)`)
  return lines
}
