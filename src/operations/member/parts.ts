/* Applies a plan that consists of several changes. The same command continues it after an interruption. */
import { type Applied, NOTHING_APPLIED } from '../../support/change.ts'
import { rethrowIfFatal } from '../../support/errors.ts'

export interface Part {
  /** The number of the plan's steps that this part completes. */
  readonly stepCount: number
  apply(): Promise<Applied>
}

export interface AppliedParts {
  /** The result of each part that was begun. */
  readonly results: readonly Applied[]
  /** The result of the last of them, with the step numbers of the whole plan. */
  readonly applied: Applied
}

/** An error of the first part is thrown. That of a later part stops the change, with `hint`. */
export async function applyParts(parts: readonly Part[], hint: string): Promise<AppliedParts> {
  const results: Applied[] = []
  let stepsDone = 0
  for (const part of parts) {
    const result = await part.apply().catch((error): Applied => {
      if (results.length === 0) throw error
      rethrowIfFatal(error)
      return { ...NOTHING_APPLIED, stopped: { code: error.code, why: error.message, hint } }
    })
    results.push(result)
    if (result.stopped !== undefined) {
      const { step } = result.stopped
      const stopped = step === undefined ? result.stopped : { ...result.stopped, step: stepsDone + step }
      return { results, applied: { ...result, stopped, stepsDone: stepsDone + result.stepsDone } }
    }
    stepsDone += part.stepCount
  }
  return { results, applied: { ...results.at(-1)!, stepsDone } }
}
