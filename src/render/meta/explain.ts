import type { Explanation } from '../../operations/meta/explain.ts'
import type { Style } from '../common/style.ts'

/** Formats the full explanation of one finding code. */
export function explanationText(explanation: Explanation, style: Style): string {
  const { bold, dim } = style.color
  const lines = [
    `${bold(explanation.code)}: ${explanation.summary}`,
    '',
    `${bold('Usual cause')}  ${explanation.cause}`,
    `${bold('Evidence')}     ${explanation.evidence}`,
    `${bold('Remedy')}       ${explanation.remedy}`,
    dim(`Source       ${explanation.source}`),
  ]
  if (explanation.alternatives !== undefined) {
    lines.push(
      '',
      `The same message can also mean ${explanation.alternatives.join(', ')}.`,
      'Run "zkops diagnose LOG DATA_DIR" to tell them apart.',
    )
  }
  return `${lines.join('\n')}\n`
}

export function explanationList(explanations: readonly Explanation[]): string {
  const width = Math.max(...explanations.map(({ code }) => code.length))
  return explanations.map(({ code, summary }) => `${code.padEnd(width)}  ${summary}\n`).join('')
}
