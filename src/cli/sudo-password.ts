/* Chooses the source of the password for sudo: a file, the environment or the terminal. */

import { interrupted, isKind } from '../support/errors.ts'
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
  if (file !== undefined) return fileSource(file)
  if (variable !== undefined) return { origin: `in ${VARIABLE}`, read: async () => variable }
  if (command === undefined || !process.stderr.isTTY) return undefined
  return { origin: 'that was typed', read: (host) => askPassword(host, command) }
}

async function fileSource(file: string): Promise<SudoPasswordSource> {
  const { sudoPasswordIn } = await import('../target/sudo-password-file.ts')
  const password = sudoPasswordIn(file)
  return { origin: `in ${file}`, read: async () => password }
}

/** Ctrl-C at the prompt sends no signal, so it ends the command here. */
async function askPassword(host: string, command: AbortController): Promise<string> {
  const { askSecret, NoTerminalError } = await import('./terminal/ask-secret.ts')
  clearProgressBefore(STDERR_FD)
  try {
    return await askSecret(`Password for sudo on ${host}: `, command.signal)
  } catch (error) {
    if (error instanceof NoTerminalError) return ''
    if (isKind(error, 'usage')) command.abort(interrupted())
    throw error
  }
}
