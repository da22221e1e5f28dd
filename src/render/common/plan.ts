import type { ChangeResult, Check, Loss, PlanResult } from '../../support/change.ts'
import { hex64 } from '../../support/hex.ts'
import { plural } from '../../support/plural.ts'
import { findingsText } from './findings.ts'
import { stepLines } from './steps.ts'
import { printable, type Style } from './style.ts'
import { hiddenText, statesLimit } from './verbose.ts'

const SHOWN_ZNODES = 20
const PASSED_NOTE = 'checked: '

/** Check names in the JSON output must not change. Text output replaces these names with standard terms. */
const CHECK_LABELS: ReadonlyMap<string, string> = new Map([
  ['the next start', 'next startup'],
  ['what it drops', 'data loss at startup'],
  ['the window', 'retention window'],
  ['the release', 'release'],
  ['meaning', 'settings'],
  ['proved complete', 'complete'],
  ['each has a new process', 'members restarted'],
  ['nobody else could change the ensemble', 'ensemble lock'],
  ['members speak plain with each other', 'quorum traffic is plaintext'],
  ['members speak TLS with each other, and refuse plain', 'quorum traffic uses TLS only'],
])

/** Formats a plan's steps, data loss and undo command, or the reason for its refusal. */
export function planText({ plan, refused, findings }: PlanResult, style: Style): string {
  const found = findingsText(findings, style)
  if (refused !== null) {
    const example = refused.counterexample === null ? '' : `  ${exampleText(refused.counterexample)}\n`
    // A command must end its line, so that it can be copied.
    const separator = refused.why.includes('run: ') ? '\n  ' : ' '
    const reason = `${style.color.red('refused')}: ${printable(refused.why)}${separator}(${refused.code})`
    return `${found}${stepsText(plan, style)}${reason}\n${example}Nothing was changed.\n`
  }
  if (plan.steps.length === 0) return `${found}Nothing to do.\n`
  return `${found}${stepsText(plan, style)}`
}

/** Returns an empty string if the plan has no steps. */
function stepsText(plan: PlanResult['plan'], style: Style): string {
  if (plan.steps.length === 0) return ''
  return [
    `${style.color.bold(`Plan: ${plan.kind}`)}\n`,
    ...stepLines(plan, style),
    ...noteLines(plan.notes ?? [], style),
    `  loses: ${plan.kind.startsWith('znode ') ? lostZnodesText(plan.loses) : lossText(plan.loses)}\n`,
    `  undo:  ${printable(plan.undo)}\n`,
  ].join('')
}

/** Plan notes report assumptions and unknowns, so they are printed. Those that list passed checks become a count. */
function noteLines(notes: readonly string[], style: Style): readonly string[] {
  const passed = style.verbose ? [] : notes.filter((note) => note.startsWith(PASSED_NOTE))
  const clauses = passed.flatMap((note) => note.replace(/\(.*?\)/g, '').split('; '))
  const count = clauses.filter((clause) => !statesLimit(clause)).length
  const lines = notes.filter((note) => !passed.includes(note)).map((note) => `  note:  ${printable(note)}\n`)
  return count === 0 ? lines : [...lines, hiddenText(`  note:  ${plural(count, 'pre-check')} passed`, style)]
}

/** Formats the checks after a change: failed checks, then skipped ones, then a count of the rest. */
export function checksText(verified: readonly Check[], style: Style): string {
  // POST7 is the instruction to stop a removed server.
  const isCounted = ({ ok, detail }: Check): boolean => ok === true && !statesLimit(detail) && !detail.includes('POST7')
  const shown = verified.filter((check) => style.verbose || !isCounted(check))
  const lines = [false, null, true].flatMap((ok) => shown.filter((check) => check.ok === ok))
  const counted = verified.length - shown.length
  const count = plural(counted, shown.some(({ ok }) => ok) ? 'more check' : 'check')
  const hidden = counted === 0 ? '' : hiddenText(`${style.color.green('verified')}: ${count} passed`, style)
  return lines.map((check) => checkLine(check, style)).join('') + hidden
}

function checkLine({ check, ok, detail }: Check, { color }: Style): string {
  const sign = ok === null ? 'not checked' : ok ? color.green('verified') : color.red('FAILED')
  const label = CHECK_LABELS.get(check) ?? check
  const name = detail.startsWith(`${label}: `) ? '' : `${label}: `
  return `${sign}: ${name}${printable(detail)}\n`
}

export function changeText({ stepsDone, verified, undo, stopped }: ChangeResult, style: Style): string {
  const checks = checksText(verified, style)
  const undoText = undo === null ? '' : `undo with: ${printable(undo)}\n`
  const steps = `${stepsDone} ${stepsDone === 1 ? 'step' : 'steps'}`
  if (stopped === undefined) return `${style.color.green('done')}: ${steps}\n${checks}${undoText}`
  const position = stopped.step === undefined ? `after ${steps}` : `in step ${stopped.step}`
  const reason = `${style.color.red('stopped')} ${position}: ${printable(stopped.why)} (${stopped.code})\n`
  return `${reason}${style.color.dim('→')} ${printable(stopped.hint)}\n${checks}${undoText}`
}

function lossText({ txns, firstZxid, lastZxid, znodes, bytes }: Loss): string {
  if (txns === 0 && bytes === 0 && znodes.length === 0 && firstZxid === null) return 'nothing'
  // The number of transactions is unknown if the range spans epochs.
  const count =
    txns === 0 && firstZxid !== null ? 'transactions' : `${txns} ${txns === 1 ? 'transaction' : 'transactions'}`
  const range =
    firstZxid === null
      ? ''
      : lastZxid === null
        ? ` from ${hex64(firstZxid)} on (total unknown)`
        : `, ${hex64(firstZxid)} to ${hex64(lastZxid)}`
  const shown = znodes.slice(0, SHOWN_ZNODES).map(printable).join(' ')
  const more = znodes.length > SHOWN_ZNODES ? ` and ${znodes.length - SHOWN_ZNODES} more` : ''
  const paths = znodes.length === 0 ? '' : `\n         znodes: ${shown}${more}`
  // A size of zero means that the size is unknown.
  return `${count}${range}${bytes === 0 ? '' : `, ${bytes} B`}${paths}`
}

/** A change to znodes drops no transactions. It loses the znodes that its undo cannot recreate. */
function lostZnodesText({ znodes }: Loss): string {
  if (znodes.length === 0) return 'no values'
  const more = znodes.length > SHOWN_ZNODES ? ' and more' : ''
  return `the ephemeral znodes ${znodes.slice(0, SHOWN_ZNODES).map(printable).join(' ')}${more}`
}

function exampleText(example: Readonly<Record<string, unknown>>): string {
  return Object.entries(example)
    .map(([key, value]) => `${key} ${printable(typeof value === 'bigint' ? hex64(value) : String(value))}`)
    .join(', ')
}
