/* Says why zkops has no command that stops or starts a member, and how to get one. Pure. */

import type { Target, TargetServer } from '../config/inventory/target.ts'
import type { MaybeDoubt, Supervisor } from '../hosts/supervisor/model.ts'
import { GET_HOSTS, GET_ROOT } from '../support/advice.ts'
import { capitalized } from '../support/capitalized.ts'
import { type Refusal, refusal } from '../support/change.ts'
import { ZkopsError } from '../support/errors.ts'

type Doubts = MaybeDoubt & Pick<Supervisor, 'doubtRemedy'>

/** An ssh to each member that takes a command as its last words. */
const SSH_TO_MEMBER = /^ssh (?:\S+ )*(?:\S+@)?\{host\}$/

const whyOf = ({ doubt }: Doubts): string => doubt ?? 'there is no access to its host'

/** A clause. `fields` are those of the inventory that would supply the command. */
function wayToCommand({ doubt, needsRoot }: Doubts, fields: string): string {
  if (doubt === undefined) return GET_HOSTS
  return needsRoot ? GET_ROOT : `set ${fields} in zkops.yaml (zkops help inventory)`
}

/** For a member that the target lacks. Undefined if an entry for it would not give access to its host. */
export function unlistedError(
  { id, host }: Pick<TargetServer, 'id' | 'host'>,
  { source, servers }: Pick<Target, 'servers'> & Partial<Pick<Target, 'source'>>,
): ZkopsError | undefined {
  const error = (file: string, hint: string): ZkopsError =>
    new ZkopsError(
      'usage',
      `server ${id} cannot be restarted: the ensemble has this member, but ${file} does not list it`,
      { hint },
    )
  if (source?.kind === 'host') {
    return error(
      'the zoo.cfg that the address leads to',
      `Put the server.${id} entry back into that file before its server restarts.`,
    )
  }
  const hasCommands = servers.some(({ exec, restart, start }) => (exec ?? restart ?? start) !== null)
  if (source?.kind !== 'inventory' || !hasCommands) return undefined
  return error(
    source.file,
    `Add "{id: ${id}, host: ${host}}" to the servers in that file, with any fields that the others have.`,
  )
}

/** The value of --exec for a user whom sudo allows only systemctl. Undefined unless one command fits all members. */
export function sudoRestart(
  servers: readonly Pick<TargetServer, 'exec'>[],
  supervisors: readonly Doubts[],
): string | undefined {
  const [exec, ...otherExecs] = new Set(servers.map((server) => server.exec))
  const [restart, ...otherRestarts] = new Set(supervisors.map(({ rootRestart }) => rootRestart))
  const isUniform = restart !== undefined && otherExecs.length + otherRestarts.length === 0
  return isUniform && SSH_TO_MEMBER.test(exec ?? '') ? `${exec} sudo -n ${restart}` : undefined
}

/** `sudoExec` is the result of `sudoRestart`. */
export function noRestartError(id: number, doubts: Doubts, sudoExec: string | undefined): ZkopsError {
  if (doubts.needsRoot && sudoExec !== undefined) {
    const readings = [
      { meaning: 'a sudo that allows a shell', flags: ['--sudo'] },
      { meaning: 'a sudo that allows only systemctl', flags: ['--exec', sudoExec] },
    ]
    return new ZkopsError('usage', `server ${id} cannot be restarted: ${whyOf(doubts)}`, { readings })
  }
  const alternative = doubts.needsRoot ? '' : "Pass --exec 'ssh {host} COMMAND' with the command that restarts it, or "
  return noCommandError(id, 'restarted', doubts, 'restart (or stop and start)', alternative)
}

/** `alternative` precedes the advice. */
export function noCommandError(id: number, what: string, doubts: Doubts, fields: string, alternative = ''): ZkopsError {
  return new ZkopsError('usage', `server ${id} cannot be ${what}: ${whyOf(doubts)}`, {
    hint: doubts.doubtRemedy ?? `${capitalized(alternative + wayToCommand(doubts, fields))}.`,
  })
}

/** `alternative` precedes the advice. */
export function noServiceRefusal(name: string, doubts: Doubts, alternative = ''): Refusal {
  const advice = capitalized(alternative + wayToCommand(doubts, 'stop and start'))
  return refusal('no-executor', `cannot stop and start ${name}: ${whyOf(doubts)}. ${advice}`)
}
