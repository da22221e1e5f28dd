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

/**
 * The checks that a note lists, without their reasons. A note is PASSED_NOTE or UNCHECKED_NOTE, then checks separated
 * by semicolons. A reason follows one check in parentheses, or the whole list after a colon. For example, "not checked:
 * disk space; Java: no host access" gives "disk space" and "Java".
 */
export function clausesOf(note: string): readonly string[] {
  const prefix = note.startsWith(PASSED_NOTE) ? PASSED_NOTE : UNCHECKED_NOTE
  const [list = ''] = withoutReasons(note.slice(prefix.length)).split(REASON_SEPARATOR)
  return list.split(CLAUSE_SEPARATOR)
}

/** The reason or evidence that follows the name of a member or a check. */
export const reasonText = (why: string): string => `(${why})`

/** Whether a text contains a reason as `reasonText` writes it. */
export const hasReason = (text: string): boolean => text.includes('(')

/** The reason with which a detail ends: "timeout" for "server 1 (timeout)". Undefined if it has none or several. */
export const soleReasonOf = (detail: string): string | undefined => /^[^(]*\(([^(]+)\)$/.exec(detail)?.[1]

const withoutReasons = (text: string): string => text.replace(/\(.*?\)/g, '')

/** Starts the `undo` of a plan that needs none. */
export const NOTHING_TO_UNDO = 'nothing to undo'

/**
 * Starts the detail of a check that follows from three earlier ones: every member has the new configuration (POST1), a
 * write is replicated (POST2), and all voters are synced with one leader (POST3).
 */
export const VERIFIED_EARLIER = 'verified by POST1 to POST3'

/** The detail of a step that only creates a file. */
export const newFileDetail = (bytes: number): string => `${bytes} bytes`

/** Whether a detail is exactly what `newFileDetail` writes, such as "120 bytes". */
export function isNewFileDetail(detail: string): boolean {
  const bytes = Number(/\d+/.exec(detail)?.[0])
  return detail === newFileDetail(bytes)
}

/** The message of the warning or refusal that a pre-check causes. */
export function precheckMessage({ check, detail }: { readonly check: string; readonly detail: string }): string {
  return `${check}: ${detail}`
}

/** The notes on what an undo of a change to znodes cannot restore. They are the same in every plan. */
export const UNDO_LIMITS = {
  deleted: 'An undo restores values, ACLs and sequence counters, but not zxids, times or versions.',
  types: 'Servers do not report which znodes are containers or have a TTL, so an undo recreates them as persistent.',
  overwritten: 'An undo writes the old content again. It cannot restore versions, zxids or times.',
} as const
