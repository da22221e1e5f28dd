/*
 * Finds why a member (the candidate) must not be chosen as the one to continue with. An objection comes from its own
 * files, or from the data of another member (a witness). Members are identified by their index. A sound member starts
 * and has intact logs, and a tail is the end of a history that no majority has.
 */

import type { ComparedDirectory } from '../compare.ts'
import { applicationPaths, type MemberTree } from '../member-tree.ts'
import type { ChoiceEvidence } from './choose.ts'
import { treesDiffer } from './tree-findings.ts'

export async function objectionTo(candidate: number, evidence: ChoiceEvidence): Promise<string | undefined> {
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
export function emptiedMembers(candidate: number, { compared: { trees } }: ChoiceEvidence): readonly number[] {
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
