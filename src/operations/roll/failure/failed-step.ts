/* Describes the step at which a roll has stopped, and builds the common parts of its report. */

import type { RollMember, RollView } from '../../../change/restart/view.ts'
import type { Stopped } from '../../../support/change.ts'
import type { ZkopsError } from '../../../support/errors.ts'
import type { Attempt } from '../step.ts'
import type { ReplacedFile, Rollback, RollPhase, RollWork } from '../work.ts'

export interface Failure {
  readonly result: { readonly stopped: Stopped; readonly rollback?: Rollback }
  /** The member was rolled back, and works as it did before. */
  readonly isUndone?: boolean
}

export interface FailedStep {
  readonly error: ZkopsError
  readonly attempt: Attempt
  /** The member and the ensemble after the failure. */
  readonly member: RollMember
  readonly view: RollView
  /** The file that the step has replaced, if any. */
  readonly file: ReplacedFile | undefined
}

export const phaseOf = ({ n }: Attempt, { kind, steps }: RollWork): RollPhase => kind.phases[steps[n - 1]!.phase]!

export const RESUME_ADVICE = 'Once the cause is fixed, resume with: zkops roll resume'

/** Once a roll has begun, a failure is reported as a stop: `server.timeout` becomes `stopped.timeout`, for example. */
export function stoppedBy(error: ZkopsError, attempt: Attempt | undefined, hint: string): Stopped {
  const stopped = { code: error.code.replace(/^(refused|server|environment)/, 'stopped'), why: error.message, hint }
  return attempt === undefined ? stopped : { ...stopped, step: attempt.n }
}

/** An error's hint, punctuated so that more sentences can be appended. For a failed command, it is the output. */
export function hintOf({ hint }: ZkopsError): string {
  return hint === undefined ? '' : `${hint.replace(/(?<![.?])$/, '.')} `
}
