import { listText } from '../support/plural.ts'
import type { Counterexample, Phase } from './check-plan.ts'
import { type Membership, votersOf } from './quorum.ts'

export type Names = (id: number) => string

/** Returns one sentence, without a trailing period. */
export function counterexampleText(example: Counterexample, nameOf: Names): string {
  if (example.kind === 'two-leaders') return twoLeadersText(example, nameOf)
  if (example.kind === 'lost-writes') return lostWritesText(example, nameOf)
  return outageText(example, nameOf)
}

function twoLeadersText({ step, membership, quorums, old }: Counterexample, nameOf: Names): string {
  const [oldQuorum, newQuorum] = quorums
  const oldVoters = quorumText(oldQuorum!, old!, nameOf)
  const newVoters = quorumText(newQuorum!, membership, nameOf)
  return `in step ${step}, ${oldVoters} can form a quorum with the old files while ${newVoters} form one with the new files: the quorums do not overlap, so there can be two leaders, or a leader that lacks acknowledged writes`
}

function lostWritesText(example: Counterexample, nameOf: Names): string {
  const { lost, empty, membership } = example
  const [acknowledgingQuorum, electingQuorum] = example.quorums
  const condition = lost.length === 0 ? '' : `, if ${withVerb(lost, nameOf, 'comes', 'come')} back empty`
  const electors = quorumText(electingQuorum!, membership, nameOf)
  const writes = `writes that ${listText(acknowledgingQuorum!.map(nameOf))} acknowledged`
  const cause = `${withVerb([...empty, ...lost], nameOf, 'has', 'have')} lost them`
  return `${whenText(example, nameOf)}${condition}, ${electors} can elect a leader without ${writes}: ${cause}`
}

function outageText(example: Counterexample, nameOf: Names): string {
  const { kind, step, lost, membership } = example
  const when = whenText(example, nameOf)
  const shortfall = [neededText(membership), ...absencePhrases(example, nameOf)].join(', ')
  if (kind === 'undecided') {
    return `step ${step} cannot be committed: ${shortfall} (the server returns NewConfigNoQuorum)`
  }
  if (lost.length > 0) return `${when}, losing ${listText(lost.map(nameOf))} stops the ensemble: ${shortfall}`
  return `${when}, the ensemble has no quorum: ${shortfall}`
}

function whenText({ step, phase, away }: Counterexample, nameOf: Names): string {
  const awayNames = listText(away.map(nameOf))
  const texts: Readonly<Record<Phase, string>> = {
    before: 'before step 1',
    after: `after step ${step}`,
    deciding: `while step ${step} is being committed`,
    changing: `in the middle of step ${step}`,
    restarting: `while ${awayNames} restarts in step ${step}`,
    reconnecting: `while ${awayNames} reconnects in step ${step}`,
    returning: `in step ${step}, before the started members are in sync`,
  }
  return texts[phase]
}

/** The ending of every `neededText`. It is exported so that a table can strip it. */
export const NEEDED_SUFFIX = ' needed'

/** Describes what a quorum requires. */
export function neededText(membership: Membership): string {
  const { groups, weights } = membership
  if (groups.size > 0) {
    // A member's default weight is 1, and a group without any weight does not count towards the quorum.
    const groupCount = [...groups.values()].filter((ids) => ids.some((id) => (weights.get(id) ?? 1) > 0)).length
    return `a majority of weight in ${Math.floor(groupCount / 2) + 1} of ${groupCount} groups${NEEDED_SUFFIX}`
  }
  const voters = votersOf(membership).length
  return `${Math.floor(voters / 2) + 1} of ${voters} ${voters === 1 ? 'voter' : 'voters'}${NEEDED_SUFFIX}`
}

function quorumText(quorum: readonly number[], membership: Membership, nameOf: Names): string {
  const members = listText(quorum.map(nameOf))
  if (membership.groups.size > 0) return `${members} (a quorum by weight and groups)`
  return `${members} (${quorum.length} of ${votersOf(membership).length} voters)`
}

/** Says why voters cannot take part. The `lost` members are left out, because the sentence already names them. */
function absencePhrases({ down, behind, empty, observing, lost }: Counterexample, nameOf: Names): string[] {
  const phrase = (ids: readonly number[], singular: string, plural: string) => {
    const remainingIds = ids.filter((id) => !lost.includes(id))
    return remainingIds.length === 0 ? [] : [withVerb(remainingIds, nameOf, singular, plural)]
  }
  return [
    ...phrase(down, 'is down', 'are down'),
    ...phrase(behind, 'is behind', 'are behind'),
    ...phrase(empty, 'is empty', 'are empty'),
    ...phrase(observing, 'is still an observer', 'are still observers'),
  ]
}

function withVerb(ids: readonly number[], nameOf: Names, singular: string, plural: string): string {
  return `${listText(ids.map(nameOf))} ${ids.length === 1 ? singular : plural}`
}
