/* The status of each selected rule, and what was not checked. */

import type { Finding } from '../../support/finding.ts'
import { gapOf } from './coverage.ts'
import { bestStep, type Gap, gapText, leavesUndecided } from './gaps.ts'
import { type HealthStatus, statusOf } from './judge.ts'
import { applicableRules } from './keeper.ts'
import type { LimitsOf } from './limits.ts'
import type { Rule } from './rule.ts'
import { namesOf } from './rule.ts'
import type { HealthView } from './view.ts'

export interface RuleCheck {
  readonly code: string
  readonly status: HealthStatus
  /** @description Why the rule was not checked. It begins with the members concerned, unless all are. */
  readonly notChecked?: string
  /** @description The members on which the rule was not checked, if it was on the others. */
  readonly notCheckedOn?: string
}

export interface Checks {
  readonly checks: readonly RuleCheck[]
  /** What each rule lacked, even if it found a fault on another member. */
  readonly gaps: ReadonlyMap<string, Gap>
  /** The step that would add the most rules, if there is one. */
  readonly toCheckMore: string | undefined
  /** Whether a rule selected by `--only` would pass merely because it was not checked. */
  isUnanswered(only: readonly string[]): boolean
}

export function checksOf(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  findings: readonly Finding[],
): Checks {
  const appliedRules = applicableRules(rules, view)
  const gaps = new Map<string, Gap>()
  const gapsOfUnknownRules = new Map<string, Gap>()
  const checks: RuleCheck[] = []
  for (const rule of rules) {
    const { code } = rule
    if (!appliedRules.includes(rule)) {
      // The finding health.keeper gives the reason.
      checks.push({ code, status: 'unknown' })
      continue
    }

    const gap = gapOf(rule, view, limitsOf(rule))
    const check = ruleCheck(code, gap, findings, view)
    checks.push(check)
    if (gap === undefined) continue
    gaps.set(code, gap)
    if (check.status === 'unknown') gapsOfUnknownRules.set(code, gap)
  }

  // A fault that is expected in a maintenance window explains the missing data.
  const isSilenced = findings.some(({ evidence }) => evidence?.silenced !== undefined)
  const isUnchecked = (name: string): boolean => {
    const gap = gapsOfUnknownRules.get(name) ?? gapsOfUnknownRules.get(`health.${name}`)
    return !isSilenced && gap !== undefined && leavesUndecided(gap)
  }
  return {
    checks,
    gaps,
    toCheckMore: view.members.some(({ answer }) => answer !== null)
      ? bestStep([...gapsOfUnknownRules.values()], gapsOfUnknownRules.get('health.disk-usage'))
      : undefined,
    isUnanswered: (only) => only.length > 0 && (appliedRules.length < rules.length || only.some(isUnchecked)),
  }
}

/** A rule that lacked data and found no fault is unknown. */
function ruleCheck(code: string, gap: Gap | undefined, findings: readonly Finding[], view: HealthView): RuleCheck {
  const ruleFindings = findings.filter((finding) => finding.code === code)
  const hasFault = ruleFindings.some(({ severity }) => severity !== 'info')
  const status = gap === undefined || hasFault ? statusOf(view, ruleFindings) : 'unknown'
  if (gap === undefined || status !== 'unknown') return { code, status }

  const check = { code, status, notChecked: gapText(gap) }
  return gap.members === undefined ? check : { ...check, notCheckedOn: namesOf(gap.members) }
}
