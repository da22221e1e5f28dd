/* Advice uses the whole log record to distinguish faults that share a code. */

export interface Advice {
  /** The codes of the rules that the entry refines. */
  readonly codes: readonly string[]
  /** The stable name of this kind of fault. */
  readonly variant: string
  readonly when: RegExp
  /** A verb phrase that follows the name of the server. `{}` is replaced by `subject`; `[…]` is dropped without it. */
  readonly phrase?: string
  /** The first capture group that participates in the match is the subject. */
  readonly subject?: RegExp
  readonly remedy: string
  /** Replaces the code of the rule. */
  readonly code?: string
}

type Entry = Omit<Advice, 'codes'>

export function refine(codes: string | readonly string[], entries: readonly Entry[]): readonly Advice[] {
  return entries.map((entry) => ({ codes: [codes].flat(), ...entry }))
}

/** Substitutes the subject into a `phrase` template. */
export function phraseOf(template: string, subject: string | undefined): string {
  return template.replace(/\[([^\]]*)\{\}([^\]]*)\]/, (_, before, after) => (subject ? before + subject + after : ''))
}
