import type { ChangeAborted } from '../../change/ensemble/abort.ts'
import type { ChangeStatus, Changes } from '../../change/ensemble/status.ts'
import { checksText } from '../common/checks.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'

export function reconfigStatusText({ ensemble, changes, findings }: Changes, style: Style): string {
  const findingsOutput = findingsText(findings, style)
  if (changes.length === 0 && findings.some(({ code }) => code === 'journal.unreadable')) return findingsOutput
  if (changes.length === 0) return `${findingsOutput}${style.color.bold(printable(ensemble))}: no unfinished change\n`
  return `${findingsOutput}${style.color.bold(printable(ensemble))}:\n${changes.map((change) => changeText(change, style)).join('')}`
}

function changeText(change: ChangeStatus, { color }: Style): string {
  const { id, kind, startedAt, by, running, outcome, steps, resume, undo } = change
  const state = outcome ?? (running === true ? 'running' : 'unfinished')
  const stateLabel = state === 'unfinished' ? color.yellow(state) : state
  const rows = steps.map((step) => `  ${step.n}. ${step.state.padEnd(7)}  ${printable(step.detail)}\n`)
  const resumeLine = resume === null ? '' : `  resume: ${printable(resume)}\n`
  return `${kind}, started ${startedAt} by ${printable(by)}: ${stateLabel} (${id})\n${rows.join('')}${resumeLine}  undo:   ${printable(undo)}\n`
}

export function abortedText({ ensemble, change, undo, verified = [] }: ChangeAborted, style: Style): string {
  if (change === null) return `${style.color.bold(printable(ensemble))}: no unfinished change\n`
  const undoText = undo === null ? 'Nothing to undo.' : `To undo the applied steps, run: ${printable(undo)}`
  return `${changeText(change, style)}${checksText(verified, { ...style, verbose: true })}${undoText}\n`
}
