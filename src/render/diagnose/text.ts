import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { countOf } from '../common/amounts.ts'
import { hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { collectionBlocks } from './collection.ts'
import { briefLine, findingLines } from './finding-text.ts'
import { currentStateText } from './present.ts'
import { withoutRepeats } from './repeats.ts'
import { causeHeading, failoverText, noCauseText, outageLines, unexplainedText } from './summary.ts'
import { clientLines, directoryLines, routineLines, serverLines, timelineLines } from './tables.ts'
import { timeCaveats, zoneNotes } from './time-notes.ts'

const SCREEN_LINES = 24
/** The heading, the marks for omitted rows and the blank line. */
const TIMELINE_FRAME = 4
const MIN_TIMELINE_ROWS = 4
const MAX_PAST_NOTES = 3

type Block = readonly string[]

export function diagnoseText(result: DiagnoseResult, style: Style, showsAll: boolean): string {
  if (showsAll || style.verbose) return fullText(result, style)
  const hasOnlyNotes = result.findings.every(({ severity }) => severity === 'info')
  return hasOnlyNotes ? noFaultText(result, style) : screenText(result, style)
}

function fullText(result: DiagnoseResult, style: Style): string {
  return joinBlocks([
    nowLines(result, style),
    ...findingBlocks(result, result.findings, style, 'full'),
    routineLines(result, style),
    serverLines(result, style),
    ...collectionBlocks(result, style),
    clientLines(result, style),
    timelineLines(result, style, Infinity),
    closingLines(zoneNotes(result), result),
    recoveryLines(result, style),
  ])
}

/** The essential findings, and as much of the timeline as fits on the rest of the screen. */
function screenText(result: DiagnoseResult, style: Style): string {
  const shownFindings = essentialFindings(result)
  const mergedFindings = withoutRepeats(shownFindings).map((finding) => withoutSteps(finding, result))
  const body = [
    nowLines(result, style),
    ...findingBlocks(result, mergedFindings, style, 'brief'),
    clientLines(result, style),
  ]
  const footer = [
    ...directoryLines(result),
    ...closingLines(timeCaveats(result), result),
    ...hiddenLine(result, shownFindings, style),
  ]
  const recovery = recoveryLines(result, style)

  const textWithoutTimeline = joinBlocks([...body, footer, recovery])
  const usedLines = textWithoutTimeline.split('\n').length - 1
  const freeRows = SCREEN_LINES - TIMELINE_FRAME - usedLines
  const hasTimedCause = result.cause !== null && mergedFindings[0]?.time !== undefined
  if (!hasTimedCause || freeRows < MIN_TIMELINE_ROWS) return textWithoutTimeline
  return joinBlocks([...body, timelineLines(result, style, freeRows), footer, recovery])
}

function closingLines(notes: readonly string[], { hint }: DiagnoseResult): Block {
  const lines = hint === undefined ? notes : [...notes, hint]
  return lines.map(printable)
}

/** The findings that are shown without --verbose. */
function essentialFindings({ cause, findings }: DiagnoseResult): readonly DiagnosisFinding[] {
  const pastNotes = findings.filter(({ severity, past }) => severity === 'info' && past).slice(0, MAX_PAST_NOTES)
  return findings.filter((finding) => {
    if (finding.severity !== 'info' || pastNotes.includes(finding)) return true
    // Notes about the input are always shown, because they report what is unknown.
    if (finding.source === 'input') return true
    return cause === null && explainsWarnings(finding)
  })
}

/** The cause, the other findings, and the earlier incidents. */
function findingBlocks(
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
    section('Earlier incidents, which have recovered', otherFindings.filter(isHistory)),
  ]
}

function causeLines(result: DiagnoseResult, cause: DiagnosisFinding | undefined, style: Style): Block {
  if (cause !== undefined) {
    return [
      style.color.bold(causeHeading(result)),
      ...findingLines(cause, style, { isCause: true }),
      ...outageLines(result, cause),
    ]
  }
  const remarks = [failoverText(result), unexplainedText(result), moreEvidenceHint(result)]
  return [style.color.bold(noCauseText(result)), ...remarks.filter((remark) => remark !== undefined)]
}

function recoveryLines({ recovery }: DiagnoseResult, { color }: Style): Block {
  const lines = recovery.map(({ why, command, manual }, i) => {
    const action = command === undefined ? printable(manual!) : color.bold(printable(command))
    return `  ${i + 1}. ${printable(why)}: ${action}`
  })
  return lines.length === 0 ? [] : [color.bold('Recovery'), ...lines]
}

/** The recovery is the only list of steps, and a remedy that it contains is not printed twice. */
function withoutSteps(finding: DiagnosisFinding, { recovery }: DiagnoseResult): DiagnosisFinding {
  const { next: _next, nextHost: _host, remedy = '', ...rest } = finding
  if (recovery.length === 0) return finding
  const isListed = remedy === '' || recovery.some(({ manual }) => manual === remedy)
  return isListed ? rest : { ...rest, remedy }
}

/** The text if no finding is a warning: the verdict, then any notes, or else a hint on how to get more evidence. */
function noFaultText(result: DiagnoseResult, style: Style): string {
  const { findings, health, hint } = result
  const latestIncident = findings
    .filter(({ past }) => past)
    .sort((a, b) => Date.parse(b.until!) - Date.parse(a.until!))[0]
  const notes = findings.filter((finding) => finding.source === 'input' || explainsWarnings(finding))
  const remedyOf = ({ variant, remedy }: DiagnosisFinding): string => (variant === 'log-level' ? `. ${remedy}` : '')
  const lines = [
    latestIncident === undefined ? failoverText(result) : `Latest incident: ${briefLine(latestIncident, style)}`,
    ...withoutRepeats(notes).map((note) => `${briefLine(note, style)}${remedyOf(note)}`),
    unexplainedText(result),
    ...directoryLines(result),
  ].filter((line) => line !== undefined)
  const step = health !== null && hint !== undefined ? printable(hint) : moreEvidenceHint(result)

  const block = [...nowLines(result, style), style.color.bold(noCauseText(result)), ...lines]
  // The hint and the first caveat are added only if there is little else to read.
  if (lines.length === 0 && step !== undefined) block.push(step)
  if (health === null && lines.length < 2) block.push(...timeCaveats(result).slice(0, 1))
  const shownFindings = latestIncident === undefined ? notes : [latestIncident, ...notes]
  return joinBlocks([[...block, ...hiddenLine(result, shownFindings, style)]])
}

/** Whether a note explains a warning that the reader sees again and again in the logs. */
function explainsWarnings({ source, code, count = 1, past }: DiagnosisFinding): boolean {
  return source === 'log' && count > 1 && past !== true && !code.startsWith('diagnose.unknown-')
}

function nowLines(result: DiagnoseResult, { color }: Style): Block {
  const now = currentStateText(result)
  return now === undefined
    ? []
    : [color.bold(`Now: ${now.verdict}`), ...now.members.map((line) => `  ${printable(line)}`)]
}

/** Counts what only --verbose prints. */
function hiddenLine(result: DiagnoseResult, shownFindings: readonly DiagnosisFinding[], style: Style): Block {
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

function joinBlocks(blocks: readonly Block[]): string {
  const paragraphs = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return `${paragraphs.join('\n\n')}\n`
}

/** Suggests what else to pass. Undefined if zkops has collected the evidence itself. */
function moreEvidenceHint({ servers, health, collections }: DiagnoseResult): string | undefined {
  if (collections !== undefined) return undefined
  const neededLogs = servers.every(({ files }) => files.length === 0)
    ? 'the server logs'
    : 'the logs of all members for the time of the trouble'
  return `A killed server logs nothing. If the trouble persists, pass ${neededLogs}${health === null ? ', or add --connect' : ''}.`
}
