/* The status of each selected rule, and what was not checked. */

import type { Finding } from '../../support/finding.ts'
import { gapOf } from './coverage.ts'
import { bestStep, type Gap, gapText, isPersistentGap } from './gaps.ts'
import { type HealthStatus, statusOf } from './judge.ts'
import { applicableRules } from './keeper.ts'
import type { LimitsOf } from './limits.ts'
import type { Rule } from './rule.ts'
import { namesOf } from './rule.ts'
import type { HealthView } from './view.ts'

export interface RuleCheck {
  readonly code: string
  readonly status: HealthStatus
  /**
   * @description Why the rule was not checked. It begins with the members concerned, unless all are.
   * @optional
   */
  readonly notChecked?: string
  /**
   * @description The members on which the rule was not checked, if it was on the others.
   * @optional
   */
  readonly notCheckedOn?: string
}

export interface Checks {
  readonly checks: readonly RuleCheck[]
  /** What each rule lacked, even if it found a fault on another member. */
  readonly gaps: ReadonlyMap<string, Gap>
  /** The step that would add the most rules, if there is one. */
  readonly toCheckMore: string | undefined
  /** Whether the rules selected by `--only` would pass merely because they were not checked. */
  isUnanswered(only: readonly string[]): boolean
}

export function checksOf(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  findings: readonly Finding[],
): Checks {
  const applied = applicableRules(rules, view)
  const gaps = new Map<string, Gap>()
  const unchecked = new Map<string, Gap>()
  const checks = rules.map((rule): RuleCheck => {
    const { code } = rule
    // The finding health.keeper lists these.
    if (!applied.includes(rule)) return { code, status: 'unknown' }
    const gap = gapOf(rule, view, limitsOf(rule))
    const own = findings.filter((finding) => finding.code === code)
    // A rule that lacked data and found no fault is unknown.
    const status =
      gap !== undefined && own.every(({ severity }) => severity === 'info') ? 'unknown' : statusOf(view, own)
    if (gap !== undefined) gaps.set(code, gap)
    if (gap === undefined || status !== 'unknown') return { code, status }
    unchecked.set(code, gap)
    return { code, status, notChecked: gapText(gap), ...(gap.members && { notCheckedOn: namesOf(gap.members) }) }
  })
  const isUnchecked = (name: string): boolean => isPersistentGap(unchecked.get(name) ?? unchecked.get(`health.${name}`))
  return {
    checks,
    gaps,
    toCheckMore: view.members.some(({ answer }) => answer !== null)
      ? bestStep([...unchecked.values()], unchecked.get('health.disk-usage'))
      : undefined,
    isUnanswered: (only) => only.length > 0 && (applied.length < rules.length || only.every(isUnchecked)),
  }
}
