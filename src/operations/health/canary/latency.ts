/*
 * The canary's latency thresholds, and the findings for times that exceed them. A single round is judged by the time of
 * each step, and several rounds by their percentiles.
 */

import type { Threshold } from '../../../config/inventory/inventory.ts'
import type { Finding } from '../../../support/finding.ts'
import { CANARY_THRESHOLDS, type LimitFlags, readLimits } from '../limits.ts'
import { type Limits, severityOf } from '../rule.ts'
import { canaryFinding } from './findings.ts'
import type { CanaryMember } from './member-result.ts'
import { STEPS } from './round.ts'

const PERCENTILES = ['p50', 'p95', 'p99'] as const

export type Percentile = (typeof PERCENTILES)[number]

const SINGLE_ROUND_LIMITS: Limits = { warn: 500, critical: null }

const PERCENTILE_LIMITS: Readonly<Record<Percentile, Limits>> = {
  p50: { warn: 50, critical: 200 },
  p95: { warn: null, critical: null },
  p99: { warn: 100, critical: 1000 },
}

export const CANARY_LIMITS: ReadonlyMap<string, Limits> = new Map<string, Limits>([
  ...STEPS.map((step) => [step, SINGLE_ROUND_LIMITS] as const),
  ...STEPS.flatMap((step) =>
    PERCENTILES.map((percentile) => [`${step}-${percentile}`, PERCENTILE_LIMITS[percentile]] as const),
  ),
])

/**
 * Canary latency thresholds in milliseconds: `create`, `read`, `watch` and `delete` for a single round, and
 * `create-p99` etc. with --performance. In the inventory, their names have the prefix `canary-`. Throws `usage`.
 */
export function canaryLimits(
  inventory: Readonly<Record<string, Threshold>>,
  flags: LimitFlags,
): ReadonlyMap<string, Limits> {
  const thresholds = Object.entries(inventory).flatMap(([key, threshold]) =>
    key.startsWith(CANARY_THRESHOLDS) ? [[key.slice(CANARY_THRESHOLDS.length), threshold] as const] : [],
  )
  return readLimits(CANARY_LIMITS, thresholds, flags)
}

/** Checks the step times of a single round, or the percentiles of several. */
export function slowFindings(member: CanaryMember, key: string, limits: ReadonlyMap<string, Limits>): Finding[] {
  return timesOf(member).flatMap(([name, ms]) => {
    const { given: _userLimits, ...limit } = limits.get(name)!
    const severity = severityOf(ms, limit)
    if (severity === null) return []
    const message = `${name.replace('-', ', ')}: ${ms} ms`
    return [canaryFinding('canary.slow', severity, message, { member: key, evidence: { limit: name, ms, ...limit } })]
  })
}

/** Each time is paired with the name of its threshold. */
export function timesOf({ performance, ...member }: CanaryMember): readonly (readonly [string, number])[] {
  if (performance === null) {
    return STEPS.flatMap((step) => {
      const ms = member[`${step}Ms`]
      return ms === null ? [] : [[step, ms] as const]
    })
  }
  return STEPS.flatMap((step) => PERCENTILES.map((name) => [`${step}-${name}`, performance[step][name]] as const))
}
