/*
 * data compare: compares the data directories of several members.
 *
 * 1. The logs of every pair are compared record by record (`compareLogs`).
 * 2. If the directories cover all members, a transaction is known to be committed when a majority has it, and later
 *    ones were not committed (compare/judge-members.ts). Observers count neither here nor in an election.
 * 3. The election winner among the members that start is decided by currentEpoch, last zxid and id, in this order.
 * 4. The trees are restored and passed to the data verdict (compare/trees.ts). Only the trees determine which directory
 *    to continue with (compare/choose.ts).
 */

import type { ServerLine } from '../../config/ensemble.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import type { MemberFaults } from '../../datadir/startup/member-start.ts'
import { minOf } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, Int } from '../../support/json-types.ts'
import type { DataVerdict } from '../../tree/verdict/verdict.ts'
import type { CompareLogsResult } from '../log/diff/compare.ts'
import { chooseMember } from './compare/choose.ts'
import { describeMembers } from './compare/describe-members.ts'
import { type ComparedTree, commonDigests } from './compare/digests.ts'
import { judgeMembers } from './compare/judge-members.ts'
import { commonRange, earliestDifference, oneSidedRuns, pairSummary, worstVerdict } from './compare/pair-summary.ts'
import { withPrefixesExplained } from './compare/prefixes.ts'
import { compareTrees } from './compare/trees.ts'
import { comparePairs, holdsLogs } from './compare-logs.ts'
import { type EpochOptions, type EpochRow, type MemberEpochs, readMembers } from './epoch/inspect.ts'

export interface ComparedPair {
  readonly a: string
  readonly b: string
  readonly verdict: CompareLogsResult['verdict']
  /** @description The first and last zxid that both sides hold; null if there is none. */
  readonly common: CompareLogsResult['common']
  readonly different: Count
  /**
   * @description The lowest zxid that has two different transactions or is in a gap on one side; null if verdict is
   * identical or prefix.
   */
  readonly firstDifference: CompareLogsResult['firstDifference']
}

type MemberRole = ServerLine['role']

export interface ComparedDirectory extends EpochRow {
  readonly myid: Int | null
  /** @description An observer has no vote. Null if the role is unknown. */
  readonly role: MemberRole | null
  readonly snapshot: string | null
  readonly firstLoggedZxid: bigint | null
  readonly loggedRecords: Count
  /**
   * @description True if a server starts from this directory and serves every znode, the logs are undamaged, and they
   * have no gap whose transactions are in another directory.
   */
  readonly sound: boolean
  /** @description A majority of the directories has the same transactions up to this zxid. */
  readonly agreedTo: bigint | null
  /** The transactions after `agreedTo`. They were never committed if all members were stopped and compared. */
  readonly tail: { readonly fromZxid: bigint; readonly toZxid: bigint } | null
}

export interface ComparedData {
  /** @description unknown: a directory has no tree, or no tree at a zxid that the others can restore. */
  readonly verdict: DataVerdict['verdict']
  /** @description The zxid up to which the trees are the same, or at which they differ; null for unknown. */
  readonly zxid: bigint | null
  /** @description The directories whose trees differ from an agreeing majority. */
  readonly odd: readonly string[]
}

export interface CompareDataResult {
  /** @description The worst verdict of all pairs; see log diff. */
  readonly verdict: CompareLogsResult['verdict']
  /** @description Whether the trees of the directories are the same. */
  readonly data: ComparedData
  /** @description The zxid range that all directories hold; null if there is none. */
  readonly common: CompareLogsResult['common']
  readonly firstDifference: { readonly zxid: bigint; readonly path: string | null } | null
  /** @description Runs of transactions that only one side has, at most 1000. */
  readonly only: readonly (CompareLogsResult['only'][number] & { readonly lacking: string })[]
  /** @description The election winner by currentEpoch, last zxid and id; null for a tie or if none starts. */
  readonly wouldWin: string | null
  /** @description The directory to continue with; null if it cannot be determined. */
  readonly truth: string | null
  readonly why: string
  readonly directories: readonly ComparedDirectory[]
  readonly pairs: readonly ComparedPair[]
  /** @description The digests at the highest zxid that all directories reach; null without --trees. */
  readonly trees: readonly ComparedTree[] | null
  readonly findings: readonly Finding[]
}

export interface CompareDataOptions extends EpochOptions {
  /** Also report the digests at the highest common zxid. */
  readonly trees: boolean
  /** The directories are the only surviving members, and the caller reports any data loss caused by the choice. */
  readonly survivors?: boolean
}

export interface ComparedMember extends MemberEpochs {
  readonly directory: string
  readonly myid: number | null
  readonly role: MemberRole | null
  readonly row: EpochRow
  /** What the doctor predicts for a start on these files. */
  readonly start: MemberFaults['start']
}

export interface MemberPair {
  readonly a: ComparedMember
  readonly b: ComparedMember
  readonly logs: CompareLogsResult
}

/** Throws `input.*` when a directory or a log cannot be opened, `usage` for fewer than two directories. */
export async function compareData(options: CompareDataOptions): Promise<CompareDataResult> {
  const memberEpochs = await readMembers(options, 'whole')
  if (memberEpochs.length < 2) {
    throw new ZkopsError('usage', 'expected at least two directories to compare', { missing: 'files' })
  }
  const logPresence = await Promise.all(memberEpochs.map(holdsLogs))
  if (!logPresence.includes(true)) {
    throw new ZkopsError('input.no-logs', 'none of the directories contains transaction logs (log.<zxid>) to compare', {
      file: memberEpochs[0]!.location.directory,
      hint: "If the logs are in separate directories, pass them with --log-dir, or pass each member's zoo.cfg instead of its directory.",
    })
  }
  return compareMembers(memberEpochs, withServerLimit(options, ...memberEpochs.map(({ location }) => location)))
}

/** Runs the steps in the header. A single member is chosen without a comparison. Throws `input.*`. */
export async function compareMembers(
  memberEpochs: readonly MemberEpochs[],
  options: Omit<CompareDataOptions, 'directories'>,
): Promise<CompareDataResult> {
  const survivors = options.survivors === true
  const { members, findings: memberFindings } = await describeMembers(memberEpochs, options)
  const treeComparison = await compareTrees(members, options)
  const { pairs, findings: logFindings } = await comparePairs(members, treeComparison.verdict, options)
  const assessment = judgeMembers(members, pairs)
  const { wouldWin, directories: rows } = assessment
  const choice = await chooseMember({ members, rows, compared: treeComparison, wouldWin, survivors })
  const commonZxid = members.map(({ reach }) => reach.lastZxid).reduce(minOf)
  const digests = options.trees
    ? await commonDigests(treeComparison, commonZxid, options)
    : { trees: null, findings: [] }

  const findings = [...memberFindings, ...logFindings, ...digests.findings, ...assessment.findings, ...choice.findings]
  const hasMemberWithoutLogs = logFindings.some(({ code }) => code === 'compare.no-logs')
  const result: CompareDataResult = {
    verdict: worstVerdict(pairs, hasMemberWithoutLogs ? 'prefix' : 'identical'),
    data: dataSummary(treeComparison.verdict, members),
    common: commonRange(pairs),
    firstDifference: earliestDifference(pairs),
    only: pairs.flatMap(oneSidedRuns),
    wouldWin: wouldWin?.directory ?? null,
    truth: choice.truth,
    why: choice.why,
    directories: rows,
    pairs: pairs.map(pairSummary),
    trees: digests.trees,
    findings: withoutRefuted(findings, treeComparison.verdict),
  }
  return survivors ? result : withPrefixesExplained(result)
}

/** The verdict names each member by its index. */
function dataSummary({ verdict, zxid, divergent }: DataVerdict, members: readonly ComparedMember[]): ComparedData {
  return { verdict, zxid, odd: divergent.map((name) => members[Number(name)]!.directory) }
}

/** Equal trees show that the members agree, even if their logs do not overlap. */
function withoutRefuted(findings: readonly Finding[], { verdict }: DataVerdict): readonly Finding[] {
  return verdict === 'same' ? findings.filter(({ code }) => code !== 'diff.nothing-common') : findings
}
