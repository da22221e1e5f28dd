/* Renders a simulated plan as a diagram with one row per membership, and reports its problems. */

import type { SimulatedStep, SimulateResult } from '../../operations/quorum/simulate.ts'
import { NEEDED_SUFFIX } from '../../quorum/counterexample.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

const METHODS = { files: 'by editing files and restarting one at a time', reconfig: 'by reconfig' } as const

export function simulationText(result: SimulateResult, style: Style): string {
  const { color } = style
  const { safe, counterexample, failures, method, instead, example } = result
  const ids = Object.keys(result.names)
  const head = ['', ...ids.map((id) => printable(result.names[id]!)), 'QUORUM', 'CAN LOSE']
  const rows = result.steps.map((step) => [
    step.action === 'now' ? 'now' : `${step.n}. ${step.action}`,
    ...step.servers.map((server) => mark(server, style)),
    step.needed.replace(NEEDED_SUFFIX, ''),
    step.survives < 0 ? 'no quorum' : String(step.survives),
  ])
  const [title, ...lines] = columns([head, ...rows])
  const arrow = style.unicode ? '  ← here' : '  <- here'
  const diagram = lines.map((line, i) => `${line}${example?.step === i ? color.red(arrow) : ''}\n`).join('')

  const separator = style.unicode ? ' → ' : ' -> '
  const methodText = method === null ? '' : ` ${METHODS[method]}`
  const verdict = safe
    ? `${color.green('safe')}${methodText}: at every point of every step, ${failuresText(failures)}\n`
    : `${color.red('unsafe')}${methodText}: ${printable(counterexample!)}\n`
  return [
    `${color.bold(title)}\n${diagram}`,
    `${color.dim(legend(style))}\n`,
    verdict,
    otherText(result, style),
    instead === null ? '' : `safe sequence of file edits: ${instead.join(separator)}\n`,
  ].join('')
}

function failuresText(failures: number): string {
  if (failures === 0) return 'assuming no failures'
  return failures === 1 ? 'with any one failure' : `with any ${failures} failures`
}

function mark({ role, runs }: SimulatedStep['servers'][number], { unicode }: Style): string {
  if (role === null) return unicode ? '·' : '.'
  if (!runs) return unicode ? '✗' : 'x'
  if (role === 'observer') return unicode ? '○' : 'o'
  return unicode ? '●' : '*'
}

function legend({ unicode }: Style): string {
  return unicode ? '● voter  ○ observer  ✗ down  · not a member' : '* voter  o observer  x down  . not a member'
}

/** Reports whether the other method (files or reconfig) would be safe. */
function otherText({ method, methods }: SimulateResult, { color }: Style): string {
  if (methods === null) return ''
  const other = method === 'files' ? 'reconfig' : 'files'
  const { safe, counterexample } = methods[other]
  if (safe) return `${color.green('safe')} ${METHODS[other]}\n`
  return `${color.red('unsafe')} ${METHODS[other]}: ${printable(counterexample!)}\n`
}
