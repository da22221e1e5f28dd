/* Decides whether the commands of a change will reach the members that they are meant for (docs/roll.md). */

import { podOfHost } from '../config/inventory/pod.ts'
import { type CommandValues, memberCommand, throughExec } from '../net/remote/command.ts'
import { podCommandOf } from '../net/remote/kubectl.ts'
import { type Refusal, refusal } from '../support/change.ts'
import type { CodeName } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { executorFinding } from './executor-findings.ts'
import type { ActionMember, MemberActions } from './member-actions.ts'
import { nameList } from './network/model.ts'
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

export interface Judgement {
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

type Member = ExecutorOptions['members'][number]

/** One way in which a change addresses a member: its `exec`, or a command that runs on this machine. */
interface Route {
  readonly member: Member
  /** The command as written in the inventory or in --exec. */
  readonly template: string
  readonly subject: string
  /** At least one command of the change uses this route. */
  readonly required: boolean
  /** The change may proceed with a warning if myid cannot be read. */
  readonly plausible: boolean
  probe(): Promise<Probe>
}

const RISK = 'unverified-executor'
const POD_HINT = 'StatefulSet pods are numbered from 0: use {pod} or {ordinal}, not {id}.'

/** Also asks the hosts for their supervisors. Throws `usage` for a command whose placeholders cannot be filled. */
export async function verifyExecutors(options: ExecutorOptions): Promise<Judgement> {
  const selectedMembers = options.members.filter(({ id }) => options.ids.includes(id))
  const routes = selectedMembers.flatMap((member) => routesOf(member, options))
  const [judgements] = await Promise.all([
    Promise.all(routes.map((route) => judgeRoute(route, options))),
    options.actions.observe(selectedMembers, options.signal),
  ])
  const refusals = judgements.flatMap(({ refused }) => refused ?? [])
  return {
    refused: refusals.find(({ code }) => code === 'refused.wrong-member') ?? refusals[0] ?? null,
    findings: [
      ...judgements.flatMap(({ findings }) => findings),
      ...unknownTargetFindings(selectedMembers, options),
      ...toolInContainerFindings(selectedMembers, options),
    ],
  }
}

function routesOf(member: Member, options: ExecutorOptions): readonly Route[] {
  const { exec, values } = options.actions.executor(member, options.purpose)
  if (exec === null) return podRoutes(member, [], options)
  const execWords = throughExec('', exec, values).args
  return [execRoute(member, exec, execWords, options), ...podRoutes(member, execWords, options)]
}

function execRoute(
  member: Member,
  exec: string,
  execWords: readonly string[],
  { actions, purpose, signal }: ExecutorOptions,
): Route {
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
    probe: () => probeExecutor(exec, values, signal, member.clientPort),
  }
}

/** The routes of the local commands that name a pod. The pod that `exec` names is verified by the route of `exec`. */
function podRoutes(
  member: Member,
  execWords: readonly string[],
  { actions, members, purpose, signal }: ExecutorOptions,
): readonly Route[] {
  const { exec, values, commands, overridden } = actions.executor(member, purpose)
  const routes: Route[] = []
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
        const probe = podCommand.exec === null ? undefined : await probeExecutor(podCommand.exec, values, signal)
        if (probe !== undefined && probe.state !== 'broken') return probe
        return { state: 'unknown', detail: 'cannot run a command in that pod' }
      },
    })
  }
  return routes
}

/** A pod placeholder is trusted without verification only with the usual numbering (ordinal = id - 1). */
const namesOwnPod = (template: string, { id, ordinal }: CommandValues): boolean =>
  /\{(pod|ordinal)\}/.test(template) && ordinal === id - 1

const usesKubernetes = ({ template }: Route): boolean => /\b(kubectl|oc)\s/.test(template)

const podAdvice = (route: Route): string =>
  usesKubernetes(route) && route.template.includes('{id}') ? ` ${POD_HINT}` : ''

function refuse({ member }: Route, code: CodeName<'refused'>, why: string): Judgement {
  return { refused: refusal(code, why, { server: member.id }), findings: [] }
}

async function judgeRoute(route: Route, options: ExecutorOptions): Promise<Judgement> {
  const { member, subject, required } = route
  const result = await route.probe()
  if (result.state === 'broken') return refuse(route, 'executor', result.detail)

  // A stopped container cannot be entered, so the same command is also tried on the members that are up.
  const needsPeers = !member.up && (usesKubernetes(route) || result.state === 'unreachable')
  const peers = needsPeers ? await probePeers(route, options) : []
  const advice = podAdvice(route)
  const wrongProbe = [{ subject, ...result }, ...peers].find(({ state }) => state === 'wrong')
  if (wrongProbe !== undefined) {
    const fix = advice || " Correct the command, that server's config and dataDir in zkops.yaml, or an edited myid."
    return refuse(route, 'wrong-member', `${wrongProbe.subject} reaches ${wrongProbe.detail}.${fix}`)
  }
  if (result.state === 'unreachable' && required) {
    const lostHostAdvice = member.up ? '' : ' If that host is lost, see: zkops help replace-a-dead-disk'
    const fix = `Correct exec in zkops.yaml: it must run a shell command without a prompt.${advice}${lostHostAdvice}`
    return refuse(route, 'executor', `${result.detail}. ${fix}`)
  }
  return judgeIdentity(route, result, peers, options)
}

/** For a route that is not known to be wrong: passes it if it is verified, and warns if it is likely or accepted. */
function judgeIdentity(route: Route, result: Probe, peers: readonly Probe[], options: ExecutorOptions): Judgement {
  const { member, subject, plausible } = route
  const unverifiedPeer = peers.find(({ state }) => state !== 'verified' && state !== 'inferred')
  // An only server needs no myid, and shares its host with no other member.
  const isVerified = result.state === 'verified' || (result.state === 'inferred' && options.members.length === 1)
  if (isVerified && unverifiedPeer === undefined) return { refused: null, findings: [] }

  const message = `cannot verify that ${subject} reaches that server: ${(unverifiedPeer ?? result).detail}`
  // A template that reaches the right server for every running peer is taken to do so for this member too.
  const isInferred = unverifiedPeer === undefined && (result.state === 'inferred' || peers.length > 0)
  if (plausible || isInferred || options.accept?.includes(RISK)) {
    return {
      refused: null,
      findings: [executorFinding('roll.unverified-executor', 'warning', message, { member: String(member.id) })],
    }
  }
  const accept = options.accept === undefined ? '' : `, or pass --accept ${RISK}`
  return refuse(
    route,
    RISK,
    `${message}.${podAdvice(route)} Make myid readable through exec and dataDir in zkops.yaml${accept}`,
  )
}

function probePeers({ template }: Route, options: ExecutorOptions): Promise<(Probe & Pick<Route, 'subject'>)[]> {
  const routes = options.members.filter(({ up }) => up).flatMap((member) => routesOf(member, options))
  const matchingRoutes = routes.filter((route) => route.template === template)
  return Promise.all(matchingRoutes.map(async ({ subject, probe }) => ({ subject, ...(await probe()) })))
}

/** The target of an arbitrary local command cannot be determined before it runs. */
function unknownTargetFindings(
  selectedMembers: readonly Member[],
  { actions, members, purpose }: ExecutorOptions,
): readonly Finding[] {
  const opaqueMembers = selectedMembers.filter((member) => {
    const { exec, values, commands } = actions.executor(member, purpose)
    const localCommands = commands.filter(({ where }) => where === 'here' || exec === null)
    return localCommands.some((command) => podCommandOf(memberCommand(command, null, values).text) === undefined)
  })
  if (opaqueMembers.length === 0) return []
  const isDegraded = members.some(({ up }) => !up)
  const risk = isDegraded ? '; a member is down, so stopping the wrong one can lose the quorum' : ''
  const names = opaqueMembers.map(({ id }) => `server ${id}`).join(', ')
  const message = `not checked in advance whether the local ${purpose} command acts on the intended member (${names})${risk}`
  return [executorFinding('roll.unverified-executor', isDegraded ? 'warning' : 'info', message)]
}

export const CONTAINER_TOOL = /(^|[\s/])(kubectl|oc|docker|docker-compose|podman|nerdctl)\s/

export const entersContainer = (exec: string | null): boolean =>
  exec !== null && CONTAINER_TOOL.test(exec) && /\sexec\s/.test(exec)

/** A command that manages containers is rarely meant to run inside one, but an image may have the tool. */
function toolInContainerFindings(
  selectedMembers: readonly Member[],
  { actions, purpose }: ExecutorOptions,
): readonly Finding[] {
  const affectedMembers = selectedMembers.filter((member) => {
    const { exec, commands } = actions.executor(member, purpose)
    return (
      entersContainer(exec) &&
      commands.some((written) => written.where === 'member' && CONTAINER_TOOL.test(written.command))
    )
  })
  if (affectedMembers.length === 0) return []
  const names = nameList(affectedMembers.map(({ id }) => String(id)))
  const message = `the ${purpose} command of ${names} manages containers, but runs through exec, inside the container`
  const remedy = `To run it on this machine, write it in zkops.yaml as "${purpose}: {here: 'COMMAND'}".`
  return [executorFinding('roll.unverified-executor', 'warning', message, { remedy })]
}
