/* Reports the differences between the members' trees. Members are identified by their index. */

import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { DataVerdict } from '../../../tree/verdict/verdict.ts'
import type { ComparedMember } from '../compare.ts'
import { compareFinding } from '../findings.ts'
import type { MemberTree } from '../member-tree.ts'
import type { ChoiceEvidence } from './choose.ts'
import { exclusiveFinding } from './exclusive.ts'

export function treePairOf(member: number, other: number, { pairs }: DataVerdict) {
  // The verdict names each member by its index, as a string.
  const names = [`${member}`, `${other}`]
  return pairs.find(({ a, b }) => names.includes(a) && names.includes(b))
}

export function treesDiffer(member: number, other: number, { compared }: ChoiceEvidence): boolean {
  return treePairOf(member, other, compared.verdict)?.verdict === 'different'
}

export function treeFindings({ members, compared }: ChoiceEvidence, chosen: number | undefined): readonly Finding[] {
  const { verdict, zxid, divergent, majority, pairs } = compared.verdict
  const directoriesOf = (names: readonly string[]): string =>
    names.map((name) => members[Number(name)]!.directory).join(', ')
  const findings = members.flatMap((member, i) => restoreFindings(member, compared.trees[i]!))
  if (verdict !== 'different') return findings
  const { a, b } = pairs.find((pair) => pair.verdict === 'different')!
  const message =
    divergent.length > 0
      ? `the tree of ${directoriesOf(divergent)} differs from that of the majority (${directoriesOf(majority)})`
      : `the trees of ${directoriesOf([a])} and ${directoriesOf([b])} differ, and no majority shows which is right`
  const remedy =
    chosen === undefined || divergent.includes(`${chosen}`)
      ? undefined
      : `Once ${members[chosen]!.directory} is in a running quorum, resync each member that differs from it with "zkops data repair --remedy data.resync", one at a time.`
  return [...findings, compareFinding('compare.trees-differ', 'error', message, { zxid: zxid!, remedy })]
}

function restoreFindings({ directory: file, reach }: ComparedMember, { restored }: MemberTree): readonly Finding[] {
  if (restored === null) {
    if (reach.empty) return []
    return [compareFinding('compare.no-tree', 'warning', 'cannot restore the tree: no snapshot is usable', { file })]
  }
  if (restored.mismatchZxid === null) return []
  const message = `the tree does not match the digests in this member's own files, starting at ${hex64(restored.mismatchZxid)}`
  return [compareFinding('compare.digest-mismatch', 'error', message, { file, zxid: restored.mismatchZxid })]
}

/** Lists each member's znodes that are missing from the chosen member, a conflicting member, or all other members. */
export async function exclusiveFindings(
  evidence: ChoiceEvidence,
  chosen: number | undefined,
): Promise<readonly Finding[]> {
  const findings: Finding[] = []
  for (const [i, member] of evidence.members.entries()) {
    const paths = await exclusivePaths(i, chosen, evidence)
    if (paths.size > 0) findings.push(exclusiveFinding(member, i, [...paths], evidence.compared.trees[i]!))
  }
  return findings
}

async function exclusivePaths(
  owner: number,
  chosen: number | undefined,
  evidence: ChoiceEvidence,
): Promise<ReadonlySet<string>> {
  const { members, rows, compared } = evidence
  const others = [...members.keys()].filter((other) => other !== owner)
  const historyAgainst = (other: number) => compared.history(owner, other)
  const paths = new Set<string>()
  // The owner is compared with the chosen member, or with every member if none was chosen.
  const rivals = others.filter((member) => chosen === undefined || member === chosen)
  for (const other of rivals) {
    // A member that only lags does not conflict.
    const isConflicting =
      other === chosen ||
      treesDiffer(owner, other, evidence) ||
      (await compared.history(other, owner)).lacking.length > 0
    if (!isConflicting) continue
    const { lacking, altered } = await historyAgainst(other)
    for (const path of [...lacking.map((write) => write.path), ...altered]) paths.add(path)
  }

  // Writes beyond all other members exist only here, even without a conflict. A tail has its own finding.
  const isAheadOfAll = others.length > 0 && others.every((other) => rows[other]!.lastZxid < rows[owner]!.lastZxid)
  if (isAheadOfAll && rows[owner]!.tail === null) {
    const newest = others.reduce((a, b) => (rows[b]!.lastZxid > rows[a]!.lastZxid ? b : a))
    for (const { path } of (await historyAgainst(newest)).lacking) paths.add(path)
  }
  return paths
}
