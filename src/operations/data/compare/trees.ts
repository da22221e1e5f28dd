/* Compares the znode trees in the members' data directories, as evidence for the data verdict. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { type HistoryComparison, historyTally, type MissingWrite } from '../../../tree/verdict/history.ts'
import { type DataVerdict, type EqualityVerdict, judgeData } from '../../../tree/verdict/verdict.ts'
import type { TreeEvidence } from '../../../tree/verdict/znodes.ts'
import type { ComparedMember } from '../compare.ts'
import { deletionsOf } from '../deletions.ts'
import { compareFinding } from '../findings.ts'
import { type MemberTree, readMemberTree, restoreTree, type Znodes } from '../member-tree.ts'

export interface ComparedTree {
  readonly directory: string
  readonly zxid: bigint
  /** Null if the tree cannot be restored at that zxid. */
  readonly digest: bigint | null
}

/** Members are identified by their index. */
export interface MemberTrees {
  readonly verdict: DataVerdict
  readonly trees: readonly Side[]
  /** How the writes of `own` relate to the history of `other`. */
  history(own: number, other: number): Promise<HistoryComparison>
}

/**
 * The relation between the trees of two members at the last zxid of the lagging one. "Once" means that the other tree
 * was restored from an older snapshot than its current one.
 */
type Relation = 'equal' | 'ancestor' | 'once-equal' | 'once-different' | 'different' | 'unknown'

const CONTAINED: HistoryComparison = { differs: false, lacking: [], altered: [], isLinked: true }

/** A member's tree, with the directories that it was read from. */
type Side = MemberTree & Pick<ComparedMember, 'location'>

interface ComparedPair {
  /** The writes of the lagging member, compared with the history of the other member. */
  readonly forward: HistoryComparison
  /** The comparison in the opposite direction; undefined if the verdict did not need it. */
  readonly reverse: HistoryComparison | undefined
  readonly verdict: EqualityVerdict
}

export async function compareTrees(members: readonly ComparedMember[], options: ReadOptions): Promise<MemberTrees> {
  const sides: Side[] = []
  for (const { location } of members) {
    sides.push({ ...withSharedZnodes(await readMemberTree(location, options), sides), location })
  }
  const histories = members.map((): (HistoryComparison | undefined)[] => [])
  const evidence: TreeEvidence[] = []
  for (let i = 0; i < sides.length; i++) {
    for (let k = i + 1; k < sides.length; k++) {
      const behind = sides[i]!.znodes.zxid > sides[k]!.znodes.zxid ? k : i
      const ahead = behind === k ? i : k
      const pair = await comparePair(sides[behind]!, sides[ahead]!, options)
      histories[behind]![ahead] = pair.forward
      histories[ahead]![behind] = pair.reverse
      if (pair.verdict !== 'unknown') {
        evidence.push(evidenceOf(pair, [`${behind}`, `${ahead}`], sides[behind]!.znodes.zxid))
      }
    }
  }
  const named = members.map(({ role, reach }, i) => ({
    name: `${i}`,
    zxid: reach.lastZxid,
    observer: role === 'observer',
  }))
  return {
    verdict: judgeData(named, ...evidence),
    trees: sides,
    async history(own, other) {
      const known = histories[own]!
      known[other] ??= (await compareBoth(sides[other]!, sides[own]!, false, options)).reverse
      return known[other]
    },
  }
}

async function comparePair(behind: Side, ahead: Side, options: ReadOptions): Promise<ComparedPair> {
  const relation = await relate(behind, ahead, options)
  if (relation === 'equal') return { forward: CONTAINED, reverse: CONTAINED, verdict: 'same' }
  if (relation === 'ancestor') return { forward: CONTAINED, reverse: undefined, verdict: 'same' }
  const { forward, reverse } = await compareBoth(behind, ahead, relation.endsWith('different'), options)
  const hasTrees = behind.restored !== null && ahead.restored !== null
  const differs = relation === 'different' || forward.differs || reverse.differs
  if (hasTrees && differs) return { forward, reverse, verdict: 'different' }
  return { forward, reverse, verdict: relation === 'once-equal' ? 'same' : 'unknown' }
}

/** A deletion counts as a write of the member that applied it, but is visible only in the other member's tree. */
async function compareBoth(
  behind: Side,
  ahead: Side,
  diverged: boolean,
  options: ReadOptions,
): Promise<Record<'forward' | 'reverse', HistoryComparison>> {
  const reverse = await compareHistory(ahead, behind, false, options)
  const forward = await compareHistory(behind, ahead, reverse.differs || diverged, options)
  return {
    forward: { ...forward, lacking: [...forward.lacking, ...reverse.undeleted] },
    reverse: { ...reverse, lacking: [...reverse.lacking, ...forward.undeleted] },
  }
}

function evidenceOf(
  { forward, reverse, verdict }: ComparedPair,
  members: readonly string[],
  zxid: bigint,
): TreeEvidence {
  const matrix = (ab: number, ba: number): number[][] => [
    [0, ab],
    [ba, 0],
  ]
  const differing = Number(verdict === 'different')
  const exclusive = matrix(forward.lacking.length, reverse?.lacking.length ?? Number.POSITIVE_INFINITY)
  return { members, zxid, complete: true, differing: matrix(differing, differing), exclusive }
}

/** Members with equal trees share one copy of the znodes, so that the other copy can be freed. */
function withSharedZnodes(tree: MemberTree, known: readonly MemberTree[]): MemberTree {
  const { restored } = tree
  const equalTree = known.find((other) => other.restored?.fingerprint === restored?.fingerprint)?.restored
  if (equalTree == null || !restored?.isIntact) return tree
  const shared = { ...restored, paths: equalTree.paths, get: equalTree.get }
  return { ...tree, restored: shared, znodes: shared }
}

async function relate(behind: Side, ahead: Side, options: ReadOptions): Promise<Relation> {
  const own = behind.restored
  const last = ahead.restored
  // After a damaged record, only the stats of later writes are known, so the trees cannot be compared.
  if (own === null || last === null || own.zxid < behind.znodes.zxid) return 'unknown'
  if (own.fingerprint === last.fingerprint && last.zxid === ahead.znodes.zxid) return 'equal'
  const otherAtZxid = last.zxid === own.zxid ? last : await restoreTree(ahead.location, options, own.zxid)
  if (otherAtZxid === null) return 'unknown'
  const isSameZxid = otherAtZxid.zxid === own.zxid
  const mayDifferInPzxid = isSameZxid && !(own.hasDigests && otherAtZxid.hasDigests)
  const isEqual = otherAtZxid.fingerprint === own.fingerprint || (mayDifferInPzxid && haveSameWrites(own, otherAtZxid))
  // An older snapshot may belong to a history that the member has since replaced in a snapshot sync.
  const isCurrent = otherAtZxid.snapshot === last.snapshot
  if (isEqual) return isCurrent ? 'ancestor' : 'once-equal'
  if (!isSameZxid) return 'unknown'
  return isCurrent ? 'different' : 'once-different'
}

/** Releases without digests do not keep pzxid equal on all members, and the checksums of znodes omit it. */
function haveSameWrites(a: Znodes, b: Znodes): boolean {
  for (const path of a.paths()) if (a.get(path)?.checksum !== b.get(path)?.checksum) return false
  for (const path of b.paths()) if (a.get(path) === null) return false
  return true
}

function tallyOf(own: Znodes, other: Znodes, exactPzxid: boolean): ReturnType<typeof historyTally> {
  const tally = historyTally({ ownZxid: own.completeZxid, otherZxid: other.zxid, exactPzxid })
  for (const path of own.paths()) tally.add(path, own.get(path), other.get(path))
  if (tally.absent.size > 0) for (const path of other.paths()) tally.add(path, null, other.get(path))
  return tally
}

/** `undeleted` lists the znodes of `own` that `other` may have deleted. */
async function compareHistory(
  own: Side,
  other: Side,
  diverged: boolean,
  options: ReadOptions,
): Promise<HistoryComparison & { readonly undeleted: readonly MissingWrite[] }> {
  const tally = tallyOf(
    own.znodes,
    other.znodes,
    [own, other].every(({ restored }) => restored?.hasDigests && restored.isIntact),
  )
  const isMismatched = [own, other].some(({ restored }) => restored?.mismatchZxid != null)
  const { logged, possible } = await deletionsOf(other, tally.absent, options)
  return { ...tally.result(logged, diverged || isMismatched), undeleted: possible }
}

/** Returns the digests for --trees, taken at the highest zxid that all members reach. */
export async function commonDigests(
  { trees }: MemberTrees,
  zxid: bigint,
  options: ReadOptions,
  findings: Finding[],
): Promise<readonly ComparedTree[]> {
  const digests: ComparedTree[] = []
  for (const { location, restored } of trees) {
    const { directory } = location
    const isFinal = restored === null || restored.zxid <= zxid
    const tree = isFinal ? restored : await restoreTree(location, options, zxid)
    if (tree === null && !isFinal) {
      const message = `cannot restore the tree at ${hex64(zxid)}: no usable snapshot is that old`
      findings.push(
        compareFinding('compare.no-tree', 'warning', message, {
          file: directory,
          zxid,
          remedy: 'No action is needed: the newest trees were compared instead.',
        }),
      )
    }
    digests.push({ directory, zxid, digest: tree?.digest ?? null })
  }
  return digests
}
