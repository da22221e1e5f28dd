/* Runs commands and accesses files on a member's host: through the member's `exec`, or locally if it has none. */

import { actionMember, type RollMember } from '../../../change/restart/view.ts'
import { entersContainer } from '../../../ensemble/command-routes.ts'
import { type MemberHost, memberHost } from '../../../hosts/member-host.ts'
import { ownerLibrary } from '../../../hosts/run-script.ts'
import type { Executor } from '../../../net/remote/command.ts'
import { GET_ROOT } from '../../../support/advice.ts'
import { capitalized } from '../../../support/capitalized.ts'
import { type Refusal, refusal } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { call, quoted } from '../../../support/shell-words.ts'
import type { RollEnv } from '../work.ts'

/** How the member's restart reaches its host. `exec` is null for this machine. */
export function restartExecutor(member: RollMember, { actions }: Pick<RollEnv, 'actions'>): Executor {
  const { exec, values } = actions.executor(actionMember(member), 'restart')
  return { ...values, exec }
}

export function hostOf(member: RollMember, { actions, signal }: Pick<RollEnv, 'actions' | 'signal'>): MemberHost {
  const { exec, values } = actions.executor(actionMember(member), 'restart')
  return memberHost(exec, values, signal)
}

/** Reads any file of a member. Throws `stopped.command`, `refused.executor`. */
export async function readMemberFile(member: RollMember, file: string, env: RollEnv): Promise<Buffer> {
  const bytes = await hostOf(member, env).read(file)
  if (bytes !== 'missing' && bytes !== 'denied') return bytes
  const failure = (cause: string, hint: string): ZkopsError =>
    new ZkopsError('stopped.command', `cannot read ${file} of ${member.name}: ${cause}`, { file, hint })
  if (bytes === 'missing') {
    throw failure('no such file', 'Check the path on the host or in the container of the server.')
  }
  throw failure('permission denied', `${accessAdvice(restartExecutor(member, env).exec)}.`)
}

/** Advises the user how to get access to a file. */
export function accessAdvice(exec: string | null): string {
  if (!entersContainer(exec)) return capitalized(GET_ROOT)
  return "Give the container's user access to it, or enter the container as its owner, as with docker exec --user"
}

/** Refuses a file that `write_file` of templates/exec/owner.sh could not replace. Throws the failures of `exec`. */
export async function unwritableRefusal(member: RollMember, file: string, env: RollEnv): Promise<Refusal | null> {
  const { exitCode, stdout } = await hostOf(member, env).run(`${ownerLibrary()}\n${call('may_write', file)}`)
  if (exitCode === 0) return null
  const { exec } = restartExecutor(member, env)
  const why = `cannot replace ${file} of ${member.name}: ${whyUnwritable(stdout.toString().trim(), exec)}`
  return refusal('not-writable', why, { server: member.id, file })
}

/** `control` is "UID PATH": the user who controls the path in root's place. It is empty if the caller acts as itself. */
export function whyUnwritable(control: string, exec: string | null): string {
  const [, uid, path] = /^(\d+) (.*)/.exec(control) ?? []
  if (path === undefined) {
    return `its directory is not writable. ${exec === null ? 'Run zkops as its owner' : accessAdvice(exec)}`
  }
  const cause = `${path} belongs to uid ${uid}, who cannot write where it leads, so root does not either`
  return `${cause}. If it is a link that you have made, run on that host: sudo chown -h root ${quoted(path)}`
}
