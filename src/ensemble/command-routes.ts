/*
 * Lists the routes by which a change addresses a member: its `exec`, and each local command that names a pod. The
 * probe of a route finds out, without changing anything, which member it really reaches.
 */

import { podOfHost } from '../config/inventory/pod.ts'
import { type CommandValues, memberCommand, throughExec } from '../net/remote/command.ts'
import { podCommandOf } from '../net/remote/kubectl.ts'
import type { ActionMember, MemberActions } from './member-actions.ts'
import { type Probe, probeExecutor } from './probe-executor.ts'

export interface ExecutorOptions {
  readonly actions: MemberActions
  /** All members. */
  readonly members: readonly ActionMember[]
  /** The ids of the members that the change acts on. */
  readonly ids: readonly number[]
  readonly purpose: 'restart' | 'stop'
  /** The values of --accept, or undefined if the command cannot accept this risk. */
  readonly accept?: readonly string[] | undefined
  readonly signal: AbortSignal
}

/** One way in which a change addresses a member: its `exec`, or a command that runs on this machine. */
export interface CommandRoute {
  readonly member: ActionMember
  /** The command as written in the inventory or in --exec. */
  readonly template: string
  /** The name of the route in messages. */
  readonly subject: string
  /** At least one command of the change uses this route. */
  readonly required: boolean
  /** The change may proceed with a warning if myid cannot be read. */
  readonly plausible: boolean
  /** The discovery of the ensemble could not reach this member. */
  readonly hasKnownProblem?: boolean
  probe(): Promise<Probe>
}

export const CONTAINER_TOOL = /(^|[\s/])(kubectl|oc|docker|docker-compose|podman|nerdctl)\s/

export const entersContainer = (exec: string | null): boolean =>
  exec !== null && CONTAINER_TOOL.test(exec) && /\sexec\s/.test(exec)

export function commandRoutesOf(member: ActionMember, options: ExecutorOptions): readonly CommandRoute[] {
  const { exec, values } = options.actions.executor(member, options.purpose)
  if (exec === null) return podRoutes(member, [], options)
  const execWords = throughExec('', exec, values).args
  return [execRoute(member, exec, execWords, options), ...podRoutes(member, execWords, options)]
}

function execRoute(
  member: ActionMember,
  exec: string,
  execWords: readonly string[],
  { actions, purpose, signal }: ExecutorOptions,
): CommandRoute {
  const { values, commands, overridden } = actions.executor(member, purpose)
  // Without written commands, a restart uses the host's supervisor through exec. A member that is down needs no stop.
  const runsDerivedCommand = commands.length === 0 && purpose === 'restart' && !entersContainer(exec)
  const runsWrittenCommand = commands.some(
    ({ where, verb }) => where === 'member' && (member.up === true || verb !== 'stop'),
  )
  // For example, "ssh admin@zk1" for the host zk1.
  const namesHost = execWords.some((word) => word.replace(/^.*@/, '') === values.host)
  return {
    member,
    template: exec,
    subject: `the exec command of server ${member.id}`,
    required: runsDerivedCommand || runsWrittenCommand,
    plausible: overridden || namesHost || namesOwnPod(exec, values),
    hasKnownProblem: values.execProblem !== undefined,
    probe: () => probeExecutor(exec, values, signal, member.clientPort),
  }
}

/** The routes of the local commands that name a pod. The pod that `exec` names is verified by the route of `exec`. */
function podRoutes(
  member: ActionMember,
  execWords: readonly string[],
  { actions, members, purpose, signal }: ExecutorOptions,
): readonly CommandRoute[] {
  const { exec, values, commands, overridden } = actions.executor(member, purpose)
  const routes: CommandRoute[] = []
  const hosts = members.map((peer) => actions.executor(peer, purpose).values)
  for (const command of commands.filter(({ where }) => where === 'here' || exec === null)) {
    const podCommand = podCommandOf(memberCommand(command, null, values).text)
    if (podCommand === undefined) continue
    const isVerifiedByExec = execWords.includes(podCommand.pod) && !overridden
    if (isVerifiedByExec) continue

    const owner = hosts.find(({ host }) => podOfHost(host, hosts) === podCommand.pod)
    routes.push({
      member,
      template: command.command,
      required: false,
      subject: `the ${command.verb} command of server ${member.id} (pod ${podCommand.pod})`,
      plausible: owner?.id === member.id || namesOwnPod(command.command, values),
      async probe() {
        if (owner !== undefined && owner.id !== member.id) {
          return { state: 'wrong', detail: `server ${owner.id}, whose host is ${owner.host}` }
        }
        return probePod(podCommand.exec, values, signal)
      },
    })
  }
  return routes
}

async function probePod(exec: string | null, values: CommandValues, signal: AbortSignal): Promise<Probe> {
  const notEntered: Probe = { state: 'unknown', detail: 'cannot run a command in that pod' }
  if (exec === null) return notEntered
  const probe = await probeExecutor(exec, values, signal)
  return probe.state === 'broken' ? notEntered : probe
}

/** A pod placeholder is trusted without verification only with the usual numbering (ordinal = id - 1). */
const namesOwnPod = (template: string, { id, ordinal }: CommandValues): boolean =>
  /\{(pod|ordinal)\}/.test(template) && ordinal === id - 1
