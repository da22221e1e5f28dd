/* One start of a command that calls sudo. Commands, scripts and relays all use it. logins.ts has the rules. */
import type { Invocation } from '../command.ts'
import { findSudo, type SudoCall } from './call.ts'
import { type Access, currentLogins, type Outcome } from './logins.ts'
import { ASKING_OPTIONS, promptReader } from './prompt.ts'
import { mayLackPassword, NEEDS_PASSWORD, shortDenial } from './refusal.ts'

/** The standard input of the command. */
interface Input {
  write(text: string): unknown
  end(): unknown
}

export class SudoAttempt {
  readonly invocation: Invocation
  readonly #logins = currentLogins()
  readonly #sudo: SudoCall
  readonly #access: Access | undefined
  #hasAnswered = false
  #isRejected = false

  /** Undefined if the command has no sudo that could get a password. */
  static of(command: Invocation): SudoAttempt | undefined {
    const sudo = findSudo(command)
    return sudo && new SudoAttempt(command, sudo)
  }

  private constructor(command: Invocation, sudo: SudoCall) {
    this.#sudo = sudo
    this.#access = this.#logins?.accessOf(sudo)
    if (this.#logins === undefined || this.#access?.kind === 'as-written') this.invocation = command
    else this.invocation = this.mayAsk ? sudo.withOptions(...ASKING_OPTIONS) : sudo.withOptions('-n')
  }

  /** Whether sudo may read standard input. The command's own input must then wait until it has started. */
  get mayAsk(): boolean {
    return this.#access?.kind === 'password'
  }

  /** Returns a reader for one output stream, up to the start of the command. It answers the first prompt. */
  answering(input: Input): (piece: Buffer | string) => void {
    return promptReader(() => {
      if (this.#hasAnswered) this.#logins?.revoke(this.#sudo)
      // Another command may have revoked the password meanwhile.
      const access = this.#logins?.accessOf(this.#sudo)
      this.#hasAnswered = true
      this.#isRejected = access?.kind !== 'password'
      if (access?.kind === 'password') input.write(`${access.password}\n`)
      else input.end()
    })
  }

  /** Call this if the command has ended without a sign of its start. Throws `interrupted`. */
  async afterExit(exitCode: number | null, errors: string): Promise<Outcome> {
    const isRefused = this.#access === undefined ? mayLackPassword(exitCode, errors) : this.#isRejected
    if (!isRefused) return { retries: false, problem: shortDenial(errors) }
    if (this.#logins !== undefined) return this.#logins.unlock(this.#sudo)
    if (!NEEDS_PASSWORD.test(errors)) return { retries: false }
    return { retries: false, problem: `${errors.trim()}. Pass --sudo-password-file, or set ZKOPS_SUDO_PASSWORD` }
  }
}
