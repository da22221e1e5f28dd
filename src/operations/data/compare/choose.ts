/* Chooses the directory to continue with. It must be known to contain every write of the other directories. */

import { electionOrder } from '../../../datadir/startup/epoch/vote.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { CompareDataResult, ComparedDirectory, ComparedMember } from '../compare.ts'
import { compareFinding } from '../findings.ts'
import { applicationPaths, type MemberTree } from '../member-tree.ts'
import { exclusiveFinding } from './exclusive.ts'
import { wrongWinner } from './judge-members.ts'
import type { MemberTrees } from './trees.ts'

export interface ChoiceEvidence {
  readonly members: readonly ComparedMember[]
  /** One row per member. */
  readonly rows: readonly ComparedDirectory[]
  readonly compared: MemberTrees
  readonly wouldWin: ComparedDirectory | undefined
  /**
   * A recovery plan reports its loss, so it may drop an uncommitted tail and the end of a damaged log. Otherwise even a
   * tail prevents a choice, because a member restored from an old copy makes committed transactions look uncommitted.
   */
  readonly survivors: boolean
}

export type Choice = Pick<CompareDataResult, 'truth' | 'why' | 'findings'>

const MAX_OBJECTIONS = 2

export async function chooseMember(evidence: ChoiceEvidence): Promise<Choice> {
  const { members, rows, wouldWin } = evidence
  const ranked = [...members.keys()].sort((a, b) => rank(rows[b]!, rows[a]!))
  const objections: string[] = []
  let chosen: number | undefined
  for (const candidate of ranked.filter((i) => rows[i]!.sound && !members[i]!.reach.empty)) {
    const objection = await objectionTo(candidate, evidence)
    if (objection === undefined) {
      chosen = candidate
      break
    }
    objections.push(objection)
  }
  const findings = [...treeFindings(evidence, chosen), ...(await exclusiveFindings(evidence, chosen))]
  if (chosen !== undefined) {
    const row = rows[chosen]!
    if (wouldWin) findings.push(...wrongWinner(wouldWin, row, differ(rows.indexOf(wouldWin), chosen, evidence)))
    const isOnlyCopy =
      !evidence.survivors && rows.length > 2 && emptiedMembers(chosen, evidence).length === rows.length - 1
    const resyncAdvice = `the others were emptied; run "zkops data repair --member ${row.myid ?? 'ID'} --remedy data.resync-others"`
    return { truth: row.directory, why: isOnlyCopy ? resyncAdvice : reasonFor(row, rows.length), findings }
  }

  const listed = [...new Set(objections)].slice(0, MAX_OBJECTIONS).join('; ')
  const why = listed || 'no directory is intact: each has damage or a gap, or does not start'
  return { truth: null, why, findings }
}

/** Among equally complete directories, prefers the highest `agreedTo`, then voters, then the election order. */
function rank(a: ComparedDirectory, b: ComparedDirectory): number {
  const agreed = Number((a.agreedTo ?? 0n) - (b.agreedTo ?? 0n))
  return agreed || Number(b.role === 'observer') - Number(a.role === 'observer') || electionOrder(a, b)
}

function reasonFor({ agreedTo }: ComparedDirectory, directories: number): string {
  if (directories === 1) return 'intact, and the only directory'
  const agreed = agreedTo === null ? '' : ` a majority agrees up to ${hex64(agreedTo)},`
  return `intact,${agreed} and its tree lacks no committed write of another directory`
}

async function objectionTo(candidate: number, evidence: ChoiceEvidence): Promise<string | undefined> {
  const { rows, compared } = evidence
  const { directory } = rows[candidate]!
  const { restored } = compared.trees[candidate]!
  if (restored === null) return `the tree of ${directory} cannot be restored, so it was not compared`
  if (!restored.isIntact) return `the logs of ${directory} have damage or a gap`
  if (restored.mismatchZxid !== null) return `the tree of ${directory} does not match the digests in its own files`
  // Emptied members are no witnesses against a tree, even if they have formed a quorum.
  const emptied = emptiedMembers(candidate, evidence)
  const hasWitness = compared.verdict.majority.some((name) => !emptied.includes(Number(name)))
  if (hasWitness && isDivergent(candidate, evidence)) return `the tree of ${directory} differs from the majority`

  for (const i of rows.keys()) {
    if (i === candidate || emptied.includes(i)) continue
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
  if (other.sound && !isDivergent(witness, evidence) && differ(witness, candidate, evidence)) {
    return `the trees of ${directory} and ${other.directory} differ, and no majority shows which is right`
  }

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

/** The members whose root has never had a child, if that of `candidate` has some. A deletion would change its pzxid. */
function emptiedMembers(candidate: number, { compared: { trees } }: ChoiceEvidence): readonly number[] {
  const isNew = ({ restored }: MemberTree): boolean =>
    restored?.isIntact === true && !restored.get('/')?.pzxid && !restored.get('/')?.mzxid
  if (isNew(trees[candidate]!)) return []
  return trees.flatMap((tree, i) => (isNew(tree) && applicationPaths(tree).length === 0 ? i : []))
}

const isDivergent = (member: number, { compared }: ChoiceEvidence): boolean =>
  compared.verdict.divergent.includes(`${member}`)

function differ(member: number, other: number, { compared }: ChoiceEvidence): boolean {
  const names = [`${member}`, `${other}`]
  return compared.verdict.pairs.some(
    ({ a, b, verdict }) => verdict === 'different' && names.includes(a) && names.includes(b),
  )
}

function treeFindings({ members, compared }: ChoiceEvidence, chosen: number | undefined): readonly Finding[] {
  const { verdict, zxid, divergent, majority, pairs } = compared.verdict
  const list = (names: readonly string[]): string => names.map((name) => members[Number(name)]!.directory).join(', ')
  const findings = members.flatMap((member, i): readonly Finding[] => {
    const { restored } = compared.trees[i]!
    const file = member.directory
    if (restored === null) {
      return member.reach.empty
        ? []
        : [compareFinding('compare.no-tree', 'warning', 'cannot restore the tree: no snapshot is usable', { file })]
    }
    if (restored.mismatchZxid === null) return []
    const message = `the tree does not match the digests in this member's own files, starting at ${hex64(restored.mismatchZxid)}`
    return [compareFinding('compare.digest-mismatch', 'error', message, { file, zxid: restored.mismatchZxid })]
  })
  if (verdict !== 'different') return findings
  const { a, b } = pairs.find((pair) => pair.verdict === 'different')!
  const message =
    divergent.length > 0
      ? `the tree of ${list(divergent)} differs from that of the majority (${list(majority)})`
      : `the trees of ${list([a])} and ${list([b])} differ, and no majority shows which is right`
  const remedy =
    chosen === undefined || divergent.includes(`${chosen}`)
      ? undefined
      : `Once ${list([`${chosen}`])} is in a running quorum, resync each member that differs from it with "zkops data repair --remedy data.resync", one at a time.`
  return [...findings, compareFinding('compare.trees-differ', 'error', message, { zxid: zxid!, remedy })]
}

/** Lists each member's znodes that are missing from the chosen member, a conflicting member, or all other members. */
async function exclusiveFindings(evidence: ChoiceEvidence, chosen: number | undefined): Promise<readonly Finding[]> {
  const findings: Finding[] = []
  for (const [i, member] of evidence.members.entries()) {
    const paths = await exclusivePaths(i, chosen, evidence)
    if (paths.size > 0) findings.push(exclusiveFinding(member, i, [...paths], evidence.compared.trees[i]!))
  }
  return findings
}

async function exclusivePaths(
  own: number,
  chosen: number | undefined,
  evidence: ChoiceEvidence,
): Promise<ReadonlySet<string>> {
  const { members, rows, compared } = evidence
  const others = [...members.keys()].filter((other) => other !== own)
  const history = (other: number) => compared.history(own, other)
  const paths = new Set<string>()
  for (const other of others.filter((member) => chosen === undefined || member === chosen)) {
    // A member that only lags does not conflict.
    const isConflicting =
      other === chosen || differ(own, other, evidence) || (await compared.history(other, own)).lacking.length > 0
    if (!isConflicting) continue
    const { lacking, altered } = await history(other)
    for (const path of [...lacking.map((write) => write.path), ...altered]) paths.add(path)
  }

  const isAheadOfAll = others.length > 0 && others.every((other) => rows[other]!.lastZxid < rows[own]!.lastZxid)
  if (isAheadOfAll && rows[own]!.tail === null) {
    const newest = others.reduce((a, b) => (rows[b]!.lastZxid > rows[a]!.lastZxid ? b : a))
    for (const { path } of (await history(newest)).lacking) paths.add(path)
  }
  return paths
}
