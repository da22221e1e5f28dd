/* Where the running command gets a password for sudo. The CLI sets the source, and net/remote/sudo/ uses it. */

export interface SudoPasswordSource {
  /** Completes "the password" in a message, as in "in ZKOPS_SUDO_PASSWORD". */
  readonly origin: string
  /** Called at most once, after sudo has asked on `host`. An empty password is not tried. */
  read(host: string): Promise<string>
}

let source: SudoPasswordSource | undefined

export function setSudoPasswordSource(next: SudoPasswordSource | undefined): void {
  source = next
}

/** Undefined if no password was given, and nobody can be asked. */
export const sudoPasswordSource = (): SudoPasswordSource | undefined => source
