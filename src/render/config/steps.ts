import { numberedSteps } from '../common/steps.ts'

/** Formats manual steps as a numbered list. Returns an empty string if there are none. */
export function stepsText(title: string, steps: readonly string[]): string {
  if (steps.length === 0) return ''
  return `${title}:\n${numberedSteps(steps)}`
}
