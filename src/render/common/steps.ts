import { printable } from './style.ts'

/** Formats manual steps as a numbered list. The further lines of a step have the indentation of a Compose variable. */
export function numberedSteps(steps: readonly string[]): string {
  return steps.map((step, i) => `  ${i + 1}. ${step.split('\n').map(printable).join('\n      ')}\n`).join('')
}
