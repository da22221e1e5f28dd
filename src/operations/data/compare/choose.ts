/* Chooses the directory to continue with. It must be known to contain every write of the other directories. */

import { electionOrder } from '../../../datadir/startup/epoch/vote.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { CompareDataResult, ComparedDirectory, ComparedMember } from '../compare.ts'
import { wrongWinner } from './member-findings.ts'
import { emptiedMembers, objectionTo } from './objections.ts'
import { exclusiveFindings, treeFindings, treesDiffer } from './tree-findings.ts'
import type { MemberTrees } from './trees.ts'

export interface ChoiceEvidence {
  readonly members: readonly ComparedMember[]
  /** One row per member. */
  readonly rows: readonly ComparedDirectory[]
  /** Its verdict names each member by its index in `members`, as a string: "0", "1" and so on. */
  readonly compared: MemberTrees
  readonly wouldWin: ComparedDirectory | undefined
  /**
   * True when planning a recovery from the surviving members. That plan reports its loss, so it may drop an uncommitted
   * tail and the end of a damaged log. Otherwise even a tail prevents a choice, because a member restored from an old
   * copy makes committed transactions look uncommitted.
   */
  readonly survivors: boolean
}

export type Choice = Pick<CompareDataResult, 'truth' | 'why' | 'findings'>

const MAX_OBJECTIONS = 2
/** With fewer members, the others cannot form a quorum without the chosen one. */
const MIN_MEMBERS_TO_OUTVOTE = 3

export async function chooseMember(evidence: ChoiceEvidence): Promise<Choice> {
  const { rows, wouldWin } = evidence
  const { chosen, objections } = await firstUnopposedMember(evidence)
  const findings = [...treeFindings(evidence, chosen), ...(await exclusiveFindings(evidence, chosen))]
  if (chosen === undefined) return { truth: null, why: reasonForNoChoice(objections), findings }

  const row = rows[chosen]!
  if (wouldWin) findings.push(...wrongWinner(wouldWin, row, treesDiffer(rows.indexOf(wouldWin), chosen, evidence)))
  return { truth: row.directory, why: reasonForChoice(chosen, evidence), findings }
}

/** Tries the intact members, best first. `chosen` is an index, and `objections` are those to the members before it. */
async function firstUnopposedMember(
  evidence: ChoiceEvidence,
): Promise<{ readonly chosen: number | undefined; readonly objections: readonly string[] }> {
  const { members, rows } = evidence
  const bestFirst = [...members.keys()].sort((a, b) => rank(rows[b]!, rows[a]!))
  const candidates = bestFirst.filter((i) => rows[i]!.sound && !members[i]!.reach.empty)
  const objections: string[] = []
  for (const candidate of candidates) {
    const objection = await objectionTo(candidate, evidence)
    if (objection === undefined) return { chosen: candidate, objections }
    objections.push(objection)
  }
  return { chosen: undefined, objections }
}

/** Among equally complete directories, prefers the highest `agreedTo`, then voters, then the election order. */
function rank(a: ComparedDirectory, b: ComparedDirectory): number {
  const byAgreement = Number((a.agreedTo ?? 0n) - (b.agreedTo ?? 0n))
  const byRole = Number(b.role === 'observer') - Number(a.role === 'observer')
  return byAgreement || byRole || electionOrder(a, b)
}

function reasonForNoChoice(objections: readonly string[]): string {
  if (objections.length === 0) return 'no directory is intact: each has damage or a gap, or does not start'
  return [...new Set(objections)].slice(0, MAX_OBJECTIONS).join('; ')
}

function reasonForChoice(chosen: number, evidence: ChoiceEvidence): string {
  const { rows, survivors } = evidence
  const { myid, agreedTo } = rows[chosen]!
  const isOnlyCopy =
    !survivors && rows.length >= MIN_MEMBERS_TO_OUTVOTE && emptiedMembers(chosen, evidence).length === rows.length - 1
  if (isOnlyCopy) {
    return `the others were emptied; run "zkops data repair --member ${myid ?? 'ID'} --remedy data.resync-others"`
  }
  if (rows.length === 1) return 'intact, and the only directory'
  const majorityClause = agreedTo === null ? '' : ` a majority agrees up to ${hex64(agreedTo)},`
  return `intact,${majorityClause} and its tree lacks no committed write of another directory`
}
