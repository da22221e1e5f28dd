/*
 * The commands that stop, start and restart the members of an ensemble, in order of precedence:
 *
 * 1. --exec: a local shell command that restarts a member.
 * 2. The inventory's restart, else its stop and start.
 * 3. Members that are the servers of a local sandbox need no commands.
 */

import type { ServerCommand } from '../config/inventory/inventory.ts'
import { podOf } from '../config/inventory/pod.ts'
import { type CommandValues, type MemberCommand, memberCommand } from '../net/remote/command.ts'
import { type CommandResult, lastLines, runCommand } from '../net/remote/run.ts'
import { refuseLiteralSecret } from '../net/remote/written-secret.ts'
import type { SandboxSpec } from '../sandbox/state.ts'
import { ZkopsError } from '../support/errors.ts'
import { ownNames } from '../support/own-names.ts'
import { PLAIN_WORD } from '../support/shell-words.ts'
import type { Target } from './inventory/target.ts'
import { stopAndStartCommands } from './stop-and-start.ts'
import { resetFailedCommand } from './systemctl.ts'

export interface ActionMember {
  readonly id: number
  /** The host that clients connect to. */
  readonly host: string
  readonly clientPort: number | null
  /** The directory that the running server reports, if any. */
  readonly dataDir: string | null
  readonly dataLogDir: string | null
}

export interface MemberAction {
  readonly verb: 'stop' | 'start' | 'restart' | 'install' | 'disable'
  /** The exact command line. */
  readonly text: string
  /** Throws `stopped.command`, `server.timeout`, `environment.*`, `interrupted`. */
  run(signal: AbortSignal): Promise<void>
}

/** How a member is reached, and the commands that a change runs for it. */
interface Executor {
  readonly exec: string | null
  readonly values: CommandValues
  readonly commands: readonly (ServerCommand & Pick<MemberAction, 'verb'>)[]
  /** --exec replaces the commands of the inventory. */
  readonly overridden: boolean
}

export interface MemberActions {
  /** The sandbox that the members belong to. Null if there is none, or if commands are configured. */
  readonly sandbox: SandboxSpec | null
  /** The actions that restart a member, in order. Throws `usage` if none is configured or one contains a secret. */
  restart(member: ActionMember): readonly MemberAction[]
  /** Throws `usage` if no stop command is configured. */
  stop(member: ActionMember): MemberAction
  /** Null if the inventory has no disable command. */
  disable(member: ActionMember): MemberAction | null
  /** Null if the inventory has no start command. */
  start(member: ActionMember): MemberAction | null
  /** Undefined unless both are configured or can be derived. Throws `usage` if one contains a secret. */
  stopAndStart(member: ActionMember): { readonly stop: MemberAction; readonly start: MemberAction } | undefined
  /** Throws `usage` if a command contains a secret. */
  executor(member: ActionMember, purpose: 'restart' | 'stop'): Executor
  /** Whether the member runs on this machine, so that its files can be read without `exec`. */
  isLocal(member: ActionMember): boolean
  /** Whether the process is known to have exited, so that waiting for it is pointless. */
  hasEnded(member: ActionMember): Promise<boolean>
}

export interface ActionOptions {
  readonly target: Target
  readonly members: readonly ActionMember[]
  /** A local shell command that restarts a member. */
  readonly exec: string | undefined
  readonly timeoutMs: number
  /** The value of the `{to}` placeholder. */
  readonly to?: string | undefined
}

export async function memberActions(options: ActionOptions): Promise<MemberActions> {
  const { target, members, exec } = options
  const supplied = exec !== undefined || target.servers.some(({ restart, start }) => restart !== null || start !== null)
  const sandbox = supplied ? null : await findSandbox(members)
  const inventoryServer = (member: ActionMember) => target.servers.find(({ id }) => id === member.id)
  const actionFor = (verb: MemberAction['verb'], member: ActionMember, command: ServerCommand): MemberAction => {
    const resolved = (text: string): MemberCommand =>
      memberCommand({ ...command, command: text }, inventoryServer(member)?.exec ?? null, valuesOf(member, options))
    const resolvedCommand = resolved(command.command)
    refuseLiteralSecret(resolvedCommand.text)
    const reset = resetFailedCommand(command.command)
    return commandAction(verb, resolvedCommand, reset === undefined ? undefined : resolved(reset), options.timeoutMs)
  }
  return {
    sandbox,
    restart(member) {
      if (exec !== undefined) return [actionFor('restart', member, { command: exec, where: 'here' })]
      if (sandbox !== null)
        return [sandboxAction('stop', sandbox, member.id), sandboxAction('start', sandbox, member.id)]
      const { restart = null, stop = null, start = null } = inventoryServer(member) ?? {}
      if (restart !== null) return [actionFor('restart', member, restart)]
      if (stop === null || start === null) throw noCommandError(member, 'restarted')
      return [actionFor('stop', member, stop), actionFor('start', member, start)]
    },
    stop(member) {
      const { stop = null } = inventoryServer(member) ?? {}
      if (stop !== null) return actionFor('stop', member, stop)
      if (sandbox !== null) return sandboxAction('stop', sandbox, member.id)
      throw noCommandError(member, 'stopped')
    },
    disable(member) {
      const { disable = null } = inventoryServer(member) ?? {}
      return disable === null ? null : actionFor('disable', member, disable)
    },
    start(member) {
      const { start = null } = inventoryServer(member) ?? {}
      return start === null || exec !== undefined ? null : actionFor('start', member, start)
    },
    stopAndStart(member) {
      const server = inventoryServer(member)
      const commands = server && stopAndStartCommands({ ...server, ...valuesOf(member, options) })
      if (commands !== undefined)
        return { stop: actionFor('stop', member, commands.stop), start: actionFor('start', member, commands.start) }
      if (sandbox === null) return undefined
      return { stop: sandboxAction('stop', sandbox, member.id), start: sandboxAction('start', sandbox, member.id) }
    },
    executor(member, purpose) {
      const server = inventoryServer(member)
      const restart: ServerCommand | null =
        exec === undefined ? (server?.restart ?? null) : { command: exec, where: 'here' }
      const restarting = restart === null ? (['stop', 'start'] as const) : (['restart'] as const)
      const commands = (purpose === 'stop' ? (['stop', 'disable'] as const) : restarting).flatMap((verb) => {
        const command = verb === 'restart' ? restart : server?.[verb]
        return command == null ? [] : [{ ...command, verb }]
      })
      for (const { command, where } of commands) {
        refuseLiteralSecret(where === 'here' ? command : `${server?.exec ?? ''} ${command}`)
      }
      return { exec: server?.exec ?? null, values: valuesOf(member, options), commands, overridden: exec !== undefined }
    },
    isLocal: ({ host }) => ownNames().has(host),
    hasEnded: async ({ id }) =>
      sandbox !== null && (await import('../sandbox/ensemble.ts')).processOf(sandbox, id) === undefined,
  }
}

function valuesOf(member: ActionMember, { target, members, to }: ActionOptions): CommandValues {
  const { id, host, dataDir, dataLogDir } = member
  const server = target.servers.find((one) => one.id === id)
  // A path that a server reports is used only if it needs no quoting, because ssh passes it to a second shell.
  const supplied = (directory: string | null) => (directory !== null && PLAIN_WORD.test(directory) ? directory : null)
  return {
    ...podOf(server ?? member, [...target.servers, ...members], target.ensemble),
    id,
    host: server?.host ?? host,
    zone: server?.zone ?? null,
    config: server?.config ?? null,
    dataDir: server?.dataDir ?? supplied(dataDir),
    dataLogDir: server?.dataLogDir ?? supplied(dataLogDir),
    to: to ?? null,
  }
}

/** The sandbox that contains all these members, or null if there is none. */
async function findSandbox(members: readonly ActionMember[]): Promise<SandboxSpec | null> {
  const localNames = ownNames()
  if (members.length === 0 || !members.every(({ host }) => localNames.has(host))) return null
  const { listSandboxes } = await import('../sandbox/state.ts')
  const containsMembers = ({ servers }: SandboxSpec) =>
    members.every(({ id, clientPort }) => servers.some((one) => one.id === id && one.clientPort === clientPort))
  return (await listSandboxes()).find(containsMembers) ?? null
}

function sandboxAction(verb: 'stop' | 'start', spec: SandboxSpec, id: number): MemberAction {
  const run = async () => {
    const { stop, startInBackground } = await import('../sandbox/ensemble.ts')
    return verb === 'stop' ? stop(spec, [id]) : startInBackground(spec, id)
  }
  return { verb, text: `zkops sandbox ${verb} ${spec.name} ${id}`, run }
}

/** A command was killed or lost its connection, so its exit code does not show whether it has had its effect. */
export class CutShortError extends ZkopsError {}

/** ssh exits with 255, and a shell reports a signal as 128 plus its number. Other tools say it only in their output. */
function isCutShort({ exitCode, output }: CommandResult): boolean {
  const last = lastLines(output)
  if (/permission denied|could not resolve|connect to host|host key verification/i.test(last)) return false
  return exitCode === null || exitCode > 128 || /closed by remote|connection (lost|reset)|broken pipe/i.test(last)
}

/** The exit code of systemctl for a start that failed or was refused. */
const JOB_FAILED = 1

/**
 * A systemd unit that has reached its start limit refuses manual starts too, and systemctl then reports the last exit
 * instead of the limit. `reset` clears the limit. It runs only after a failed start, because sudo may not allow it.
 */
function commandAction(
  verb: MemberAction['verb'],
  command: MemberCommand,
  reset: MemberCommand | undefined,
  timeoutMs: number,
): MemberAction {
  return {
    verb,
    text: command.text,
    async run(signal) {
      const options = { timeoutMs, signal }
      let result = await runCommand(command, options)
      const advice: string[] = []
      if (result.exitCode === JOB_FAILED && reset !== undefined) {
        if ((await runCommand(reset, options)).exitCode === 0) result = await runCommand(command, options)
        else advice.push('If the unit has reached its start limit, run "systemctl reset-failed" on it as root.')
      }
      const { exitCode, output } = result
      if (exitCode === 0) return
      const exitText = exitCode === null ? 'was terminated by a signal' : `failed with exit code ${exitCode}`
      const Failure = isCutShort(result) ? CutShortError : ZkopsError
      throw new Failure('stopped.command', `${command.text} ${exitText}`, {
        hint: [...output.trim().split('\n').slice(-3), ...advice].join('\n').trim() || undefined,
      })
    },
  }
}

const NO_COMMAND_HINTS = {
  restarted:
    "Pass --exec 'ssh {host} sudo systemctl restart zookeeper', or set restart (or stop and start) in zkops.yaml: zkops help inventory.",
  stopped: 'Set stop in zkops.yaml, for example stop: sudo systemctl stop zookeeper (zkops help inventory).',
}

function noCommandError({ id }: ActionMember, what: keyof typeof NO_COMMAND_HINTS): ZkopsError {
  return new ZkopsError('usage', `server ${id} cannot be ${what}: no command is configured`, {
    hint: NO_COMMAND_HINTS[what],
  })
}
