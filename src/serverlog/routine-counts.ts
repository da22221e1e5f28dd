/* Counts the warnings and errors that were judged to be routine. */
import { evidenceText, type Match } from './evidence.ts'
import type { Routine } from './rules/routine.ts'
import type { Rule } from './rules/rule.ts'

export interface RoutineCount {
  /** The first of the records, and its line. */
  readonly text: string
  readonly line: number
  count: number
}

/** Keyed by the table entry that matched, which bounds the size. */
export type RoutineCounts = Map<Routine | Rule, RoutineCount>

export function countRoutine(counts: RoutineCounts, entry: Routine | Rule, match: Match): void {
  const known = counts.get(entry)
  if (known !== undefined) known.count++
  else counts.set(entry, { text: evidenceText(match), line: match.lineNumber, count: 1 })
}
