/* Reads the password of a target's user from a file, the environment or a prompt. */

import { readCredentialFile } from '../../config/client/read-file.ts'
import type { MemberFiles } from '../../config/client/settings.ts'
import { isWorldReadable } from '../../config/files/read-by-others.ts'
import { type PasswordSource, passwordInUserError, printedUser } from '../../config/inventory/credentials.ts'
import { INVENTORY_FINDINGS } from '../../config/inventory/findings.ts'
import type { TargetAuth } from '../../config/inventory/target.ts'
import { decodeText } from '../../support/decode-text.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { LIMITS } from '../../support/limits.ts'
import { warn } from '../../support/warn.ts'

/** Prompts on the terminal without echoing the input. */
export type SecretPrompt = (question: string) => Promise<string>

/** A password file may be a pipe, which can be read only once. */
const filePasswords = new WeakMap<PasswordSource, string>()

/** Returns the password without the user name. Throws `usage` and `input.*`. */
export async function passwordOf(
  { scheme, user, password }: TargetAuth,
  prompt: SecretPrompt,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Promise<string> {
  if (password.kind === 'prompt') {
    if (printedUser(user, scheme) !== user) throw passwordInUserError()
    return prompt(`Password for ${user}: `)
  }
  if (password.kind === 'entered') return password.read()
  if (password.kind === 'file')
    return filePasswords.getOrInsertComputed(password, () => passwordIn(password.file, password.memberFiles))
  const value = environment[password.variable]
  if (value !== undefined) return checkedPassword(value, password.variable)
  throw new ZkopsError('usage', `the environment variable ${password.variable} is not set`, {
    hint: `Set it to the password of ${user}, or pass --password-file.`,
  })
}

/** Returns the first line of the file. Throws `input.*`. */
export function passwordIn(file: string, memberFiles?: MemberFiles): string {
  const text = decodeText(readCredentialFile(file, LIMITS.password, memberFiles))
  return checkedPassword(text.split(/[\r\n]/, 1)[0]!, `the first line of ${file}`)
}

/** Any text is a valid password, so likely mistakes are reported but not corrected. */
function checkedPassword(password: string, source: string): string {
  if (password === '') {
    warn(`the password in ${source} is empty.`)
  } else if (password !== password.trim()) {
    const where = password === password.trimEnd() ? 'starts' : 'ends'
    warn(`the password in ${source} ${where} with whitespace. Remove it unless it is part of the password.`)
  }
  return password
}

export function passwordFindings(auth: TargetAuth | null): readonly Finding[] {
  if (auth?.password.kind !== 'file') return []
  const { file } = auth.password
  if (!isWorldReadable(file)) return []
  const code = 'inventory.password-readable'
  const message = `${file} is readable by all users`
  return [{ code, severity: 'warning', message, file, remedy: INVENTORY_FINDINGS[code].remedy }]
}
