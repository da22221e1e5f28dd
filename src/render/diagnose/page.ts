/* The HTML report of `diagnose`: the likely cause, a lane per member, and the evidence. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { clockText, countText, preciseClockText } from '../common/amounts.ts'
import { findingLocations } from '../common/findings.ts'
import { jsonText } from '../common/json.ts'
import { type Content, html, type Markup } from '../html/markup.ts'
import { code, type Page, pageText, SEVERITY_TONES, section, table } from '../html/page.ts'
import { nextText, whenText } from './finding-text.ts'
import { fullRange, incidentRange, type TimeRange } from './incident.ts'
import { LANE_STYLE, laneChart } from './lanes.ts'
import { currentStateText, routineCount } from './present.ts'
import { withoutRepeats } from './repeats.ts'
import { causeHeading, NOTHING_EXAMINED, noCauseText, unexplainedText, unreadFilesText } from './summary.ts'
import { zoneNotes } from './time-notes.ts'
import { type TimelineRow, timelineRows } from './timeline.ts'

const MAX_ROWS = 1000

export function diagnosePage(original: DiagnoseResult, pageInfo: ReportOrigin): string {
  // The page names archives instead of their temporary directories.
  const result: DiagnoseResult = JSON.parse(withArchivePaths(jsonText(original), 'json'))
  const { servers, events, leaderless } = result
  const page: Page = {
    command: 'diagnose',
    title: 'Diagnosis',
    verdict: verdictOf(result),
    figures: [
      [countText(servers.length), 'servers'],
      [countText(events.reduce((sum, { count = 1 }) => sum + count, 0)), 'events'],
      [countText(leaderless.length), 'periods without a leader'],
    ],
    style: LANE_STYLE,
    sections: sectionsOf(result),
  }
  return pageText(page, pageInfo)
}

function sectionsOf(result: DiagnoseResult): Page['sections'] {
  const { findings } = result
  const notes = zoneNotes(result).map((note) => html`<p class="note">${note}</p>`)
  const logRange = fullRange(result)
  const incident = incidentRange(result)
  // Past findings get their own section, unless the leading finding is itself about an incident that is over.
  const isHistory = ({ past }: DiagnosisFinding): boolean => past === true && findings[0]!.past !== true
  const chartTitle = incident ? 'Members during the incident' : 'Members over time'

  return [
    section('State now', memberList(result)),
    logRange ? section(chartTitle, laneChart(result, incident ?? logRange), notes) : null,
    section('Findings', findingList(findings.filter((finding) => !isHistory(finding)))),
    section('Recovery', recoveryList(result)),
    section('Earlier incidents', findingList(findings.filter(isHistory))),
    section('Servers', serverTable(result)),
    ...timelineSections(result, incident),
    logRange && incident ? section('Members over the whole time', laneChart(result, logRange)) : null,
  ]
}

function timelineSections(result: DiagnoseResult, incident: TimeRange | undefined): Page['sections'] {
  const rows = timelineRows(result)
  const incidentRow = firstRowOf(incident, rows)
  return [
    section('Timeline', timelineTable(rows.slice(incidentRow), incident === undefined ? 'last' : 'first')),
    section('Before the incident', timelineTable(rows.slice(0, incidentRow), 'last')),
  ]
}

/** The index at which the incident begins, or else the start of the timeline. */
function firstRowOf(incident: TimeRange | undefined, rows: readonly TimelineRow[]): number {
  if (incident === undefined) return 0
  const start = new Date(incident.from).toISOString()
  const index = rows.findIndex(({ time }) => time !== null && time >= start)
  return index === -1 ? 0 : index
}

function memberList(result: DiagnoseResult): Content {
  const lines = currentStateText(result)?.members ?? []
  return lines.length === 0 ? null : html`<ul>${lines.map((line) => html`<li>${line}</li>`)}</ul>`
}

function recoveryList({ recovery }: DiagnoseResult): Content {
  const steps = recovery.map(({ why, command, manual }) => html`<li>${why}: ${manual ?? code(command!)}</li>`)
  return steps.length === 0 ? null : html`<ol>${steps}</ol>`
}

function verdictOf(result: DiagnoseResult): Page['verdict'] {
  const currentState = currentStateText(result)
  const cause = causeVerdict(result)
  if (currentState === undefined) return cause
  return { tone: cause.tone, label: currentState.verdict, sentence: `${cause.label} ${cause.sentence}` }
}

function causeVerdict(result: DiagnoseResult): Page['verdict'] {
  if (result.cause !== null) {
    const { severity, message } = result.findings[0]!
    return { tone: SEVERITY_TONES[severity], label: `${causeHeading(result)}:`, sentence: message }
  }
  const routine = routineCount(result)
  return {
    tone: 'plain',
    label: noCauseText(result) === NOTHING_EXAMINED ? 'No result.' : 'No cause found.',
    sentence: [noCauseText(result), unexplainedText(result), unreadFilesText(result), routine && `${routine}.`]
      .filter(Boolean)
      .join(' '),
  }
}

function findingList(findings: readonly DiagnosisFinding[]): Content {
  return findings.length === 0 ? null : html`<ul class="findings">${withoutRepeats(findings).map(findingItem)}</ul>`
}

function findingItem(finding: DiagnosisFinding): Markup {
  const { severity, message, file, line, excerpt, alternatives, consequenceOf } = finding
  return html`<li class="${SEVERITY_TONES[severity]}"><p><strong>${severity}</strong> ${code(finding.code)} <span class="places">${locationsText(finding)}</span></p>
<p>${message}</p>
${detail('Evidence', excerpt && code(`${file}:${line}: ${excerpt}`))}
${detail('Probably caused by', consequenceOf && code(consequenceOf))}
${detail('The log alone does not distinguish this from', alternatives && code(alternatives.join(', ')))}
${adviceOf(finding)}</li>
`
}

/** A finding from a log is located by its time. */
function locationsText(finding: DiagnosisFinding): string {
  if (finding.source === 'log') return whenText(finding) ?? ''
  // The JSON round trip in `diagnosePage` has turned the zxid into a string, which `findingLocations` does not expect.
  const { zxid: _zxid, file, ...rest } = finding
  return findingLocations(file ? { ...rest, file } : rest).join(', ')
}

/** A finding that follows from another one gets no advice of its own. */
function adviceOf(finding: DiagnosisFinding): Content {
  const { consequenceOf, remedy, next } = finding
  if (consequenceOf !== undefined) return null
  return [detail('Remedy', remedy), detail('Next', next && code(nextText(finding)!))]
}

function detail(label: string, content: Content | undefined): Content {
  return content === undefined ? null : html`<p class="remedy"><b>${label}</b> ${content}</p>`
}

function serverTable({ servers }: DiagnoseResult): Content {
  return table({
    caption: 'As the logs describe them',
    head: ['server', 'version', 'role', 'last state', 'log ends', 'dataDir', 'dataLogDir'],
    rows: servers.map(({ name, version, role, state, lastTime, dataDir, dataLogDir }) => [
      name,
      version,
      role,
      state,
      lastTime && clockText(lastTime),
      dataDir && code(dataDir),
      dataLogDir && code(dataLogDir),
    ]),
  })
}

/** `part` is the end that is kept of a long timeline: the first rows of an incident, and otherwise the latest ones. */
function timelineTable(rows: readonly TimelineRow[], part: 'first' | 'last'): Content {
  const shownRows = part === 'first' ? rows.slice(0, MAX_ROWS) : rows.slice(-MAX_ROWS)
  const limitNote = rows.length > MAX_ROWS ? `; the ${part} ${MAX_ROWS} of ${countText(rows.length)} rows` : ''
  return table({
    caption: `Repeats are collapsed${limitNote}`,
    head: ['time', 'server', 'event', 'message', 'line'],
    rows: shownRows.map(timelineCells),
  })
}

function timelineCells({ time, event, text }: TimelineRow): readonly Content[] {
  const clock = time === null ? null : html`<span style="white-space:nowrap">${preciseClockText(time)}</span>`
  if (event === undefined) return [clock, null, html`<span class="bad state">${text}</span>`, null, null]
  const directoryAndName = event.file.split('/').slice(-2).join('/')
  return [clock, event.server, text, event.message, code(`${directoryAndName}:${event.line}`)]
}
