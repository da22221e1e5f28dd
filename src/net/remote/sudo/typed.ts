/* Commands that the user is told to type. zkops cannot answer their sudo, so it must be able to prompt. */
import { findSudo, type SudoCall } from './call.ts'
import { currentLogins } from './logins.ts'

const SSH_WORD = /(?<=^|[\s/])ssh /

/** Undefined unless the sudo in this command line has asked for the password during this run. */
function askingSudo(line: string): SudoCall | undefined {
  const sudo = findSudo({ program: 'sh', args: ['-c', line] })
  return sudo && currentLogins()?.accessOf(sudo)?.kind === 'password' ? sudo : undefined
}

/** The line without `sudo -n`, and with a terminal for ssh, if its sudo needs a password. */
export function withPrompt(line: string): string {
  const sudo = askingSudo(line)
  if (sudo === undefined) return line
  const prompting = sudo.withOptions().args[1]!
  return sudo.isRemote ? prompting.replace(SSH_WORD, 'ssh -t ') : prompting
}

/** Runs a shell command as the login of `line` itself, without its sudo. Undefined unless that needs a password. */
export function asLoginOf(line: string, command: string): string | undefined {
  return askingSudo(line)?.replacedBy('sh', '-c', command).args[1]
}
