import type { Problem } from '../verdict/verdict.ts'

/** Whether a read returned the reason for its failure instead of the contents. */
export function isProblem(result: object | Problem | undefined): result is Problem {
  return typeof result === 'string'
}
