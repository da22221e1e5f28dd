/* Renders a simulated plan as a diagram with one row per membership, and reports its problems. */

import type { SimulatedStep, SimulateResult } from '../../operations/quorum/simulate.ts'
import { NEEDED_SUFFIX } from '../../quorum/counterexample.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

const METHOD_TEXTS = { files: 'by editing files and restarting one at a time', reconfig: 'by reconfig' } as const

export function simulationText(result: SimulateResult, style: Style): string {
  return [
    diagramText(result, style),
    verdictText(result, style),
    otherMethodText(result, style),
    safeSequenceText(result, style),
  ].join('')
}

/** One row per step and one column per server. An arrow marks the step at which an unsafe plan fails. */
function diagramText({ names, steps, example: failurePoint }: SimulateResult, style: Style): string {
  const { color } = style
  const ids = Object.keys(names)
  const head = ['', ...ids.map((id) => printable(names[id]!)), 'QUORUM', 'CAN LOSE']
  const rows = steps.map((step) => [
    step.action === 'now' ? 'now' : `${step.n}. ${step.action}`,
    ...step.servers.map((server) => serverSymbol(server, style)),
    step.needed.replace(NEEDED_SUFFIX, ''),
    // `survives` is the number of failures tolerated after the step, or -1 if the ensemble does not serve.
    step.survives < 0 ? 'no quorum' : String(step.survives),
  ])
  const [headLine, ...lines] = columns([head, ...rows])
  const arrow = style.unicode ? '  ← here' : '  <- here'
  const stepLines = lines.map((line, i) => (failurePoint?.step === i ? line + color.red(arrow) : line))
  return `${[color.bold(headLine), ...stepLines, color.dim(legend(style))].join('\n')}\n`
}

function verdictText({ safe, method, failures, counterexample }: SimulateResult, { color }: Style): string {
  const methodText = method === null ? '' : ` ${METHOD_TEXTS[method]}`
  if (safe) return `${color.green('safe')}${methodText}: at every point of every step, ${failuresText(failures)}\n`
  // An unsafe plan always comes with a counterexample.
  return `${color.red('unsafe')}${methodText}: ${printable(counterexample!)}\n`
}

function safeSequenceText({ instead: safeSequence }: SimulateResult, { unicode }: Style): string {
  if (safeSequence === null) return ''
  const separator = unicode ? ' → ' : ' -> '
  return `safe sequence of file edits: ${safeSequence.join(separator)}\n`
}

function failuresText(failureCount: number): string {
  if (failureCount === 0) return 'assuming no failures'
  return failureCount === 1 ? 'with any one failure' : `with any ${failureCount} failures`
}

/** The symbol of a server in the diagram, as `legend` explains it. A null role means that it is not a member. */
function serverSymbol({ role, runs: isRunning }: SimulatedStep['servers'][number], { unicode }: Style): string {
  if (role === null) return unicode ? '·' : '.'
  if (!isRunning) return unicode ? '✗' : 'x'
  if (role === 'observer') return unicode ? '○' : 'o'
  return unicode ? '●' : '*'
}

function legend({ unicode }: Style): string {
  return unicode ? '● voter  ○ observer  ✗ down  · not a member' : '* voter  o observer  x down  . not a member'
}

/** Reports whether the other method (files or reconfig) would be safe. */
function otherMethodText({ method, methods }: SimulateResult, { color }: Style): string {
  if (methods === null) return ''
  const otherMethod = method === 'files' ? 'reconfig' : 'files'
  const { safe, counterexample } = methods[otherMethod]
  if (safe) return `${color.green('safe')} ${METHOD_TEXTS[otherMethod]}\n`
  return `${color.red('unsafe')} ${METHOD_TEXTS[otherMethod]}: ${printable(counterexample!)}\n`
}
