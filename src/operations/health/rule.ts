/*
 * Types and helpers for health rules. The rules are in rules/, grouped by subject.
 *
 * A rule finds faults, and its `needs` field names the data that it requires. Without that data it is not checked, and
 * a property test hides evidence to confirm that no fault then passes.
 */

import { memberKey, memberName } from '../../ensemble/overview.ts'
import { type Remedy, remedyText } from '../../ensemble/remedies.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { FindingExplanation, Severity } from '../../support/finding.ts'
import { listText } from '../../support/plural.ts'
import type { Gap } from './gaps.ts'
import type { HealthView } from './view.ts'

/** A threshold applies at or above its value or, for days left, below it. Null disables it. */
export interface Limits {
  readonly warn: number | null
  readonly critical: number | null
  /** The thresholds that the user has set, if any. The others are null. */
  readonly given?: Limits
}

export type Unit = 'ms' | '%' | 'h' | 'd' | ''

export interface Issue {
  readonly severity: Severity
  readonly message: string
  readonly member?: ObservedMember | undefined
  readonly evidence?: Readonly<Record<string, unknown>>
  readonly remedy?: Remedy | undefined
  /** Overrides the rule's setting for this issue. */
  readonly expectedInMaintenance?: boolean
}

export interface Rule {
  readonly code: `health.${string}`
  readonly explanation: FindingExplanation
  readonly remedy: Remedy
  /** Returns the data that the rule lacks, if any. Built from the helpers in coverage.ts. */
  readonly needs: (view: HealthView, limits: Limits) => Gap | undefined
  /** The default thresholds. Their name on the command line is the code without `health.`. */
  readonly limits?: (Limits & { readonly unit: Unit }) | undefined
  /**
   * Findings are lowered to notes during a maintenance window. False for faults that maintenance never explains: lost
   * quorum, and diverged or lost data.
   */
  readonly expectedInMaintenance: boolean
  /** The rule concerns individual members, so it also applies when only one is checked. */
  readonly perMember: boolean
  /** The rule finds a change since the previous run, which the next run does not find again. */
  readonly event: boolean
  /** The rule finds the event again for as long as its effect lasts. */
  readonly persists?: boolean
  /** The rule counts events that leave no damage. In consecutive runs they are one fault, which ends when they stop. */
  readonly continues?: boolean
  /** Whether the effect of a stored event is still there. The evidence of such a rule is stored, so it must be JSON. */
  readonly lasts?: ((evidence: Readonly<Record<string, unknown>>, view: HealthView) => boolean) | undefined
  /** The metrics whose values are stored for comparison in the next run. */
  readonly storedMetrics: readonly string[]
  /** Further stored metrics, whose growth is tracked over several runs. */
  readonly counts: readonly string[]
  check(view: HealthView, limits: Limits): Iterable<Issue>
}

type RuleDefinition = Omit<FindingExplanation, 'remedy'> &
  Pick<Rule, 'code' | 'remedy' | 'needs'> &
  Partial<Omit<Rule, 'explanation' | 'check'>>

interface MemberRuleDefinition extends RuleDefinition {
  check(member: ObservedMember, view: HealthView, limits: Limits): Iterable<Omit<Issue, 'member'>>
}

interface LimitRuleDefinition extends RuleDefinition {
  readonly limits: Limits & { readonly unit: Unit }
  /** A single high value is noise: the severity is one level lower until it has lasted three runs or five minutes. */
  readonly sustained?: boolean
  /** Returns null if the member has no such value, which raises no issue. */
  value(member: ObservedMember, view: HealthView): number | null
  message(value: string): string
}

const DEFAULTS = { expectedInMaintenance: true, perMember: false, event: false, storedMetrics: [], counts: [] }

/** Creates a rule with the default settings, and gathers its texts into the explanation. */
export function rule(definition: RuleDefinition & Pick<Rule, 'check'>): Rule {
  const { summary, cause, evidence, remedy, source, ...settings } = definition
  return {
    ...DEFAULTS,
    ...settings,
    remedy,
    explanation: { summary, cause, evidence, remedy: remedyText(remedy), source },
  }
}

/** Creates a rule that checks each responding member. */
export function memberRule(definition: MemberRuleDefinition): Rule {
  function* check(view: HealthView, limits: Limits): Iterable<Issue> {
    for (const member of view.members) {
      if (member.answer === null) continue
      for (const issue of definition.check(member, view, limits)) yield { member, ...issue }
    }
  }
  return rule({ ...definition, perMember: true, check })
}

/** Creates a rule that compares one value per member with thresholds. */
export function limitRule({ sustained, value: measure, message, ...definition }: LimitRuleDefinition): Rule {
  function* check(member: ObservedMember, view: HealthView, limits: Limits): Iterable<Issue> {
    const value = measure(member, view)
    const fullSeverity = value === null ? null : severityOf(value, limits)
    if (value === null || fullSeverity === null) return
    const severity =
      sustained && !isSustained(view, definition.code, member) ? lowerSeverity(fullSeverity) : fullSeverity
    const evidence = { value, warn: limits.warn, critical: limits.critical }
    yield { severity, message: message(`${rounded(value)}${unitText(definition.limits.unit)}`), evidence }
  }
  return memberRule({ ...definition, check })
}

/** The severity of the highest threshold that `value` reaches, or null if it reaches none. */
export function severityOf(value: number, { warn, critical }: Limits): 'error' | 'warning' | null {
  if (critical !== null && value >= critical) return 'error'
  return warn !== null && value >= warn ? 'warning' : null
}

const SUSTAINED_RUNS = 3
const SUSTAINED_MS = 5 * 60_000

/** Whether a rule has been breached for enough runs or time, by `member` or else by the ensemble. */
export function isSustained(view: HealthView, code: string, member?: ObservedMember): boolean {
  const { runs, forMs } = view.breach(code, member === undefined ? null : memberKey(member))
  return runs >= SUSTAINED_RUNS || forMs >= SUSTAINED_MS
}

export function lowerSeverity(severity: Severity): Severity {
  return severity === 'error' ? 'warning' : 'info'
}

export const unitText = (unit: Unit): string => (unit === '%' || unit === '' ? unit : ` ${unit}`)

/** Rounds to two decimal places, or to an integer from 100 on. */
export const rounded = (value: number): number => (value < 100 ? Math.round(value * 100) / 100 : Math.round(value))

/** `server 1, server 2 and server 3`. */
export const namesOf = (members: readonly ObservedMember[]): string => listText(members.map(memberName))

export function metric({ answer }: ObservedMember, name: string): number | null {
  return answer?.metrics.get(name) ?? null
}

/** The member ids, for the evidence of a finding. */
export const idsOf = (members: readonly ObservedMember[]): readonly (number | null)[] => members.map(idOf)

export const ruleName = (code: string): string => code.slice('health.'.length)
