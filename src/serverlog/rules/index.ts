/*
 * The table of the servers' log messages, which `diagnose` and `explain` share.
 *
 * Each rule has a literal, and optionally patterns for its record and stack trace. Three more tables identify routine
 * messages, the faults of clients, and faults that share a code (advice/). operations/diagnose/ turns the events into
 * incidents.
 *
 * To add a cause, add its rule and code, and an incident in test/helpers/incidents/.
 * `node scripts/incidents/main.ts NAME` records that incident on real servers.
 */

import { CLIENT_LITERALS } from './client.ts'
import { FATAL_RULES } from './fatal.ts'
import { LIFECYCLE_RULES } from './lifecycle.ts'
import { type Rule, rules } from './rule.ts'
import { RUNTIME_RULES } from './runtime.ts'
import { START_RULES, UNKNOWN_FAILURE_RULES } from './start.ts'

/** Applies to a warning, an error or an exception that no other rule matches. It has no literal. */
const UNMATCHED: Rule = { literal: '', kind: 'unmatched', isGeneric: true }

/** Gives a rule every property, always in the same order. */
function withAllProperties(rule: Rule): Rule {
  const defaults = {
    literal: '',
    kind: 'noise',
    code: undefined,
    alternatives: undefined,
    startCode: undefined,
    pattern: undefined,
    trace: undefined,
    accepts: undefined,
    isGeneric: false,
    launch: undefined,
  }
  return Object.assign(defaults, rule)
}

/** All rules in order of precedence. Every rule has the same properties, which keeps access to them fast. */
export const RULES: readonly Rule[] = [
  ...START_RULES,
  ...RUNTIME_RULES,
  ...UNKNOWN_FAILURE_RULES,
  ...FATAL_RULES,
  ...LIFECYCLE_RULES,
  ...rules(CLIENT_LITERALS, { kind: 'client', isGeneric: true }),
  UNMATCHED,
].map(withAllProperties)

export const LITERALS: readonly string[] = [
  ...new Set(RULES.filter(({ kind }) => kind !== 'unmatched').map(({ literal }) => literal)),
]

/** For each literal, the indexes of its rules. */
export const RULES_OF_LITERAL: readonly (readonly number[])[] = LITERALS.map((literal) =>
  [...RULES.keys()].filter((index) => RULES[index]!.literal === literal),
)
