import { isWorldReadable } from '../config/files/read-by-others.ts'
import { passwordIn } from '../ensemble/inventory/password.ts'
import { warn } from '../support/warn.ts'

/** Throws `input.*` for a file that cannot be read. */
export function sudoPasswordIn(file: string): string {
  const password = passwordIn(file)
  if (isWorldReadable(file)) warn(`${file} has the password for sudo, and is readable by all users.`)
  return password
}
