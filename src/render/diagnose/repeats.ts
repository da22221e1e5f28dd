/* Merges the findings of a diagnosis that differ only in their member or file. */

import type { DiagnosisFinding } from '../../operations/diagnose/result.ts'
import { withoutServerName } from '../../serverlog/member-names.ts'
import { listText } from '../../support/plural.ts'
import { countOf } from '../common/amounts.ts'

/** Members usually have the same settings and problems, so a finding is often repeated for each. */
export function withoutRepeats(findings: readonly DiagnosisFinding[]): readonly DiagnosisFinding[] {
  // A finding that is its own key stays alone in its group.
  const groups = Map.groupBy(findings, (finding) => repeatKey(finding) ?? finding)
  return [...groups.values()].map(mergeRepeats)
}

/** Equal for findings that can be merged. Undefined for a finding that is never merged. */
function repeatKey(finding: DiagnosisFinding): string | undefined {
  const { source, member, severity, code, message, remedy, consequenceOf } = finding
  if (source === 'lint') return `${severity} ${code} ${message}`
  if (source === 'input' && severity === 'info') return `${code} ${remedy} ${withoutServerName(message)}`
  if (source === 'health' && member !== undefined) return `${severity} ${code} ${message} ${remedy} ${consequenceOf}`
  return undefined
}

function mergeRepeats(group: readonly DiagnosisFinding[]): DiagnosisFinding {
  const finding = group[0]!
  const repeatCount = group.length - 1
  if (repeatCount === 0) return finding

  const { source, message } = finding
  if (source === 'lint') return { ...finding, message: `${message}; also in ${countOf(repeatCount, 'other file')}` }
  if (source === 'input') return { ...finding, message: `${message}; ${countOf(repeatCount, 'more such note')}` }

  const { member: _member, ...withoutMember } = finding
  const members = listText(group.map(({ member }) => member!))
  return { ...withoutMember, message: `servers ${members}: ${message}` }
}
