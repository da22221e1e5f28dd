/* The steps of a change to a member. The plan shows this list, and apply.ts runs it. */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import type { PlanStep } from '../../support/change.ts'

/** `shown` are the lines of the plan. A put has one for each file, and a start has none if zkops only waits for it. */
export type MemberStep = { readonly shown: readonly Omit<PlanStep, 'n'>[] } & (
  | { readonly kind: 'export'; write(): Promise<void> }
  | { readonly kind: 'stop'; readonly command: MemberAction }
  | { readonly kind: 'put' }
  | { readonly kind: 'start'; readonly commands: readonly MemberAction[] }
  | { readonly kind: 'verify' }
)

export const shownSteps = (steps: readonly MemberStep[]): MemberStep['shown'] => steps.flatMap(({ shown }) => shown)
