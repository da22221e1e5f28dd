/*
 * The common protocol for changes: observe, plan, show, confirm, apply and verify, with an undo. An operation prepares
 * a Change from the current state. cli/change-command.ts shows the plan, asks for confirmation and applies it.
 */

import { bigintAsHex } from './bigint.ts'
import { type CodeName, ZkopsError } from './errors.ts'
import type { Finding } from './finding.ts'
import type { Count, PositiveInt } from './json-types.ts'
import type { SetupGap } from './setup-gaps.ts'
import { sha256 } from './sha256.ts'

export interface PlanStep {
  /** Starts at 1. */
  readonly n: PositiveInt
  /** One or two words, such as `write`, `quarantine` or `add server`. */
  readonly action: string
  readonly target: string
  readonly detail: string
  readonly reversible: boolean
}

export function reversibleStep(action: string, target: string, detail: string): Omit<PlanStep, 'n'> {
  return { action, target, detail, reversible: true }
}

export const MAX_LOSS_ZNODES = 1000

/** The exact data that a change discards. */
export interface Loss {
  readonly txns: Count
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  /** The znode paths in the lost transactions, up to 1000. */
  readonly znodes: readonly string[]
  readonly bytes: Count
  /** @description What else may be lost, but could not be determined. */
  readonly uncounted?: string
}

/** Use this only if a check or the construction of the change rules out a loss. Otherwise set `uncounted`. */
export const LOSES_NOTHING: Loss = { txns: 0, firstZxid: null, lastZxid: null, znodes: [], bytes: 0 }

export type PlanBase = Readonly<Record<string, unknown>>

export interface Plan<Base extends PlanBase = PlanBase> {
  /**
   * The SHA-256 hash of the fields below, so that identical plans have the same id.
   * @pattern ^sha256:[0-9a-f]{64}$
   */
  readonly id: string
  /** The command name, such as `log chop`. */
  readonly kind: string
  /** The state that the plan was computed from. */
  readonly base: Base
  readonly steps: readonly PlanStep[]
  readonly loses: Loss
  /** How to undo the change. */
  readonly undo: string
  /** @description How the input was interpreted, and what could not be checked. Not part of the id. */
  readonly notes?: readonly string[]
}

export interface Refusal {
  readonly code: string
  readonly why: string
  /** Evidence that the change would be unsafe. */
  readonly counterexample: Readonly<Record<string, unknown>> | null
  /** @description The steps that make the change in another way, in order. The further lines of a step are to be pasted. */
  readonly next?: readonly string[]
}

/** A refusal with the code `refused.NAME`, which must be declared in codes/. */
export function refusal(
  name: CodeName<'refused'>,
  reason: string,
  counterexample: Refusal['counterexample'] = null,
): Refusal {
  return { code: `refused.${name}`, why: reason, counterexample }
}

/** Turns a refusal into an error, for a check that is repeated after the plan was confirmed. */
export function throwIfRefused(refused: Refusal | null | undefined): void {
  if (refused != null) throw new ZkopsError(refused.code as 'refused', refused.why)
}

export interface Check {
  readonly check: string
  readonly ok: boolean | null
  readonly detail: string
  /** @description What this setup lacks for the check or a part of it. Absent if it was skipped for another reason. */
  readonly gap?: SetupGap
  /** @description True if the detail of a passed check is worth reading, because it names a limit or a remaining step. */
  readonly isNotable?: boolean
  /** @description For a reminder: the step that is specific to this run. */
  readonly next?: string | undefined
}

/** The result of applying a plan. */
export interface Applied {
  readonly stepsDone: Count
  readonly verified: readonly Check[]
  readonly journal: string | null
  /** The command that undoes the change. */
  readonly undo: string | null
  /** @description Why the change stopped in a safe, resumable state. Present if outcome is stopped. */
  readonly stopped?: Stopped
}

export const NOTHING_APPLIED: Applied = { stepsDone: 0, verified: [], journal: null, undo: null }

export interface Stopped {
  readonly code: string
  readonly why: string
  readonly hint: string
  /** @description The step that was started but not completed. */
  readonly step?: Count
}

export interface JudgedPlan {
  readonly plan: Plan
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

/** `--dry-run --json`. */
export interface PlanResult extends JudgedPlan {
  /** @description Whether anything was changed. In a dry run, whether anything would be. */
  readonly changed: boolean
}

export const wouldChange = ({ plan, refused }: JudgedPlan): boolean => refused === null && plan.steps.length > 0

/** `--execute --json`. */
export interface ChangeResult extends PlanResult, Applied {
  readonly outcome: 'done' | 'nothing' | 'refused' | 'stopped'
}

/** A plan that can be applied. A plan without steps has nothing to do. */
export interface Change extends JudgedPlan {
  /** Throws `stopped.*` if it stops in a safe, resumable state, and `refused.*` if the plan is out of date. */
  apply(): Promise<Applied>
}

type PlanParts<Base extends PlanBase> = Omit<Plan<Base>, 'id' | 'steps'> & {
  readonly steps: readonly Omit<PlanStep, 'n'>[]
}

export function makePlan<Base extends PlanBase>({ kind, base, steps, loses, undo }: PlanParts<Base>): Plan<Base> {
  const numbered = steps.map((step, i) => ({ n: i + 1, ...step }))
  const parts = { kind, base, steps: numbered, loses, undo }
  const text = JSON.stringify(parts, bigintAsHex)
  return { id: `sha256:${sha256(text)}`, ...parts }
}

export function withNotes(plan: Plan, notes: readonly string[]): Plan {
  return notes.length === 0 ? plan : { ...plan, notes: [...(plan.notes ?? []), ...notes] }
}

/** The plan of a change that has nothing to do, or that is refused before it has steps. */
export function emptyPlan(kind: string, base: Plan['base'], undo = 'Nothing is changed.'): Plan {
  return makePlan({ kind, base, steps: [], loses: LOSES_NOTHING, undo })
}

/** A change that only creates files, so it needs no journal and no undo. `write` returns the checks that it ran. */
export function outputChange(plan: Plan, findings: readonly Finding[], write: () => Promise<readonly Check[]>): Change {
  const apply = async () => ({ stepsDone: plan.steps.length, verified: await write(), journal: null, undo: null })
  return { plan, refused: null, findings, apply }
}

export function idleChange(plan: Plan, findings: readonly Finding[] = []): Change {
  return { plan, refused: null, findings, apply: async () => NOTHING_APPLIED }
}

export function refusedChange(plan: Plan, refused: Refusal, findings: readonly Finding[] = []): Change {
  return {
    plan: { ...plan, steps: [] },
    refused,
    findings,
    apply: () => Promise.reject(new ZkopsError('refused', refused.why)),
  }
}

/** Like `refusedChange`, but the steps stay visible, so that a user who cannot apply the plan can preview it. */
export function refusedPreview(plan: Plan, refused: Refusal, findings: readonly Finding[] = []): Change {
  return { ...refusedChange(plan, refused, findings), plan }
}
