/* Compares the transaction logs of each pair of members, record by record. */

import { hasLogEntries, listLogs } from '../../datadir/data-files.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { Finding } from '../../support/finding.ts'
import { noProgress } from '../../support/progress.ts'
import type { DataVerdict } from '../../tree/verdict/verdict.ts'
import { type CompareLogsResult, compareLogs } from '../log/diff/compare.ts'
import { treePairOf } from './compare/tree-findings.ts'
import type { ComparedMember, MemberPair } from './compare.ts'
import type { MemberEpochs } from './epoch/inspect.ts'
import { withoutDeadBranches } from './snapshot-sync.ts'

/** One member's transaction can conflict with every other member, so these findings are reported once per zxid. */
const CONFLICT_CODES: ReadonlySet<string> = new Set(['diff.different-txn', 'diff.digest-differs'])

const CONFLICT_REMEDY =
  'Do not wipe any member unless this result names a directory to continue with. First save the znodes that compare.exclusive lists.'

/** Compares every pair of members that have logs. */
export async function comparePairs(
  members: readonly ComparedMember[],
  treeVerdict: DataVerdict,
  options: ReadOptions,
): Promise<{ readonly pairs: readonly MemberPair[]; readonly findings: readonly Finding[] }> {
  const findings: Finding[] = []
  const pairs: MemberPair[] = []
  const membersWithLogs: ComparedMember[] = []
  for (const member of members) {
    if (await holdsLogs(member)) membersWithLogs.push(member)
    else if (members.length > 1) findings.push(noLogsFinding(member, members, treeVerdict))
  }

  for (const [i, a] of membersWithLogs.entries()) {
    for (const b of membersWithLogs.slice(i + 1)) {
      const trees = treePairOf(members.indexOf(a), members.indexOf(b), treeVerdict)
      const sameAt = trees?.verdict === 'same' ? trees.zxid : undefined
      const sideOf = ({ location }: ComparedMember) => ({ where: location.logs, data: location.snapshots, sameAt })
      const logs = await compareLogs([sideOf(a), sideOf(b)], { ...options, progress: noProgress })
      pairs.push({ a, b, logs: withoutDeadBranches(logs) })
      addDiffFindings(findings, logs)
    }
  }
  return { pairs, findings }
}

/** Gaps and copies are omitted, because log verify reports them once per log. */
function addDiffFindings(findings: Finding[], logs: CompareLogsResult): void {
  const differences = logs.findings.filter(({ code }) => code.startsWith('diff.') && !code.startsWith('diff.form-'))
  for (const finding of differences) {
    if (!CONFLICT_CODES.has(finding.code)) {
      findings.push(finding)
    } else if (!findings.some(({ code, zxid }) => code === finding.code && zxid === finding.zxid)) {
      findings.push({ ...finding, remedy: CONFLICT_REMEDY })
    }
  }
}

export async function holdsLogs({ location }: MemberEpochs): Promise<boolean> {
  return hasLogEntries(await listLogs(location.logs))
}

/** A member that was just synced by a snapshot has no log. If it is as current as the others, this is only a note. */
function noLogsFinding(
  { directory, reach }: ComparedMember,
  members: readonly ComparedMember[],
  treeVerdict: DataVerdict,
): Finding {
  const isCurrent = treeVerdict.verdict === 'same' && members.every((other) => other.reach.lastZxid === reach.lastZxid)
  const message =
    'the directory contains no transaction logs (log.<zxid>), so its history cannot be compared with the others'
  return { code: 'compare.no-logs', severity: isCurrent ? 'info' : 'warning', message, file: directory }
}
