/* Chooses the directory to continue with. It must be known to contain every write of the other directories. */

import { electionOrder } from '../../../datadir/startup/epoch/vote.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { CompareDataResult, ComparedDirectory, ComparedMember } from '../compare.ts'
import { applicationPaths, type MemberTree } from '../member-tree.ts'
import { wrongWinner } from './judge-members.ts'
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

async function objectionTo(candidate: number, evidence: ChoiceEvidence): Promise<string | undefined> {
  const { rows, compared } = evidence
  const { directory } = rows[candidate]!
  const { restored } = compared.trees[candidate]!
  if (restored === null) return `the tree of ${directory} cannot be restored, so it was not compared`
  if (!restored.isIntact) return `the logs of ${directory} have damage or a gap`
  if (restored.mismatchZxid !== null) return `the tree of ${directory} does not match the digests in its own files`
  // Emptied members are no witnesses against a tree, even if they have formed a quorum.
  const emptiedIndexes = emptiedMembers(candidate, evidence)
  const majorityHasData = compared.verdict.majority.some((name) => !emptiedIndexes.includes(Number(name)))
  if (majorityHasData && isDivergent(candidate, evidence)) return `the tree of ${directory} differs from the majority`

  for (const i of rows.keys()) {
    if (i === candidate || emptiedIndexes.includes(i)) continue
    const objection = await objectionFrom(i, candidate, evidence)
    if (objection !== undefined) return objection
  }
  return undefined
}

/** Why the data of the member `witness` speaks against choosing `candidate`. */
async function objectionFrom(
  witness: number,
  candidate: number,
  evidence: ChoiceEvidence,
): Promise<string | undefined> {
  const { rows, compared, survivors } = evidence
  const { directory, lastZxid } = rows[candidate]!
  const other = rows[witness]!
  const isCredible = other.sound && !isDivergent(witness, evidence)
  if (isCredible && treesDiffer(witness, candidate, evidence)) {
    return `the trees of ${directory} and ${other.directory} differ, and no majority shows which is right`
  }

  // `lacking` are the writes of the witness that the candidate does not have.
  const { lacking, isLinked } = await compared.history(witness, candidate)
  const hasUnknownData = compared.trees[witness]!.restored === null && other.lastZxid > 0n && !isLinked
  if (hasUnknownData && !survivors) {
    return `the tree of ${other.directory} cannot be restored, so it was not compared`
  }

  const expendableFrom = survivors ? firstExpendableZxid(other, lastZxid) : undefined
  if (lacking.some(({ zxid }) => expendableFrom === undefined || zxid < expendableFrom)) {
    return `${other.directory} has writes that ${directory} lacks, and they may have been committed`
  }
  return undefined
}

/** A recovery may drop the uncommitted tail of a voter, and what a damaged member has beyond the candidate. */
function firstExpendableZxid({ role, tail, sound }: ComparedDirectory, candidateZxid: bigint): bigint | undefined {
  if (role !== 'observer' && tail !== null) return tail.fromZxid
  return sound ? undefined : candidateZxid + 1n
}

/** The members that started over without data, unless `candidate` has never had data either. */
function emptiedMembers(candidate: number, { compared: { trees } }: ChoiceEvidence): readonly number[] {
  if (hasUntouchedRoot(trees[candidate]!)) return []
  return [...trees.keys()].filter((i) => hasUntouchedRoot(trees[i]!) && applicationPaths(trees[i]!).length === 0)
}

/** Creating or deleting a child sets the root's pzxid, so this is false for a tree whose znodes a client deleted. */
function hasUntouchedRoot({ restored }: MemberTree): boolean {
  if (!restored?.isIntact) return false
  const root = restored.get('/')
  return !root?.pzxid && !root?.mzxid
}

const isDivergent = (member: number, { compared }: ChoiceEvidence): boolean =>
  compared.verdict.divergent.includes(`${member}`)
