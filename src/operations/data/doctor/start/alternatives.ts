/*
 * Compares the outcomes of trials, the starts that were simulated for different releases or roles. If they differ,
 * each outcome is reported as an alternative, and the release or role as an unknown fact that the user must supply.
 */

import { type Release, releaseFor, releaseRanges } from '../../../../config/release.ts'
import type { Unknown } from '../../../../datadir/resolve/fact.ts'
import { hex64 } from '../../../../support/bigint.ts'
import type { Alternative, Trial, Trials } from './trials.ts'

export type Outcome = Omit<Alternative, 'servers'>

export const withoutAlternatives = (chosen: Trial): Trials => ({ chosen, alternatives: [], unknown: undefined })

/** The role matters only if the two starts have different outcomes. */
export function compareRoles(firstTrial: Trial, otherTrial: Trial, release: Release): Trials {
  const alternatives = [firstTrial, otherTrial].map((trial) => ({ servers: [release.name], ...outcomeOf(trial) }))
  if (outcomeText(alternatives[0]!) === outcomeText(alternatives[1]!)) return withoutAlternatives(firstTrial)
  const why = alternatives
    .map((alternative) => `as ${alternative.role}, the server ${outcomeText(alternative)}`)
    .join('; ')
  const unknown: Unknown = { fact: 'role', why, flag: '--role', hint: 'Pass --role standalone or --role quorum.' }
  return { chosen: isFaulty(firstTrial) ? firstTrial : otherTrial, alternatives, unknown }
}

export interface ReleaseOutcome {
  readonly release: Release
  readonly outcome: Outcome
}

/** The key is the description of the outcome. Each group lists its releases in the reverse order of `outcomes`. */
export function groupByOutcome(outcomes: readonly ReleaseOutcome[]): ReadonlyMap<string, Alternative> {
  const groups = new Map<string, Alternative>()
  for (const { release, outcome } of outcomes) {
    const description = outcomeText(outcome)
    const servers = [release.name, ...(groups.get(description)?.servers ?? [])]
    groups.set(description, { servers, ...outcome })
  }
  return groups
}

/** `groups` has the releases for each description of an outcome. The release matters only if a group has a fault. */
export function compareOutcomes(chosen: Trial, groups: ReadonlyMap<string, Alternative>): Trials {
  if (groups.size < 2 || !isFaulty(chosen)) return withoutAlternatives(chosen)
  const why = [...groups]
    .map(([text, { servers }]) => `with ${releaseRanges(servers.map(releaseFor))} the server ${text}`)
    .join('; ')
  const hint = 'Pass the exact release that will start on this data with --zookeeper.'
  return { chosen, alternatives: [...groups.values()], unknown: { fact: 'release', why, flag: '--zookeeper', hint } }
}

export function isFaulty({ start, losses }: Trial): boolean {
  return start.refusal !== null || losses.length > 0
}

export function outcomeOf({ start, losses, settings }: Trial): Outcome {
  const outcome = start.refusal === null ? 'serves' : 'refuses'
  return { role: settings.role, outcome, lastZxid: start.lastZxid, losesData: losses.length > 0 }
}

function outcomeText({ lastZxid, losesData }: Outcome): string {
  if (lastZxid === null) return 'refuses to start'
  return losesData ? `serves ${hex64(lastZxid)} and loses transactions` : `serves ${hex64(lastZxid)}`
}
