/* Describes a counterexample in English. */
import type { Counterexample, Phase } from './check-plan.ts'
import { type Membership, votersOf } from './quorum.ts'

export type Names = (id: number) => string

/** Returns one sentence, without a trailing period. */
export function counterexampleText(example: Counterexample, names: Names): string {
  if (example.kind === 'two-leaders') return twoLeadersText(example, names)
  if (example.kind === 'lost-writes') return lostWritesText(example, names)
  return outageText(example, names)
}

function twoLeadersText({ step, membership, quorums, old }: Counterexample, names: Names): string {
  const [oldQuorum, newQuorum] = quorums
  const oldVoters = quorumText(oldQuorum!, old!, names)
  const newVoters = quorumText(newQuorum!, membership, names)
  return `in step ${step}, ${oldVoters} can form a quorum with the old files while ${newVoters} form one with the new files: the quorums do not overlap, so there can be two leaders, or a leader that lacks acknowledged writes`
}

function lostWritesText(example: Counterexample, names: Names): string {
  const { lost, empty, membership } = example
  const [acknowledgingQuorum, electingQuorum] = example.quorums
  const condition = lost.length === 0 ? '' : `, if ${withVerb(lost, names, 'comes', 'come')} back empty`
  const electors = quorumText(electingQuorum!, membership, names)
  const writes = `writes that ${nameList(acknowledgingQuorum!, names)} acknowledged`
  const cause = `${withVerb([...empty, ...lost], names, 'has', 'have')} lost them`
  return `${whenText(example, names)}${condition}, ${electors} can elect a leader without ${writes}: ${cause}`
}

function outageText(example: Counterexample, names: Names): string {
  const { kind, step, lost, membership } = example
  const when = whenText(example, names)
  const shortfall = [neededText(membership), ...absences(example, names)].join(', ')
  if (kind === 'undecided') {
    return `step ${step} cannot be committed: ${shortfall} (the server returns NewConfigNoQuorum)`
  }
  if (lost.length > 0) return `${when}, losing ${nameList(lost, names)} stops the ensemble: ${shortfall}`
  return `${when}, the ensemble has no quorum: ${shortfall}`
}

function whenText({ step, phase, away }: Counterexample, names: Names): string {
  const awayNames = nameList(away, names)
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

/** Ends each `neededText`. A table omits it. */
export const NEEDED_SUFFIX = ' needed'

/** Describes what a quorum requires. */
export function neededText(membership: Membership): string {
  const { groups, weights } = membership
  if (groups.size > 0) {
    const groupCount = [...groups.values()].filter((ids) => ids.some((id) => (weights.get(id) ?? 1) > 0)).length
    return `a majority of weight in ${Math.floor(groupCount / 2) + 1} of ${groupCount} groups${NEEDED_SUFFIX}`
  }
  const voters = votersOf(membership).length
  return `${Math.floor(voters / 2) + 1} of ${voters} ${voters === 1 ? 'voter' : 'voters'}${NEEDED_SUFFIX}`
}

function quorumText(quorum: readonly number[], membership: Membership, names: Names): string {
  const members = nameList(quorum, names)
  if (membership.groups.size > 0) return `${members} (a quorum by weight and groups)`
  return `${members} (${quorum.length} of ${votersOf(membership).length} voters)`
}

function absences({ down, behind, empty, observing, lost }: Counterexample, names: Names): string[] {
  const phrase = (ids: readonly number[], singular: string, plural: string) => {
    const remainingIds = ids.filter((id) => !lost.includes(id))
    return remainingIds.length === 0 ? [] : [withVerb(remainingIds, names, singular, plural)]
  }
  return [
    ...phrase(down, 'is down', 'are down'),
    ...phrase(behind, 'is behind', 'are behind'),
    ...phrase(empty, 'is empty', 'are empty'),
    ...phrase(observing, 'is still an observer', 'are still observers'),
  ]
}

function withVerb(ids: readonly number[], names: Names, singular: string, plural: string): string {
  return `${nameList(ids, names)} ${ids.length === 1 ? singular : plural}`
}

/** Formats a list such as `zk1, zk2 and zk3`. */
function nameList(ids: readonly number[], names: Names): string {
  const labels = ids.map(names)
  return labels.length < 2 ? labels.join('') : `${labels.slice(0, -1).join(', ')} and ${labels.at(-1)}`
}
