/*
 * Orders the problems so that the likely cause comes first.
 *
 * A cause and its consequences form an incident. Ongoing incidents come first, and those that have stopped last. The
 * others are ordered by their most severe consequence, then latest first.
 */

import { SEVERITIES, type Severity } from '../../../support/finding.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { hasStopped } from '../incidents/recency.ts'
import { lastTime, occurrences, type Problem } from '../problem.ts'
import { canCause } from './causality.ts'
import { coincides, isOngoing } from './coincidence.ts'
import { depthOf } from './depth.ts'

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

const UNEXPLAINED = new Set(['diagnose.log-flood', 'diagnose.unknown-error', 'diagnose.unknown-warning'])
const VAGUENESS = { known: 0, unexplained: 1, remainder: 2 }

const INCIDENT_GAP_MS = 10 * 60_000
/** Among faults that were last logged within this time of each other, the more frequent one comes first. */
const SAME_END_MS = 30_000

/** `endOf` returns the time at which the evidence for a problem ends. */
export function rank(problems: readonly Problem[], endOf: (problem: Problem) => number): readonly Ranked[] {
  // Causes sort before their effects, so the root of a cause is known by the time its effect is reached.
  const byDepth = [...problems].sort((a, b) => depthOf(a) - depthOf(b) || a.events[0]!.order - b.events[0]!.order)
  const causes = new Map<Problem, Problem>()
  const roots = new Map<Problem, Problem>()
  for (const effect of byDepth) {
    const cause = byDepth.find((candidate) => canCause(candidate, effect) && coincides(candidate, effect))
    const root = cause === undefined ? effect : roots.get(cause)!
    if (cause !== undefined) causes.set(effect, cause)
    roots.set(effect, root)
  }

  const families = [...groupDefinedBy(byDepth, (problem) => roots.get(problem)).values()]
  const incidents = families.map((family) => incidentOf(family, endOf(family[0]!)))
  assignRecency(incidents)
  return incidents.sort(likeliestFirst).flatMap(({ family, severityIndex, state }) =>
    family.map((problem) => ({
      problem,
      cause: causes.get(problem),
      root: family[0]!,
      impact: SEVERITIES[severityIndex]!,
      incident: state,
      isAlone: family.length === 1,
    })),
  )
}

interface Incident {
  /** The root cause, followed by its consequences. */
  readonly family: readonly Problem[]
  readonly state: Ranked['incident']
  /** The position of its worst severity in SEVERITIES. */
  readonly severityIndex: number
  /** An incident without timestamps counts as the oldest. */
  readonly lastLoggedAt: number
  readonly vagueness: number
  /** The number of long gaps between this incident and the latest one. */
  gapsToLatest: number
  /** The time between this incident and the latest one, in steps of SAME_END_MS. */
  ageInSteps: number
}

function incidentOf(family: readonly Problem[], evidenceEnd: number): Incident {
  return {
    family,
    state: stateOf(family, evidenceEnd),
    severityIndex: Math.min(...family.map(({ severity }) => SEVERITIES.indexOf(severity))),
    lastLoggedAt: Math.max(...family.map(({ events }) => lastTime(events) || 0)),
    vagueness: vaguenessOf(family),
    gapsToLatest: 0,
    ageInSteps: 0,
  }
}

/**
 * Sets two measures of recency. The coarse one, `gapsToLatest`, outranks vagueness, so that an unknown error of today
 * comes before a known fault of yesterday. The fine one, `ageInSteps`, only orders equally vague incidents.
 */
function assignRecency(incidents: readonly Incident[]): void {
  const [latest, ...earlierIncidents] = incidents.toSorted((a, b) => b.lastLoggedAt - a.lastLoggedAt)
  if (latest === undefined) return

  let successor = latest
  for (const incident of earlierIncidents) {
    const gapMs = successor.lastLoggedAt - incident.lastLoggedAt
    incident.gapsToLatest = gapMs > INCIDENT_GAP_MS ? successor.gapsToLatest + 1 : successor.gapsToLatest
    if (incident.state !== 'ongoing') {
      incident.ageInSteps = Math.floor((latest.lastLoggedAt - incident.lastLoggedAt) / SAME_END_MS)
    }
    successor = incident
  }
}

function likeliestFirst(a: Incident, b: Incident): number {
  return (
    Number(b.state === 'ongoing') - Number(a.state === 'ongoing') ||
    Number(a.state === 'stopped') - Number(b.state === 'stopped') ||
    a.severityIndex - b.severityIndex ||
    a.gapsToLatest - b.gapsToLatest ||
    a.vagueness - b.vagueness ||
    a.ageInSteps - b.ageInSteps ||
    frequencyOf(b) - frequencyOf(a)
  )
}

/** Only recurring incidents are ordered by frequency. The others come before them. */
function frequencyOf({ state, family }: Incident): number {
  return state === 'recurring' ? occurrences(family[0]!.events) : Number.MAX_SAFE_INTEGER
}

/** Known faults rank before unknown ones, and the count of remaining errors ranks last. */
function vaguenessOf(family: readonly Problem[]): number {
  const { code, variant } = family[0]!
  if (variant === 'remainder') return VAGUENESS.remainder
  const isUnexplained = family.length === 1 && UNEXPLAINED.has(code)
  return isUnexplained ? VAGUENESS.unexplained : VAGUENESS.known
}

function stateOf(family: readonly Problem[], end: number): Ranked['incident'] {
  if (family.some(isOngoing)) return 'ongoing'
  const root = family[0]!
  const mayRecur = root.recurs === true && root.recovery === undefined
  if (mayRecur && !root.hasCeased && !hasStopped(root.events, end)) return 'recurring'
  if (family.some(({ recovery }) => recovery !== undefined)) return 'recovered'
  return mayRecur ? 'stopped' : 'undecided'
}
