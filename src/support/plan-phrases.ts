/*
 * Plans and checks are released as JSON and stored in journals, where they have only text. The phrases by which the
 * text output groups them are defined here, for both the operation that writes one and the renderer that finds it.
 */

/** Starts a plan note that lists checks which passed. */
export const PASSED_NOTE = 'checked: '

/** Starts a plan note that lists checks which could not run. */
export const UNCHECKED_NOTE = 'not checked: '

const CLAUSE_SEPARATOR = '; '
const REASON_SEPARATOR = ': '

/** Lists several checks in one note. */
export const clauseList = (clauses: readonly string[]): string => clauses.join(CLAUSE_SEPARATOR)

/** A note on checks that could not run for the same reason. */
export const uncheckedNote = (list: string, why: string): string => `${UNCHECKED_NOTE}${list}${REASON_SEPARATOR}${why}`

/** The checks that a note lists after PASSED_NOTE or UNCHECKED_NOTE, without their reasons. */
export function clausesOf(note: string): readonly string[] {
  const prefix = note.startsWith(PASSED_NOTE) ? PASSED_NOTE : UNCHECKED_NOTE
  const [list = ''] = withoutReasons(note.slice(prefix.length)).split(REASON_SEPARATOR)
  return list.split(CLAUSE_SEPARATOR)
}

/** The reason or evidence that follows the name of a member or a check. */
export const reasonText = (why: string): string => `(${why})`

export const hasReason = (text: string): boolean => text.includes('(')

/** The reason with which a detail ends, unless it has several. */
export const soleReasonOf = (detail: string): string | undefined => /^[^(]*\(([^(]+)\)$/.exec(detail)?.[1]

const withoutReasons = (text: string): string => text.replace(/\(.*?\)/g, '')

/** Ends the detail of a reminder with a step that is specific to this run. */
export const nextStepText = (step: string): string => `${CLAUSE_SEPARATOR}${step}`

export function nextStepOf(detail: string): string | undefined {
  const [, ...steps] = detail.split(CLAUSE_SEPARATOR)
  return steps.length === 0 ? undefined : clauseList(steps)
}

/** Marks the instruction to stop a removed server in the detail of a check. */
export const STOP_REMOVED_LABEL = 'POST7'

/** Starts the `undo` of a plan that needs none. */
export const NOTHING_TO_UNDO = 'nothing to undo'

/** The name of the check that reports the state in which a roll has stopped. */
export const QUORUM_CHECK = 'the ensemble has a quorum'

/** Starts the detail of a check that follows from the earlier checks of a membership change. */
export const VERIFIED_EARLIER = 'verified by POST1 to POST3'

/** The detail of a step that only creates a file. */
export const newFileDetail = (bytes: number): string => `${bytes} bytes`

export const isNewFileDetail = (detail: string): boolean => detail === newFileDetail(Number(/\d+/.exec(detail)?.[0]))

/** The message of the warning or refusal that a pre-check causes. */
export function precheckMessage({ check, detail }: { readonly check: string; readonly detail: string }): string {
  return `${check}: ${detail}`
}

/** The phrases by which a passed check says that it left something out. Such a check is printed, not only counted. */
export const LIMITS = {
  notChecked: 'not checked',
  notCompared: 'not compared',
  notComparable: 'could not be compared',
  notDetectable: 'cannot be detected',
} as const

export const statesLimit = (text: string): boolean => Object.values(LIMITS).some((limit) => text.includes(limit))
