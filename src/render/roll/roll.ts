import type { Changes } from '../../change/ensemble/status.ts'
import { nameList } from '../../ensemble/network/model.ts'
import type { ConfigDiff } from '../../operations/roll/config-diff.ts'
import type { PhaseDiff } from '../../operations/roll/tls.ts'
import type { RollApplied } from '../../operations/roll/work.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'
import { secondsText } from '../../support/duration.ts'
import { groupBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { findingsText, hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'

export type RollResult = (PlanResult | ChangeResult) & Partial<Pick<RollApplied, 'members' | 'timing' | 'rollback'>>

/** A timing breakdown. Only --verbose prints it, because the progress lines show the time of each member. */
export function rollTimingText(result: object, style: Style): string {
  if (!style.verbose || !('timing' in result)) return ''
  const { members, timing } = result as RollApplied
  const lines = members.map(
    ({ id, state, commandsMs, readyMs }) =>
      `  server ${id} (${state}): commands took ${secondsText(commandsMs)}, serving ${secondsText(readyMs)} later\n`,
  )
  const share = Math.round(timing.waitedShare * 100)
  const totalText = `${secondsText(timing.totalMs)} in total, ${share} % of it in commands, waits and pauses`
  return `${lines.join('')}${style.color.dim(totalText)}\n`
}

export function rollStatusText({ ensemble, changes, findings }: Changes, style: Style): string {
  const findingsOutput = findingsText(findings, style)
  if (changes.length === 0 && !findings.some(({ code }) => code === 'journal.unreadable')) {
    return `${findingsOutput}There is no unfinished roll of ${printable(ensemble)}.\n`
  }
  const blocks = changes.map(({ id, kind, startedAt, by, running, outcome, steps, failure, resume }) => {
    const stateText = outcome ?? (running === true ? 'running' : 'unfinished')
    const head = `${style.color.bold(printable(id))}  ${kind}, started ${startedAt} by ${printable(by)}: ${stateText}\n`
    const label = (state: string): string => (state === 'unknown' ? 'begun' : state).padEnd(6)
    const rows = steps.map(({ n, target, state }) => `  ${n}. ${label(state)}  ${printable(target)}\n`)
    const reason =
      failure === null || outcome !== null ? '' : `  ${style.color.red('stopped')}: ${printable(failure)}\n`
    const next = resume === null ? '' : `  resume: ${printable(resume)}\n`
    return `${head}${rows.join('')}${reason}${next}`
  })
  return `${findingsOutput}${blocks.join('\n')}`
}

/** Prints each changed setting once for all members that share the change. --verbose prints a diff per file. */
export function configDiffsText(files: readonly (ConfigDiff | PhaseDiff)[], style: Style): string {
  if (style.verbose) return files.map((diff) => linesText(diff, style)).join('')
  const changes = files.flatMap((diff) =>
    changesOf(diff).map((text) => ({ id: diff.id, subject: subjectOf(diff), text })),
  )
  const rows = [...groupBy(changes, ({ subject, text }) => subject + text).values()].map((group) => ({
    head: `${group[0]!.subject} of ${nameList(group.map(({ id }) => String(id)))}:`,
    text: group[0]!.text,
  }))
  const blocks = [...groupBy(rows, ({ head }) => head)].map(
    ([head, group]) => `${style.color.bold(head)}\n${group.map(({ text }) => `  ${printable(text)}\n`).join('')}`,
  )
  const others = files.reduce((sum, diff) => sum + otherLines(diff), 0)
  return blocks.join('') + (others === 0 ? '' : hiddenText(plural(others, 'other changed line'), style))
}

const UNCHANGED = 'the file is unchanged, but the member needs a restart to apply it'

const phaseOf = (diff: ConfigDiff | PhaseDiff): string => ('phase' in diff ? `phase ${diff.phase}, ` : '')

const subjectOf = (diff: ConfigDiff | PhaseDiff): string => (diff.isLauncher ? 'JVM flags' : `${phaseOf(diff)}zoo.cfg`)

function changesOf({ settings, lines, isLauncher }: ConfigDiff): readonly string[] {
  if (isLauncher && settings.length === 0) return []
  if (settings.length === 0) return [lines.length === 0 ? UNCHANGED : 'no setting changes its value']
  return settings.map(({ key, before, after, default: defaultValue }) => {
    const unset = defaultValue === null ? 'not set' : `not set (default: ${defaultValue})`
    return `${key}: ${before ?? unset} → ${after ?? unset}`
  })
}

/** Counts the changed lines that belong to no changed setting, such as comments and moved lines. */
function otherLines({ settings, lines, isLauncher }: ConfigDiff): number {
  if (isLauncher) return 0
  return Math.max(0, lines.length - settings.flatMap(({ before, after }) => [before ?? [], after ?? []].flat()).length)
}

/** Formats the changed lines as a unified diff without context. */
function linesText(diff: ConfigDiff | PhaseDiff, style: Style): string {
  const head = style.color.bold(`${phaseOf(diff)}server ${diff.id}: ${printable(diff.file)}`)
  const rows = diff.lines.map(
    ({ sign, text }) => `${style.color[sign === '-' ? 'red' : 'green'](sign + printable(text))}\n`,
  )
  return `${head}\n${rows.length === 0 ? `  ${UNCHANGED}\n` : rows.join('')}`
}
