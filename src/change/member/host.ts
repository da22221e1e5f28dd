/* Runs the shell functions of templates/exec/put.sh on a member. */

import type { Account } from '../../datadir/access/permissions.ts'
import { changeHost } from '../../hosts/run-script.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { Section } from '../../net/remote/frame.ts'
import { packagedScript, type ScriptOptions } from '../../net/remote/script.ts'
import type { ErrorCode } from '../../support/errors.ts'
import type { OldFile } from '../files/undo-bundle.ts'

/** A member's two data directories, and the way to reach them. */
export interface DataHost {
  readonly executor: Executor
  readonly dataDir: string
  readonly dataLogDir: string
  /** The server's user, as whom root changes the files (default: the owner of version-2). */
  readonly user?: Account | undefined
  /** The content of the lease, once it is held. */
  readonly lease?: string
}

export type Attributes = Pick<OldFile, 'uid' | 'gid' | 'mode'>

export interface HostScript extends Pick<ScriptOptions, 'input' | 'timeoutMs'> {
  readonly lines: readonly string[]
}

const TIMEOUT_MS = 300_000
/** The errors that the exit codes of the scripts stand for. */
const ERROR_BY_EXIT_CODE: Readonly<Record<number, ErrorCode>> = {
  3: 'refused.moved',
  4: 'refused.busy',
  5: 'stopped.purge',
}
/** The arguments of the shell functions for an owner and a mode. */
export const ownerAndMode = ({ uid, gid, mode }: Attributes): readonly string[] => [`${uid}:${gid}`, mode.toString(8)]

/**
 * Runs the lines on the member, and stops at the first command that fails. Throws `refused.moved`, `refused.busy`
 * and `stopped.*`.
 */
export async function runOnHost(host: DataHost, script: HostScript, signal: AbortSignal): Promise<readonly Section[]> {
  const { executor, dataDir, dataLogDir, user, lease = '' } = host
  const { lines, input, timeoutMs = TIMEOUT_MS } = script
  const program = [packagedScript('data'), packagedScript('put'), 'set -e', ...lines].join('\n')
  const args = [lease, dataDir, dataLogDir, accountOf(user)]
  const options = { args, input, timeoutMs, signal, errorOf }
  return (await changeHost(executor, `change the files of server ${executor.id}`, program, options)).sections
}

const errorOf = (exitCode: number): ErrorCode => ERROR_BY_EXIT_CODE[exitCode] ?? 'stopped.output'

/** The account in the form of templates/exec/account.sh, or empty if the script has to find it. */
function accountOf(user: DataHost['user']): string {
  if (user === undefined) return ''
  const groups = user.groups.length > 0 ? user.groups : [user.uid]
  return [user.uid, ...new Set(groups)].join(' ')
}
