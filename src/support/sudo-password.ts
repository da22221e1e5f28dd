/* Where the running command gets a password for sudo. The CLI sets the source, and net/remote/sudo/ uses it. */

/** Carries a rejection of the password over to later commands. */
export interface RejectionMemory {
  /** The host whose sudo has rejected this password. */
  rejectedOn(): string | undefined
  record(host: string): void
}

export interface SudoPasswordSource {
  /** Completes "the password" in a message, as in "in ZKOPS_SUDO_PASSWORD". */
  readonly origin: string
  /** Called at most once, after sudo has asked on `host`. An empty password is not tried. */
  readonly read: (host: string) => Promise<string>
  readonly memory?: RejectionMemory | undefined
}

let source: SudoPasswordSource | undefined

export function setSudoPasswordSource(next: SudoPasswordSource | undefined): void {
  source = next
}

/** Undefined if no password was given, and the command cannot prompt. */
export const sudoPasswordSource = (): SudoPasswordSource | undefined => source
