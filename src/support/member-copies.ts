/* Tells the running command whose files were copied for it, so that its advice can name those members. */

export interface MemberCopy {
  readonly id: number
  /** The directory below which the member's paths are mirrored. */
  readonly root: string
  readonly dataDir: string
  /** The directory of the snapshots. */
  readonly snapshots: string
  /** dataLogDir and the directory of the logs. */
  readonly logDirectories: readonly string[]
  readonly config: string | null
}

let listener: ((copies: readonly MemberCopy[]) => void) | undefined

export function onMemberCopies(next: typeof listener): void {
  listener = next
}

export function reportMemberCopies(copies: readonly MemberCopy[]): void {
  listener?.(copies)
}
