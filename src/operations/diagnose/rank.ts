/*
 * Orders the problems so that the likely cause comes first.
 *
 * A cause and its consequences form an incident. Ongoing incidents come first, and those that have stopped last. The
 * others are ordered by their most severe consequence, then latest first.
 */
import { SEVERITIES, type Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { canCause, coincides, depthOf, isOngoing } from './causality.ts'
import { lastTime, occurrences, type Problem } from './problem.ts'
import { hasStopped } from './recency.ts'

export interface Ranked {
  readonly problem: Problem
  readonly cause: Problem | undefined
  /** The highest severity in its incident: the root cause and all its consequences. */
  readonly impact: Severity
  /** The root cause of its incident. */
  readonly root: Problem
  /**
   * Ongoing: an outage of the incident has not ended. Recurring: its cause is still logged at the end of the evidence.
   * Stopped: its cause is no longer logged there. Undecided: the logs never show the end of such faults.
   */
  readonly incident: 'ongoing' | 'recurring' | 'recovered' | 'stopped' | 'undecided'
  /** Whether the problem has neither a cause nor a consequence. */
  readonly isAlone: boolean
}

const INCIDENT_GAP_MS = 10 * 60_000
/** Among faults that were last logged within this time of each other, the more frequent one comes first. */
const SAME_END_MS = 30_000

/** `endOf` returns the time at which the evidence for a problem ends. */
export function rank(problems: readonly Problem[], endOf: (problem: Problem) => number): readonly Ranked[] {
  const byDepth = [...problems].sort((a, b) => depthOf(a) - depthOf(b) || a.events[0]!.order - b.events[0]!.order)
  const causes = new Map<Problem, Problem>()
  const roots = new Map<Problem, Problem>()
  for (const effect of byDepth) {
    const cause = byDepth.find((candidate) => canCause(candidate, effect) && coincides(candidate, effect))
    const root = cause === undefined ? effect : roots.get(cause)!
    if (cause !== undefined) causes.set(effect, cause)
    roots.set(effect, root)
  }

  const groups = [...groupBy(byDepth, (problem) => roots.get(problem)).values()].map((family) => ({
    family,
    impact: Math.min(...family.map(({ severity }) => SEVERITIES.indexOf(severity))),
    last: Math.max(...family.map(({ events }) => lastTime(events) || 0)),
    period: 0,
    age: 0,
    incident: stateOf(family, endOf(family[0]!)),
    vagueness: vaguenessOf(family),
  }))

  // Incidents without a long gap between them share a period. Periods and ages count back from the latest incident.
  const latestFirst = [...groups].sort((a, b) => b.last - a.last)
  for (const [i, group] of latestFirst.entries()) {
    const later = latestFirst[i - 1]
    if (later !== undefined) group.period = later.last - group.last > INCIDENT_GAP_MS ? later.period + 1 : later.period
    if (group.incident !== 'ongoing') group.age = Math.floor((latestFirst[0]!.last - group.last) / SAME_END_MS)
  }

  const frequency = ({ incident, family }: (typeof groups)[number]): number =>
    incident === 'recurring' ? occurrences(family[0]!.events) : Number.MAX_SAFE_INTEGER
  return groups
    .sort(
      (a, b) =>
        Number(b.incident === 'ongoing') - Number(a.incident === 'ongoing') ||
        Number(a.incident === 'stopped') - Number(b.incident === 'stopped') ||
        a.impact - b.impact ||
        a.period - b.period ||
        a.vagueness - b.vagueness ||
        a.age - b.age ||
        frequency(b) - frequency(a),
    )
    .flatMap(({ family, impact, incident }) =>
      family.map((problem) => ({
        problem,
        cause: causes.get(problem),
        root: family[0]!,
        impact: SEVERITIES[impact]!,
        incident,
        isAlone: family.length === 1,
      })),
    )
}

/** Known faults rank before unknown ones, and the count of remaining errors ranks last. */
function vaguenessOf(family: readonly Problem[]): number {
  const { code, variant } = family[0]!
  if (variant === 'remainder') return 2
  const isUnexplained = family.length === 1 && /unknown-|flood/.test(code)
  return isUnexplained ? 1 : 0
}

function stateOf(family: readonly Problem[], end: number): Ranked['incident'] {
  if (family.some(isOngoing)) return 'ongoing'
  const root = family[0]!
  const isOpen = root.recurs === true && root.recovery === undefined
  if (isOpen && !root.hasCeased && !hasStopped(root.events, end)) return 'recurring'
  if (family.some(({ recovery }) => recovery !== undefined)) return 'recovered'
  return isOpen ? 'stopped' : 'undecided'
}
