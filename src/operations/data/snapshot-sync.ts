/* A snapshot sync leaves a gap, and possibly uncommitted records, in a member's old logs. Neither affects its tree. */
import type { CompareLogsResult } from '../log/diff/compare.ts'
import type { CompareDataResult } from './compare.ts'

/** Recomputes the verdict for two members, ignoring the records that one of them discarded in a snapshot sync. */
export function withoutDeadBranches(logs: CompareLogsResult): CompareLogsResult {
  const { verdict, compared, only, onlyOmitted } = logs
  const hasLiveBranch = only.some(({ kind, dead }) => kind === 'branch' && !dead)
  const hasOnlyDeadBranches = compared.different === 0 && onlyOmitted === 0 && !hasLiveBranch
  if (verdict !== 'diverged' || !hasOnlyDeadBranches) return logs
  const hasGap = only.some(({ kind }) => kind === 'hole')
  return hasGap ? { ...logs, verdict: 'hole' } : { ...logs, verdict: 'prefix', firstDifference: null }
}

/** Members agree if they have the same tree at the same zxid. Their logs may start at different points. */
export function membersAgree({ data, directories, findings }: CompareDataResult): boolean {
  const haveSameZxid = directories.every(({ lastZxid }) => lastZxid === directories[0]!.lastZxid)
  return (
    data.verdict === 'same' &&
    haveSameZxid &&
    findings.every(({ severity, evidence }) => severity === 'info' || evidence?.replaced)
  )
}
