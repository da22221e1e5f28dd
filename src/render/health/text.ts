/* The text of `health check`: the status, the changes since the last run, the findings and the members. */

import { nameList } from '../../ensemble/network/model.ts'
import type { FaultChange } from '../../operations/health/changes.ts'
import type { HealthResult } from '../../operations/health/check.ts'
import { DAY_MS, HOUR_MS, spanText } from '../../support/duration.ts'
import { findingsText } from '../common/findings.ts'
import { printable, STATUS_COLORS, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'
import { ensembleSentence } from '../ensemble/sentence.ts'
import { colorByState, MEMBER_HEAD, memberCells } from '../ensemble/status.ts'
import { isSetupLimit, notCheckedLines, notCheckedSummary } from './not-checked.ts'

export function healthText(result: HealthResult, style: Style): string {
  return [
    `${style.color.bold(printable(result.ensemble))}: ${statusText(result, style)}: ${ensembleSentence(result)}\n`,
    silenceText(result),
    changesText(result),
    style.verbose ? fullChecksText(result, style) : briefChecksText(result, style),
    restartText(result),
    memberTable(result, style),
    result.next === undefined || hasRecovered(result) ? '' : `next: ${printable(result.next)}\n`,
  ].join('')
}

/** Whether --changes has found only the ends of faults, and no silence is active. */
function hasRecovered({ status, silence, changes }: HealthResult): boolean {
  if (status !== 'ok' || silence !== null || !changes) return false
  return changes.every(({ kind }) => kind === 'ended')
}

function statusText(result: HealthResult, { color }: Style): string {
  if (hasRecovered(result)) return color.green('RECOVERED')
  return color[STATUS_COLORS[result.status]](result.status.toUpperCase())
}

/** One line such as `restart: servers 1, 2 can restart (unchanged); server 3 cannot`. */
function restartText({ restart }: HealthResult): string {
  const members = restart?.members ?? []
  if (members.every(({ answer }) => answer === 'unknown')) return ''
  const groups = Map.groupBy(members, ({ answer, proof }) => RESTART_PHRASES[answer] + (proof ? ` (${proof})` : ''))
  const clauses = [...groups].map(([phrase, group]) => `${nameList(group.map(({ member }) => member))} ${phrase}`)
  return `restart: ${printable(clauses.join('; '))}\n`
}

const RESTART_PHRASES = { yes: 'can restart', no: 'cannot restart', unknown: 'not proven' }

function silenceText({ silence }: HealthResult): string {
  if (silence === null) return ''
  return `planned work by ${printable(silence.by)}, whose effects are excused until ${silence.until}: ${printable(silence.why)}\n`
}

function fullChecksText(result: HealthResult, style: Style): string {
  const passed = passedRules(result)
  const passedLine = passed.length === 0 ? '' : `passed: ${passed.join(', ')}\n`
  return findingsText(result.findings, style, passed.length) + linesText(notCheckedLines(result.checks)) + passedLine
}

function briefChecksText(result: HealthResult, style: Style): string {
  const findings = result.findings.filter((finding) => !isSetupLimit(finding))
  return findingsText(findings, style, passedRules(result).length) + linesText(notCheckedSummary(result))
}

function passedRules({ checks }: HealthResult): string[] {
  return checks.filter(({ status }) => status === 'ok').map(({ code }) => code.slice('health.'.length))
}

const linesText = (lines: readonly string[]): string => lines.map((line) => `${printable(line)}\n`).join('')

const NO_STATE_NOTICE = 'No state is kept, so every run reports every fault. Pass --state with a writable file.\n'

/** `changes` is absent unless it was requested, and null if there is no state to compare with. */
function changesText({ changes = [] }: HealthResult): string {
  return changes === null ? NO_STATE_NOTICE : changes.map(changeText).join('')
}

/** One line such as `ended: CODE (server 2) since TIME, lasted 12 min`. The time is cut to whole seconds. */
function changeText({ kind, code, member, subject, since, durationMs, times }: FaultChange): string {
  const place = [member && `server ${member}`, subject].filter(Boolean).join(', ')
  const title = place === '' ? `${kind}: ${code}` : `${kind}: ${code} (${place})`
  const start = `${kind === 'event' ? 'seen at' : 'since'} ${since.replace(/\.\d+/, '')}`
  const singleOccurrenceLabel = kind === 'ended' ? 'lasted' : 'for'
  const durationLabel = times > 1 ? `${times} times in` : singleOccurrenceLabel
  const duration = durationMs === 0 ? '' : `, ${durationLabel} ${durationText(durationMs)}`
  const notice = kind === 'recurring' ? '; it comes and goes, and is not reported at every turn' : ''
  return `${printable(title)} ${start}${duration}${notice}\n`
}

const MINUTE_MS = 60_000

/** `40 s`, `12 min`, `1 h 55 min` or `3 d 4 h`. */
function durationText(ms: number): string {
  // `spanText` shows only the largest unit, so the remainder of the hour or day is formatted separately.
  const remainderMs = ms % (ms < DAY_MS ? HOUR_MS : DAY_MS)
  const hasOneUnit = ms < HOUR_MS || remainderMs < MINUTE_MS
  return hasOneUnit ? spanText(ms) : `${spanText(ms)} ${spanText(remainderMs)}`
}

/** Uses `columnsText`, because the table library behind `tableText` would take a tenth of the time of a check. */
function memberTable({ members }: HealthResult, style: Style): string {
  const paint = (text: string, column: number) =>
    MEMBER_HEAD[column] === 'state' ? colorByState(text, text, style) : text
  const rows = members.map((member) => memberCells(member).map(printable).map(paint))
  return columnsText([MEMBER_HEAD.map((text) => style.color.bold(text)), ...rows])
}
