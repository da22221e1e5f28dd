import { listText } from '../../operations/diagnose/problem.ts'
import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { isClientName, isNumberedName, withoutServerName } from '../../serverlog/member-names.ts'
import { groupBy } from '../../support/group.ts'
import { clockText, countOf, countText } from '../common/amounts.ts'
import { findingLocations, headline, hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { collectionBlocks } from './collection.ts'
import { currentStateText } from './present.ts'
import { causeHeading, failoverText, noCauseText, outageLines, unexplainedText, zoneNotes } from './summary.ts'
import { clientLines, directoryLines, routineLines, serverLines, timelineLines } from './tables.ts'

const SCREEN_LINES = 24
/** The heading, the marks for omitted rows and the blank line. */
const TIMELINE_FRAME = 4
const MIN_TIMELINE_ROWS = 4
const MAX_PAST_NOTES = 3

type Block = readonly string[]

export function diagnoseText(result: DiagnoseResult, style: Style, all: boolean): string {
  const { cause, findings } = result
  const showsAll = all || style.verbose
  if (!showsAll && findings.every(({ severity }) => severity === 'info')) return calmText(result, style)

  const shown = showsAll ? findings : essentialFindings(result)
  const listed = showsAll ? shown : withoutRepeats(shown).map((finding) => withoutSteps(finding, result))
  const recovery = recoveryLines(result, style)
  const summaryBlocks = [nowLines(result, style), ...findingBlocks(result, listed, style, showsAll)]
  const ending = [...zoneNotes(result, showsAll), ...(result.hint === undefined ? [] : [result.hint])].map(printable)
  if (showsAll) {
    const tables = [routineLines(result, style), serverLines(result, style), ...collectionBlocks(result, style)]
    return joined([
      ...summaryBlocks,
      ...tables,
      clientLines(result, style),
      timelineLines(result, style, Infinity),
      ending,
      recovery,
    ])
  }

  const body = [...summaryBlocks, clientLines(result, style)]
  const footer = [...directoryLines(result), ...ending, ...hiddenLine(result, shown, style)]
  const rows = SCREEN_LINES - TIMELINE_FRAME - (joined([...body, footer, recovery]).split('\n').length - 1)
  const hasTimeline = cause !== null && listed[0]?.time !== undefined && rows >= MIN_TIMELINE_ROWS
  return joined([...body, hasTimeline ? timelineLines(result, style, rows) : [], footer, recovery])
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
  listed: readonly DiagnosisFinding[],
  style: Style,
  showsAll: boolean,
): readonly Block[] {
  const hasCause = result.cause !== null
  const cause = hasCause ? listed[0] : undefined
  const others = hasCause ? listed.slice(1) : listed

  const isHistory = ({ past }: DiagnosisFinding): boolean => past === true && cause?.past !== true
  const linesOf = (finding: DiagnosisFinding): Block => {
    const isBrief = isHistory(finding) || finding.consequenceOf !== undefined || finding.severity === 'info'
    return isBrief && !showsAll ? [briefLine(finding, style)] : findingLines(finding, style, false)
  }
  const section = (title: string, list: readonly DiagnosisFinding[]): Block =>
    list.length === 0 ? [] : [style.color.bold(title), ...list.flatMap(linesOf)]

  const current = others.filter((finding) => !isHistory(finding))
  return [
    causeLines(result, cause, style),
    section(hasCause ? 'Other findings' : 'Findings', current),
    section('Earlier incidents, which have recovered', others.filter(isHistory)),
  ]
}

function causeLines(result: DiagnoseResult, cause: DiagnosisFinding | undefined, style: Style): Block {
  if (cause !== undefined) {
    return [style.color.bold(causeHeading(result)), ...findingLines(cause, style, true), ...outageLines(result, cause)]
  }
  const remarks = [failoverText(result), unexplainedText(result), missingEvidence(result)]
  return [style.color.bold(noCauseText(result)), ...remarks.filter((remark) => remark !== undefined)]
}

function recoveryLines({ recovery }: DiagnoseResult, { color }: Style): Block {
  const lines = recovery.map(
    ({ why, command, manual }, i) =>
      `  ${i + 1}. ${printable(why)}: ${command === undefined ? printable(manual!) : color.bold(printable(command))}`,
  )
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
function calmText(result: DiagnoseResult, style: Style): string {
  const { findings, health, hint } = result
  const latest = findings.filter(({ past }) => past).sort((a, b) => Date.parse(b.until!) - Date.parse(a.until!))[0]
  const notes = findings.filter((finding) => finding.source === 'input' || explainsWarnings(finding))
  const remedyOf = ({ variant, remedy }: DiagnosisFinding): string => (variant === 'log-level' ? `. ${remedy}` : '')
  const lines = [
    latest === undefined ? (failoverText(result) ?? []) : `Latest incident: ${briefLine(latest, style)}`,
    withoutRepeats(notes).map((note) => `${briefLine(note, style)}${remedyOf(note)}`),
    unexplainedText(result) ?? [],
    directoryLines(result),
  ].flat()
  const step = health !== null && hint !== undefined ? printable(hint) : missingEvidence(result)

  const block = [...nowLines(result, style), style.color.bold(noCauseText(result)), ...lines]
  if (lines.length === 0 && step !== undefined) block.push(step)
  if (health === null && lines.length < 2) block.push(...zoneNotes(result, false).slice(0, 1))
  const shown = latest === undefined ? notes : [latest, ...notes]
  return joined([[...block, ...hiddenLine(result, shown, style)]])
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
function hiddenLine(result: DiagnoseResult, shown: readonly DiagnosisFinding[], style: Style): Block {
  const counts = {
    note: result.findings.length - shown.length,
    server: result.servers.length,
    event: result.events.length,
    'routine record': result.cause === null ? result.routine.reduce((sum, { count }) => sum + count, 0) : 0,
  }
  const hidden = Object.entries(counts).flatMap(([noun, count]) => (count === 0 ? [] : countOf(count, noun)))
  return hidden.length === 0 ? [] : [hiddenText(hidden.join(', '), style).trimEnd()]
}

function joined(blocks: readonly Block[]): string {
  return `${blocks.flatMap((lines) => (lines.length === 0 ? [] : [lines.join('\n')])).join('\n\n')}\n`
}

/** Members usually have the same settings and problems, so a finding is often repeated for each. */
export function withoutRepeats(findings: readonly DiagnosisFinding[]): readonly DiagnosisFinding[] {
  const keyOf = (finding: DiagnosisFinding): DiagnosisFinding | string => {
    const { source, member, severity, code, message, remedy, consequenceOf } = finding
    if (source === 'lint') return `${severity} ${code} ${message}`
    if (source === 'input' && severity === 'info') {
      return `${code} ${remedy} ${withoutServerName(message)}`
    }
    return source === 'health' && member !== undefined
      ? `${severity} ${code} ${message} ${remedy} ${consequenceOf}`
      : finding
  }
  return [...groupBy(findings, keyOf).values()].map((group) => {
    const { member: _, ...shared } = group[0]!
    if (group.length === 1) return group[0]!
    if (shared.source === 'lint') {
      return { ...group[0]!, message: `${shared.message}; also in ${countOf(group.length - 1, 'other file')}` }
    }
    if (shared.source === 'input') {
      return { ...group[0]!, message: `${shared.message}; ${countOf(group.length - 1, 'more such note')}` }
    }
    return { ...shared, message: `servers ${listText(group.map(({ member }) => member!))}: ${shared.message}` }
  })
}

function missingEvidence({ servers, health, collections }: DiagnoseResult): string | undefined {
  if (collections !== undefined) return undefined
  const more = servers.every(({ files }) => files.length === 0)
    ? 'the server logs'
    : 'the logs of all members for the time of the trouble'
  return `A killed server logs nothing. If the trouble persists, pass ${more}${health === null ? ', or add --connect' : ''}.`
}

function briefLine(finding: DiagnosisFinding, style: Style): string {
  const { source, consequenceOf, past } = finding
  const locations = source === 'log' ? [] : [...findingLocations(finding)]
  const when = source === 'log' && past ? whenText(finding) : undefined
  if (when !== undefined) locations.push(when)
  if (consequenceOf !== undefined) locations.push(`probably from ${consequenceOf}`)
  return headline(finding, locations.join(', '), style)
}

function findingLines(finding: DiagnosisFinding, style: Style, isCause: boolean): readonly string[] {
  const { severity, source, file, line, excerpt, alternatives, consequenceOf, remedy } = finding
  const isIndependentFault = consequenceOf === undefined && severity !== 'info'
  const isActionable = isCause || isIndependentFault || source === 'input'
  const fileName = file === '-' ? '(standard input)' : file
  const details = {
    evidence: source === 'log' ? `${fileName}:${line}: ${excerpt}` : undefined,
    when: whenText(finding),
    cause: consequenceOf && `probably ${consequenceOf}, above`,
    unsure:
      alternatives &&
      `the log alone does not distinguish this from ${alternatives.join(', ')}; pass the data directory as well`,
    remedy: isActionable ? remedy : undefined,
    next: isActionable && (isCause || source !== 'lint') ? nextText(finding) : undefined,
  }
  return [
    headline(finding, source === 'log' ? '' : findingLocations(finding).join(', '), style),
    ...Object.entries(details).flatMap(([label, text]) =>
      text ? [`  ${style.color.bold(`${label}:`.padEnd(9))} ${printable(text)}`] : [],
    ),
  ]
}

export function nextText({ next, nextHost }: DiagnosisFinding): string | undefined {
  if (nextHost === undefined) return next
  return `${next}  # on the host of ${hostOwner(nextHost)}`
}

function hostOwner(name: string): string {
  if (isNumberedName(name)) return name
  return isClientName(name) ? 'that client' : 'that server'
}

export function whenText({ time, until, count = 1 }: DiagnosisFinding): string | undefined {
  const times = count > 1 ? `${countText(count)} times` : undefined
  if (time === undefined || until === undefined) return times
  const from = clockText(time)
  const to = clockText(until)
  const date = from.slice(0, 'YYYY-MM-DD '.length)
  const end = to.startsWith(date) ? to.slice(date.length) : to
  const range = from === to ? from : `${from} to ${end}`
  return `${range} UTC${times === undefined ? '' : `, ${times}`}`
}
