import { basename } from 'node:path'
import type { ChangeResult, Loss, PlanResult } from '../../support/change.ts'
import { groupBy } from '../../support/group.ts'
import { hex64 } from '../../support/hex.ts'
import { plural } from '../../support/plural.ts'
import { findingText } from './findings.ts'
import { printable, type Style } from './style.ts'

const SHOWN_ZNODES = 20
const SHOWN_DELETIONS = 10

/** Check names are fixed in the JSON output. Text output shows these ones in standard terms. */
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

/** What will be done, what it costs, how to go back; or why it is refused. */
export function planText({ plan, refused, findings }: PlanResult, style: Style): string {
  const found = findings.map((finding) => findingText(finding, style)).join('')
  if (refused !== null) {
    const example = refused.counterexample === null ? '' : `  ${exampleText(refused.counterexample)}\n`
    // A command must end its line, so that it can be copied.
    const separator = refused.why.includes('run: ') ? '\n  ' : ' '
    const why = `${style.color.red('refused')}: ${printable(refused.why)}${separator}(${refused.code})`
    return `${found}${stepsText(plan, style)}${why}\n${example}Nothing was changed.\n`
  }
  if (plan.steps.length === 0) return `${found}Nothing to do.\n`
  return `${found}${stepsText(plan, style)}`
}

/** Empty without steps. */
function stepsText(plan: PlanResult['plan'], style: Style): string {
  if (plan.steps.length === 0) return ''
  const width = Math.max(...plan.steps.map(({ action }) => action.length))
  const isLongPurge = plan.kind === 'data purge' && plan.steps.length > SHOWN_DELETIONS
  const steps = isLongPurge
    ? purgeLines(plan.steps)
    : plan.steps.map(
        ({ n, action, target, detail }) =>
          `  ${n}. ${action.padEnd(width)}  ${printable(target)}  ${printable(detail)}\n`,
      )
  return [
    `${style.color.bold(`Plan: ${plan.kind}`)}\n`,
    ...steps,
    ...(plan.notes ?? []).map((note) => `  note:  ${printable(note)}\n`),
    `  loses: ${plan.kind.startsWith('znode ') ? lostZnodesText(plan.loses) : lossText(plan.loses)}\n`,
    `  undo:  ${printable(plan.undo)}\n`,
  ].join('')
}

/** One line for the snapshots and one for the logs, each of which a purge deletes oldest first. */
function purgeLines(steps: PlanResult['plan']['steps']): readonly string[] {
  return [...groupBy(steps, ({ target }) => basename(target).split('.')[0]!)].map(([kind, files]) => {
    const [first, last] = [files[0]!.target, files.at(-1)!.target]
    const range = files.length === 1 ? first : `${first} to ${basename(last)}`
    return `  delete ${plural(files.length, kind)}: ${printable(range)}\n`
  })
}

/** What was verified, a line for each. */
export function checksText(verified: ChangeResult['verified'], style: Style): string {
  return verified
    .map(({ check, ok, detail }) => {
      const sign = ok === null ? 'not checked' : ok ? style.color.green('verified') : style.color.red('FAILED')
      const label = CHECK_LABELS.get(check) ?? check
      const name = detail.startsWith(`${label}: `) ? '' : `${label}: `
      return `${sign}: ${name}${printable(detail)}\n`
    })
    .join('')
}

export function changeText({ stepsDone, verified, undo, stopped }: ChangeResult, style: Style): string {
  const checks = checksText(verified, style)
  const back = undo === null ? '' : `undo with: ${printable(undo)}\n`
  const steps = `${stepsDone} ${stepsDone === 1 ? 'step' : 'steps'}`
  if (stopped === undefined) return `${style.color.green('done')}: ${steps}\n${checks}${back}`
  const when = stopped.step === undefined ? `after ${steps}` : `in step ${stopped.step}`
  const why = `${style.color.red('stopped')} ${when}: ${printable(stopped.why)} (${stopped.code})\n`
  return `${why}${style.color.dim('→')} ${printable(stopped.hint)}\n${checks}${back}`
}

function lossText({ txns, firstZxid, lastZxid, znodes, bytes }: Loss): string {
  if (txns === 0 && bytes === 0 && znodes.length === 0 && firstZxid === null) return 'nothing'
  // across epochs nobody knows how many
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
