/* Checks whether running members have the same data and, given a `TreeRequest`, which znodes differ. */

import { assessEnsemble } from '../../ensemble/assess.ts'
import type { SecretPrompt } from '../../ensemble/inventory/password.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { type EnsembleSample, type MemberPlace, placeOf } from '../../ensemble/member-status.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { authOf, prefixChroot } from '../../ensemble/session.ts'
import { type MemberState, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { ascending } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import type { Progress } from '../../support/progress.ts'
import type { MemberEvidence } from '../../tree/verdict/verdict.ts'
import { compareMembers } from '../../znodes/members/compare.ts'
import { type DigestDifference, firstDigestDifference } from '../../znodes/members/difference-evidence.ts'
import type { DifferingZnode } from '../../znodes/members/differences.ts'
import { dataFindings } from '../../znodes/members/findings.ts'
import { metricOf } from '../../znodes/members/samples.ts'
import type { TreeComparison } from '../../znodes/members/trees.ts'

export interface DivergenceMember extends MemberPlace {
  readonly state: MemberState
  readonly version: string | null
  readonly zxid: bigint | null
  readonly znodes: number | null
  readonly ephemerals: number | null
  /** @description Number of digests that the member reported; null if it could not be queried. */
  readonly digests: Count | null
  readonly fromZxid: bigint | null
  readonly toZxid: bigint | null
}

export interface ComparedTrees {
  /** @description The subtree on the servers, including a chroot. */
  readonly path: string
  readonly members: readonly string[]
  /** @description False if a part of the subtree was skipped or unreadable. */
  readonly complete: boolean
  readonly znodes: Count
  readonly differing: Count
  /** @description Znodes whose value, ACL or children are hidden. The znodes below them are not counted. */
  readonly notCompared: Count
  /** @description The first 1000 znodes that differ. */
  readonly differences: readonly DifferingZnode[]
}

export interface Divergence extends EnsembleSample {
  /** @description unknown: not every member could be compared. */
  readonly verdict: 'same' | 'diverged' | 'unknown'
  /** @description The zxid up to which the data is the same, or at which it differs; null if the verdict is unknown. */
  readonly zxid: bigint | null
  /**
   * @description Whether all ACLs of all members were compared. If not, the verdict "same" is based on digests, which
   * do not cover ACLs.
   */
  readonly aclsCompared: boolean
  /** @description Number of zxids at which the digests of at least two members could be compared. */
  readonly compared: Count
  readonly firstDifference: DigestDifference | null
  /** @description Null if no znodes were read. */
  readonly trees: ComparedTrees | null
  readonly members: readonly DivergenceMember[]
  readonly findings: readonly Finding[]
}

export interface TreeRequest {
  /** Relative to the chroot. If omitted, the whole tree is compared, including znodes outside the chroot. */
  readonly path?: string | undefined
  readonly rate?: number | undefined
  readonly progress: Progress
  readonly prompt: SecretPrompt
}

/** Throws `usage` and `input.*`. Members that do not respond are part of the result. */
export async function findDivergence(
  foundTarget: FoundTarget,
  signal: AbortSignal,
  request?: TreeRequest,
): Promise<Divergence> {
  const { target } = foundTarget
  const auth = request === undefined ? undefined : await authOf(target, request.prompt)
  const { overview } = await assessEnsemble(foundTarget, { signal })

  const path = request?.path === undefined ? '/' : prefixChroot(target.chroot, request.path)
  // Without a request, a small tree is read completely, and a large one only at its top.
  const depth = request === undefined ? 'small-trees' : { ...request, path }
  const comparison = await compareMembers(overview.members, { target, depth, auth, signal })
  const { evidence, trees, verdict } = comparison
  // A complete comparison that found no znode means that the path is wrong, not that the members agree.
  if (trees?.znodes === 0 && trees.evidence.complete && trees.evidence.members.length > 1) {
    throw new ZkopsError('input.no-znode', `cannot compare ${path}: no member has replicated data at that path`, {
      hint: 'Check --path.',
    })
  }

  const wereAllTreesRead = trees?.evidence.complete === true && trees.evidence.members.length === evidence.length
  return {
    ensemble: targetName(target),
    at: overview.at.toISOString(),
    verdict: verdict.verdict === 'different' ? 'diverged' : verdict.verdict,
    zxid: verdict.zxid,
    aclsCompared: verdict.verdict === 'same' ? verdict.examined.acls : wereAllTreesRead,
    compared: countCommonZxids(evidence),
    firstDifference: verdict.verdict === 'different' ? firstDigestDifference(evidence) : null,
    trees: trees === null ? null : summarizeTrees(trees),
    members: overview.members.map((member, i) => summarizeMember(member, evidence[i]!)),
    findings: dataFindings(comparison, target),
  }
}

/** Counts the zxids for which at least two members of the same release line have a digest. */
function countCommonZxids(evidence: readonly MemberEvidence[]): number {
  const digestKeys = evidence.flatMap(({ line: releaseLine, digests }) =>
    [...(digests?.keys() ?? [])].map((zxid) => `${releaseLine} ${zxid}`),
  )
  return [...Map.groupBy(digestKeys, (key) => key).values()].filter(({ length }) => length > 1).length
}

function summarizeTrees({ path, evidence, znodes, differing, unreadable }: TreeComparison): ComparedTrees {
  const { members, complete } = evidence
  return {
    path,
    members,
    complete: complete && members.length > 1,
    znodes,
    differing: differing.count,
    notCompared: unreadable.count,
    differences: differing.first,
  }
}

function summarizeMember(member: ObservedMember, { digests }: MemberEvidence): DivergenceMember {
  const { answer } = member
  const zxids = [...(digests?.keys() ?? [])].sort(ascending)
  return {
    ...placeOf(member),
    state: stateOf(member),
    version: answer?.version ?? null,
    zxid: answer?.zxid ?? null,
    znodes: metricOf(member, 'znode_count'),
    ephemerals: metricOf(member, 'ephemerals_count'),
    digests: digests?.size ?? null,
    fromZxid: zxids[0] ?? null,
    toZxid: zxids.at(-1) ?? null,
  }
}
