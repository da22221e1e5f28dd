/* Chooses the source of the password for sudo: a file, the environment or the terminal. */

import { interrupted } from '../support/errors.ts'
import type { SudoPasswordSource } from '../support/sudo-password.ts'
import { clearProgressBefore } from './terminal/progress.ts'

const VARIABLE = 'ZKOPS_SUDO_PASSWORD'
const STDERR_FD = 2

interface Choices {
  readonly file: string | undefined
  /** The result of `takeSudoVariable`. */
  readonly variable: string | undefined
  /** Absent for a scheduled job, which never prompts. */
  readonly command?: AbortController | undefined
}

/** Removes the variable, so that no child inherits it. An empty one counts as unset. */
export function takeSudoVariable(): string | undefined {
  const value = process.env[VARIABLE]
  delete process.env[VARIABLE]
  // sudo would take a second line for a second attempt.
  return value?.split(/[\r\n]/, 1)[0] || undefined
}

/** Throws `input.*` for a file that cannot be read. */
export async function chooseSudoSource({ file, variable, command }: Choices): Promise<SudoPasswordSource | undefined> {
  if (file !== undefined) return (await import('../target/sudo-password-file.ts')).fileSource(file)
  if (variable !== undefined) return { origin: `in ${VARIABLE}`, read: async () => variable }
  if (command === undefined || !process.stderr.isTTY) return undefined
  return { origin: 'that was typed', read: (host) => askPassword(host, command) }
}

/** Ctrl-C and Ctrl-D at the prompt send no signal, so they end the command here. */
async function askPassword(host: string, command: AbortController): Promise<string> {
  const { askSecret, NoTerminalError } = await import('./terminal/ask-secret.ts')
  const { withoutScreen } = await import('./terminal/screen.ts')
  clearProgressBefore(STDERR_FD)
  try {
    return await withoutScreen(() => askSecret(`Password for sudo on ${host}: `, command.signal))
  } catch (error) {
    if (error instanceof NoTerminalError) return ''
    command.abort(interrupted())
    throw interrupted()
  }
}
