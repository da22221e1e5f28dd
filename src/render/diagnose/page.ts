/* The HTML report of `diagnose`: the likely cause, a lane per member, and the evidence. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { clockText, countText, preciseClockText } from '../common/amounts.ts'
import { findingLocations } from '../common/findings.ts'
import { jsonText } from '../common/json.ts'
import { type Content, html, type Markup } from '../html/markup.ts'
import { code, type Page, pageText, SEVERITY_TONES, section, table } from '../html/page.ts'
import { fullRange, incidentRange } from './incident.ts'
import { LANE_STYLE, laneChart } from './lanes.ts'
import { currentStateText, routineCount } from './present.ts'
import { causeHeading, NOTHING_EXAMINED, noCauseText, unexplainedText, zoneNotes } from './summary.ts'
import { nextText, whenText, withoutRepeats } from './text.ts'
import { type TimelineRow, timelineRows } from './timeline.ts'

const MAX_ROWS = 1000

export function diagnosePage(original: DiagnoseResult, pageInfo: ReportOrigin): string {
  // The page names archives instead of their temporary directories.
  const result: DiagnoseResult = JSON.parse(withArchivePaths(jsonText(original), 'json'))
  const { findings, servers, events, leaderless } = result
  const notes = zoneNotes(result).map((note) => html`<p class="note">${note}</p>`)
  const full = fullRange(result)
  const incident = incidentRange(result)
  const rows = timelineRows(result)
  const start = incident && new Date(incident.from).toISOString()
  const found = start === undefined ? 0 : rows.findIndex(({ time }) => time !== null && time >= start)
  const first = Math.max(0, found)
  const members = currentStateText(result)?.members ?? []
  const isHistory = ({ past }: DiagnosisFinding): boolean => past === true && findings[0]!.past !== true
  const steps = result.recovery.map(({ why, command, manual }) => html`<li>${why}: ${manual ?? code(command!)}</li>`)
  const chartTitle = incident ? 'Members during the incident' : 'Members over time'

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
    sections: [
      section(
        'State now',
        members.length === 0 ? null : html`<ul>${members.map((line) => html`<li>${line}</li>`)}</ul>`,
      ),
      full ? section(chartTitle, laneChart(result, incident ?? full), notes) : null,
      section('Findings', findingList(findings.filter((finding) => !isHistory(finding)))),
      section('Recovery', steps.length === 0 ? null : html`<ol>${steps}</ol>`),
      section('Earlier incidents, which have recovered', findingList(findings.filter(isHistory))),
      section('Servers', serverTable(result)),
      section('Timeline', timelineTable(rows.slice(first), incident === undefined ? 'last' : 'first')),
      section('Before the incident', timelineTable(rows.slice(0, first), 'last')),
      full && incident ? section('Members over the whole time', laneChart(result, full)) : null,
    ],
  }
  return pageText(page, pageInfo)
}

function verdictOf(result: DiagnoseResult): Page['verdict'] {
  const now = currentStateText(result)
  const cause = causeVerdict(result)
  if (now === undefined) return cause
  return { tone: cause.tone, label: now.verdict, sentence: `${cause.label} ${cause.sentence}` }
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
    sentence: [noCauseText(result), unexplainedText(result), routine && `${routine}.`].filter(Boolean).join(' '),
  }
}

function findingList(findings: readonly DiagnosisFinding[]): Content {
  return findings.length === 0 ? null : html`<ul class="findings">${withoutRepeats(findings).map(findingItem)}</ul>`
}

function findingItem(finding: DiagnosisFinding): Markup {
  const { severity, message, source, file, line, excerpt, alternatives, consequenceOf, remedy, next } = finding
  const { zxid: _zxid, file: _file, ...rest } = finding
  const withoutZxid = file ? { ...rest, file } : rest
  const locations = source === 'log' ? [whenText(finding)] : findingLocations(withoutZxid)
  const detail = (label: string, content: Content | undefined): Content =>
    content === undefined ? null : html`<p class="remedy"><b>${label}</b> ${content}</p>`
  return html`<li class="${SEVERITY_TONES[severity]}"><p><strong>${severity}</strong> ${code(finding.code)} <span class="places">${locations.join(', ')}</span></p>
<p>${message}</p>
${detail('Evidence', excerpt && code(`${file}:${line}: ${excerpt}`))}
${detail('Probably caused by', consequenceOf && code(consequenceOf))}
${detail('The log alone does not distinguish this from', alternatives && code(alternatives.join(', ')))}
${consequenceOf === undefined ? [detail('Remedy', remedy), detail('Next', next && code(nextText(finding)!))] : null}</li>
`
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

function timelineTable(rows: readonly TimelineRow[], part: 'first' | 'last'): Content {
  const noWrap = (text: string): Markup => html`<span style="white-space:nowrap">${text}</span>`
  return table({
    caption: `Repeats are collapsed${rows.length > MAX_ROWS ? `; the ${part} ${MAX_ROWS} of ${countText(rows.length)} rows` : ''}`,
    head: ['time', 'server', 'event', 'message', 'line'],
    rows: (part === 'first' ? rows.slice(0, MAX_ROWS) : rows.slice(-MAX_ROWS)).map(({ time, event, text }) => [
      time && noWrap(preciseClockText(time)),
      event?.server ?? null,
      event === undefined ? html`<span class="bad state">${text}</span>` : text,
      event?.message ?? null,
      event === undefined ? null : code(`${event.file.split('/').slice(-2).join('/')}:${event.line}`),
    ]),
  })
}
