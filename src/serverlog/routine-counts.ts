/* Counts the warnings and errors that healthy servers log too. */

import { evidenceText, type Match } from './evidence.ts'
import type { Routine } from './rules/routine.ts'
import type { Rule } from './rules/rule.ts'

export interface RoutineCount {
  /** The text and line number of the first occurrence. */
  readonly text: string
  readonly line: number
  count: number
}

/** Keyed by the table entry that matched, which bounds the size. */
export type RoutineCounts = Map<Routine | Rule, RoutineCount>

export function countRoutine(counts: RoutineCounts, entry: Routine | Rule, match: Match): void {
  const existing = counts.get(entry)
  if (existing !== undefined) existing.count++
  else counts.set(entry, { text: evidenceText(match), line: match.lineNumber, count: 1 })
}
