/* The selection of rules, and their thresholds. The inventory overrides the defaults, and flags override both. */

import type { Threshold } from '../../config/inventory/inventory.ts'
import { suggestionFor } from '../../support/did-you-mean.ts'
import { DAY_MS, durationMs, HOUR_MS } from '../../support/duration.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Limits, type Rule, ruleName, type Unit } from './rule.ts'
import { tlsMismatch } from './rules/client-ports.ts'
import { RULES } from './rules/index.ts'
import { noAnswer, noQuorum } from './rules/quorum.ts'

/** `avg-latency=80`, `avg-latency=80ms`, `open-files=60%`, `outstanding=off`. */
export interface LimitFlags {
  readonly warn: readonly string[]
  readonly critical: readonly string[]
}

export type LimitsOf = (rule: Rule) => Limits

/** The prefix of the inventory thresholds that belong to `health canary`. */
export const CANARY_THRESHOLDS = 'canary-'

/** Returns a lookup of the effective thresholds of each health rule. Throws `usage` as readLimits does. */
export function limitsFrom(inventory: Readonly<Record<string, Threshold>>, flags: LimitFlags): LimitsOf {
  const defaults = RULES.flatMap((rule) =>
    rule.limits === undefined ? [] : [[ruleName(rule.code), rule.limits] as const],
  )
  const ruleThresholds = Object.entries(inventory).filter(([key]) => !key.startsWith(CANARY_THRESHOLDS))
  const limits = readLimits(new Map(defaults), ruleThresholds, flags)
  return (rule) => limits.get(ruleName(rule.code)) ?? NO_LIMITS
}

/** Applies the inventory and then the flags to `defaults`. Throws `usage` for an unknown name or an invalid value. */
export function readLimits(
  defaults: ReadonlyMap<string, Limits & { readonly unit?: Unit }>,
  inventory: readonly (readonly [string, Threshold])[],
  flags: LimitFlags,
): ReadonlyMap<string, Limits> {
  const limits = new Map(defaults)
  const override = (key: string, level: 'warn' | 'critical', value: number | string | null) => {
    const currentLimits = limits.get(key)
    if (currentLimits === undefined) throw unknownThresholdError(key, [...limits.keys()])
    const limit = { [level]: parseThreshold(key, value, currentLimits.unit ?? '') }
    // The value is also recorded in `given`, which holds only the thresholds that the user has set.
    limits.set(key, { ...currentLimits, ...limit, given: { ...NO_LIMITS, ...currentLimits.given, ...limit } })
  }

  for (const [key, { warn, critical }] of inventory) {
    if (warn !== undefined) override(key, 'warn', warn)
    if (critical !== undefined) override(key, 'critical', critical)
  }
  for (const level of ['warn', 'critical'] as const) {
    for (const text of flags[level]) {
      const equalsIndex = text.indexOf('=')
      if (equalsIndex < 1) {
        throw new ZkopsError('usage', `invalid threshold "${text}": expected NAME=VALUE, such as avg-latency=80ms`)
      }
      override(text.slice(0, equalsIndex), level, text.slice(equalsIndex + 1))
    }
  }
  return limits
}

/** The units of time other than milliseconds. */
const UNIT_MS: Readonly<Partial<Record<Unit, number>>> = { h: HOUR_MS, d: DAY_MS }

const NO_LIMITS: Limits = { warn: null, critical: null }

function unknownThresholdError(key: string, names: readonly string[]): ZkopsError {
  const hint = suggestionFor(key, names) ?? `Use one of: ${names.join(', ')}.`
  return new ZkopsError('usage', `unknown threshold "${key}"`, { hint })
}

/** Converts a number, percentage or duration to the rule's unit. Returns null for a disabled threshold. */
function parseThreshold(key: string, value: number | string | null, unit: Unit): number | null {
  if (value === null || value === 'off') return null
  if (typeof value === 'number') return value
  const digits = /^(\d+(?:\.\d+)?)%?$/.exec(value)?.[1]
  if (digits !== undefined) return Number(digits)
  const ms = durationMs(value)
  if (ms !== undefined) return ms / (UNIT_MS[unit] ?? 1)
  throw new ZkopsError(
    'usage',
    `invalid threshold "${value}" for ${key}: expected a number, a duration, a percentage or off`,
  )
}

/** These rules always run, because no check may report OK while one of them fails. */
const MANDATORY_RULES: readonly Rule[] = [noAnswer, noQuorum, tlsMismatch]

/** The rules selected by --only and --skip. Throws `usage` for an unknown rule name. */
export function chosenRules(only: readonly string[], skip: readonly string[]): readonly Rule[] {
  const rulesByName = new Map(
    RULES.flatMap((rule) => [[ruleName(rule.code), rule] as const, [rule.code, rule] as const]),
  )
  const requireRule = (name: string) => {
    const rule = rulesByName.get(name)
    if (rule !== undefined) return rule
    const hint = suggestionFor(name, rulesByName.keys()) ?? 'Run "zkops explain" to list all codes.'
    throw new ZkopsError('usage', `unknown health rule "${name}"`, { hint })
  }

  const selectedRules = new Set(only.map(requireRule))
  const skippedRules = new Set(skip.map(requireRule))
  const isChosen = (rule: Rule): boolean =>
    (selectedRules.size === 0 || selectedRules.has(rule)) && !skippedRules.has(rule)
  return RULES.filter((rule) => MANDATORY_RULES.includes(rule) || isChosen(rule))
}
