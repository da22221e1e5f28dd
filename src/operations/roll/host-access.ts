/* Runs commands and accesses files on a member's host: through the member's `exec`, or locally if it has none. */

import { posix } from 'node:path'
import { actionMember, type RollMember } from '../../change/restart/view.ts'
import { entersContainer } from '../../ensemble/command-routes.ts'
import { type MemberHost, memberHost, SUDO_EXEC } from '../../hosts/member-host.ts'
import { ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import type { RollEnv } from './work.ts'

export function hostOf(member: RollMember, { actions, signal }: Pick<RollEnv, 'actions' | 'signal'>): MemberHost {
  const { exec, values } = actions.executor(actionMember(member), 'restart')
  return memberHost(exec, values, signal)
}

/** Runs a shell command on a member and returns its standard output. Throws `stopped.command`, `refused.executor`. */
export async function runOnMember(member: RollMember, command: string, env: RollEnv): Promise<Buffer> {
  const { exitCode, stdout, problem } = await hostOf(member, env).run(command)
  if (exitCode === 0) return stdout
  throw new ZkopsError('stopped.command', `a command failed on ${member.name}: ${problem || `exit code ${exitCode}`}`)
}

/** Reads any file of a member. Throws `stopped.command`, `refused.executor`. */
export async function readMemberFile(member: RollMember, file: string, env: RollEnv): Promise<Buffer> {
  const bytes = await hostOf(member, env).read(file)
  if (bytes !== 'missing' && bytes !== 'denied') return bytes
  const failure = (cause: string, hint: string): ZkopsError =>
    new ZkopsError('stopped.command', `cannot read ${file} of ${member.name}: ${cause}`, { file, hint })
  if (bytes === 'missing') {
    throw failure('no such file', 'Check the path, and that exec reaches the host or container of the server.')
  }
  const { exec } = env.actions.executor(actionMember(member), 'restart')
  throw failure('permission denied', `${accessAdvice(exec)}.`)
}

/** Advises the user how to give `exec` access to a file. */
export function accessAdvice(exec: string | null): string {
  if (!entersContainer(exec)) return `Run exec as the owner of the file or as root, for example "${SUDO_EXEC}"`
  return "Give the container's user access to it, or run exec as its owner, as with docker exec --user"
}

/**
 * A script that atomically replaces a file with its standard input, provided that the content is received in full. For
 * a file that does not exist yet, pass `permissionsScript`, which sets the owner and mode of the temporary file "$new".
 */
export const replaceScript = (file: string, { length }: Uint8Array, permissionsScript?: string): string =>
  [
    'set -e',
    ...(permissionsScript === undefined ? [] : [`(umask 022; mkdir -p -- ${quoted(posix.dirname(file))})`]),
    `file=$(readlink -f -- ${quoted(file)})`,
    'new=$(mktemp "$file.XXXXXX")',
    `trap 'rm -f -- "$new"' EXIT`,
    permissionsScript ?? 'cp -p -- "$file" "$new"',
    'cat > "$new"',
    `if [ "$(wc -c < "$new")" -ne ${length} ]; then echo "the new file arrived incomplete" >&2; exit 1; fi`,
    'sync "$new" 2>/dev/null || sync',
    'mv -f -- "$new" "$file"',
  ].join('\n')
