/* Describes a counterexample in English. */
import type { Counterexample, Phase } from './check-plan.ts'
import { type Membership, votersOf } from './quorum.ts'

export type Names = (id: number) => string

/** Returns one sentence, without a trailing period. */
export function counterexampleText(example: Counterexample, names: Names): string {
  const { kind, step, phase, lost, membership, quorums, old } = example
  const when = whenText(step, phase, nameList(example.away, names))
  const [first, second] = quorums
  if (kind === 'two-leaders') {
    const elected = `${nameList(first!, names)} (${sharesOf(first!, old!)})`
    const others = `${nameList(second!, names)} (${sharesOf(second!, membership)})`
    return `in step ${step}, ${elected} can form a quorum with the old files while ${others} form one with the new files: the quorums do not overlap, so there can be two leaders, or a leader that lacks acknowledged writes`
  }
  if (kind === 'lost-writes') {
    const wiped = [...example.empty, ...lost]
    const condition = lost.length === 0 ? '' : `, if ${withVerb(lost, names, 'comes', 'come')} back empty`
    const writes = `writes that ${nameList(first!, names)} acknowledged`
    return `${when}${condition}, ${nameList(second!, names)} (${sharesOf(second!, membership)}) can elect a leader without ${writes}: ${withVerb(wiped, names, 'has', 'have')} lost them`
  }
  const shortfall = [neededText(membership), ...absences(example, names)].join(', ')
  if (kind === 'undecided') {
    return `step ${step} cannot be committed: ${shortfall} (the server returns NewConfigNoQuorum)`
  }
  if (lost.length > 0) return `${when}, losing ${nameList(lost, names)} stops the ensemble: ${shortfall}`
  return `${when}, the ensemble has no quorum: ${shortfall}`
}

function whenText(step: number, phase: Phase, unavailable: string): string {
  const texts: Readonly<Record<Phase, string>> = {
    before: 'before step 1',
    after: `after step ${step}`,
    deciding: `while step ${step} is being committed`,
    changing: `in the middle of step ${step}`,
    restarting: `while ${unavailable} restarts in step ${step}`,
    reconnecting: `while ${unavailable} reconnects in step ${step}`,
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

function sharesOf(quorum: readonly number[], membership: Membership): string {
  if (membership.groups.size > 0) return 'a quorum by weight and groups'
  return `${quorum.length} of ${votersOf(membership).length} voters`
}

function absences({ down, behind, empty, observing, lost }: Counterexample, names: Names): string[] {
  const phrase = (ids: readonly number[], singular: string, plural: string) => {
    const left = ids.filter((id) => !lost.includes(id))
    return left.length === 0 ? [] : [withVerb(left, names, singular, plural)]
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
