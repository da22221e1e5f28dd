import type { ManualStep } from '../../operations/reconfig/enable/manual-steps.ts'
import { printable } from '../common/style.ts'

/** Numbered instructions, with each zoo.cfg setting on a line of its own for copying. */
export function manualStepsText(steps: readonly ManualStep[]): string {
  if (steps.length === 0) return ''
  const rows = steps.flatMap(({ instruction, lines }, i) => [
    `  ${i + 1}. ${printable(instruction)}\n`,
    ...lines.map((line) => `       ${printable(line)}\n`),
  ])
  return `Manual steps:\n${rows.join('')}`
}
