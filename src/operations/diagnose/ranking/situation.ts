/*
 * The facts about an outage on which the order of the findings depends: which members are unavailable, and which load
 * explains that. A load is a logged stall or connection limit.
 */

import type { Draft } from '../draft.ts'
import { isCause } from '../finding-roles.ts'
import { conditionsOf, type Ids, type LiveState, unavailableMembers } from '../live/present.ts'
import type { LogFinding } from '../log-findings.ts'
import type { Problem } from '../problem.ts'
import { explains, OUTAGE } from './load.ts'

export interface Situation {
  readonly present: LiveState | undefined
  readonly unavailableIds: Ids
  /** Finds the stall or connection limit that explains a finding. */
  readonly loadBehind: (effect: Draft) => LogFinding | undefined
  /** The stalls and connection limits that explain the worst findings of the health check. */
  readonly loadsBehindWorstFaults: ReadonlySet<Problem | undefined>
}

/** `others` are the findings that do not come from the logs. */
export function situationOf(
  logs: readonly LogFinding[],
  others: readonly Draft[],
  present: LiveState | undefined,
): Situation {
  const unavailableIds = unavailableMembers(present).map(({ id }) => id)
  const loadBehind = (effect: Draft): LogFinding | undefined => logs.find((load) => explains(load, effect, present))
  const loadsBehindWorstFaults = new Set(worstFaults(others).map((fault) => loadBehind(fault)?.root))
  return { present, unavailableIds, loadBehind, loadsBehindWorstFaults }
}

/** The faults that keep clients from being served or, if there are none, all faults. */
function worstFaults(findings: readonly Draft[]): readonly Draft[] {
  const faults = findings.filter(isCause)
  const outages = faults.filter(({ code }) => OUTAGE.test(code) || code === 'health.no-session')
  return outages.length > 0 ? outages : faults
}

/** Whether a fault of these members may explain an outage. One that is serving does not explain why another is not. */
export function mayExplainOutage(ids: Ids, { present, unavailableIds }: Situation): boolean {
  const areMembersUnknown = ids.length === 0 || ids.includes(null)
  if (unavailableIds.length === 0 || areMembersUnknown) return true
  return conditionsOf(present, ids).some((condition) => condition !== 'serving' && condition !== 'unknown')
}
