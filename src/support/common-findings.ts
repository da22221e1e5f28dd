import type { Finding } from './finding.ts'
import { groupBy } from './group.ts'

/** Groups the findings that occur once in every member's file. Every other finding forms its own group. */
export function groupCommonFindings(findings: readonly Finding[], members: number): readonly (readonly Finding[])[] {
  const groups = groupBy(findings, ({ code, level, key, message, remedy }) =>
    JSON.stringify([code, level, key, message, remedy]),
  )
  return [...groups.values()].flatMap((group) => {
    const isCommon = group.length === members && new Set(group.map(({ file }) => file)).size === members
    return isCommon ? [group] : group.map((finding) => [finding])
  })
}
