/* Renders a simulated plan as a diagram with one row per membership, and reports its problems. */

import type { SimulatedStep, SimulateResult } from '../../operations/quorum/simulate.ts'
import { NEEDED_SUFFIX } from '../../quorum/counterexample.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

const METHOD_TEXTS = { files: 'by editing files and restarting one at a time', reconfig: 'by reconfig' } as const

export function simulationText(result: SimulateResult, style: Style): string {
  const { color } = style
  const { safe, counterexample, failures: failureCount, method, instead: safeSequence, example: failurePoint } = result

  const ids = Object.keys(result.names)
  const head = ['', ...ids.map((id) => printable(result.names[id]!)), 'QUORUM', 'CAN LOSE']
  const rows = result.steps.map((step) => [
    step.action === 'now' ? 'now' : `${step.n}. ${step.action}`,
    ...step.servers.map((server) => serverSymbol(server, style)),
    step.needed.replace(NEEDED_SUFFIX, ''),
    // `survives` is the number of failures tolerated after the step, or -1 if the ensemble does not serve.
    step.survives < 0 ? 'no quorum' : String(step.survives),
  ])
  const [headLine, ...lines] = columns([head, ...rows])
  const arrow = style.unicode ? '  ← here' : '  <- here'
  const diagram = lines.map((line, i) => `${line}${failurePoint?.step === i ? color.red(arrow) : ''}\n`).join('')

  const separator = style.unicode ? ' → ' : ' -> '
  const methodText = method === null ? '' : ` ${METHOD_TEXTS[method]}`
  // An unsafe plan always comes with a counterexample.
  const verdict = safe
    ? `${color.green('safe')}${methodText}: at every point of every step, ${failuresText(failureCount)}\n`
    : `${color.red('unsafe')}${methodText}: ${printable(counterexample!)}\n`
  return [
    `${color.bold(headLine)}\n${diagram}`,
    `${color.dim(legend(style))}\n`,
    verdict,
    otherMethodText(result, style),
    safeSequence === null ? '' : `safe sequence of file edits: ${safeSequence.join(separator)}\n`,
  ].join('')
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
