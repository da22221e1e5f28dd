import type { Changes } from '../../change/ensemble/status.ts'
import type { RollApplied } from '../../operations/roll/work.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'
import { secondsText } from '../../support/duration.ts'
import { findingsText } from '../common/findings.ts'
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
    const resumeLine = resume === null ? '' : `  resume: ${printable(resume)}\n`
    return `${head}${rows.join('')}${reason}${resumeLine}`
  })
  return `${findingsOutput}${blocks.join('\n')}`
}
