/* Decides whether the commands of a change will reach the members that they are meant for (docs/roll.md). */

import { hostname } from 'node:os'
import { podOfHost } from '../config/inventory/pod.ts'
import { type CommandValues, type Executor, memberCommand, throughExec } from '../net/remote/command.ts'
import { podCommandOf } from '../net/remote/kubectl.ts'
import { type Refusal, refusal } from '../support/change.ts'
import { type CodeName, isCode } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { executorFinding } from './executor-findings.ts'
import type { ActionMember, MemberActions } from './member-actions.ts'
import { configuredDirectories, isLocalHost, memberHost, readMyId } from './member-host.ts'
import { nameList } from './network/model.ts'
import { surveyHost } from './survey/survey.ts'

interface Probe {
  /** `verified` by myid, `inferred` from the host name, or why the member could not be identified. */
  readonly state: 'verified' | 'inferred' | 'unknown' | 'unreachable' | 'broken' | 'wrong'
  readonly detail: string
}

/** Finds out, without changing anything, whether an `exec` works and which member it reaches. */
export async function probeExecutor(exec: string, values: CommandValues, signal: AbortSignal): Promise<Probe> {
  try {
    return await identify({ ...values, exec }, signal)
  } catch (error) {
    if (isCode(error, 'stopped.command')) return { state: 'unreachable', detail: error.message }
    if (isCode(error, 'refused.executor')) return { state: 'broken', detail: `${error.message}. ${error.hint}` }
    throw error
  }
}

async function identify(executor: Executor, signal: AbortSignal): Promise<Probe> {
  const { id, host: address, config, dataDir, exec } = executor
  const host = memberHost(exec, executor, signal)
  const configured = await configuredDirectories(host, config)
  const directories = [...new Set([dataDir, configured.dataDir])].filter((directory) => directory !== null)
  if (directories.length === 0 && config !== null) {
    // A relative dataDir is resolved against the server's working directory, which the survey determines.
    const { survey, failure } = await surveyHost(executor, { signal })
    if (failure !== undefined) return { state: 'unknown', detail: failure.message }
    if (survey?.dataDir !== undefined) directories.push(survey.dataDir.path)
  }

  const ids = await Promise.all(directories.map((directory) => readMyId(host, directory)))
  const other = ids.findIndex((found) => found !== undefined && found !== id)
  if (other >= 0) return { state: 'wrong', detail: `server ${ids[other]}, according to ${directories[other]}/myid` }
  if (ids.includes(id)) return { state: 'verified', detail: 'myid matches' }

  const name = (await host.run('uname -n')).stdout.toString().trim()
  const label = (text: string) => text.split('.')[0]!.toLowerCase()
  const matches = label(name) === label(address) || (name === hostname() && isLocalHost(address))
  const detail = directories.length === 0 ? 'its dataDir is unknown' : `cannot read ${directories[0]}/myid`
  return { state: matches ? 'inferred' : 'unknown', detail }
}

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
  const selected = options.members.filter(({ id }) => options.ids.includes(id))
  const routes = selected.flatMap((member) => routesOf(member, options))
  const [judged] = await Promise.all([
    Promise.all(routes.map((route) => judgeRoute(route, options))),
    options.actions.observe(selected, options.signal),
  ])
  const refusals = judged.flatMap(({ refused }) => refused ?? [])
  return {
    refused: refusals.find(({ code }) => code === 'refused.wrong-member') ?? refusals[0] ?? null,
    findings: [
      ...judged.flatMap(({ findings }) => findings),
      ...opaqueFindings(selected, options),
      ...nestedFindings(selected, options),
    ],
  }
}

function routesOf(member: Member, { actions, members, purpose, signal }: ExecutorOptions): readonly Route[] {
  const { exec, values, commands, overridden } = actions.executor(member, purpose)
  const routes: Route[] = []
  const isDerived = commands.length === 0 && purpose === 'restart' && !entersContainer(exec)
  const words = exec === null ? [] : throughExec('', exec, values).args
  if (exec !== null) {
    const namesHost = words.some((word) => word.replace(/^.*@/, '') === values.host)
    routes.push({
      member,
      template: exec,
      subject: `the exec command of server ${member.id}`,
      required:
        isDerived || commands.some(({ where, verb }) => where === 'member' && (member.up === true || verb !== 'stop')),
      plausible: overridden || namesHost || namesOwnPod(exec, values),
      probe: () => probeExecutor(exec, values, signal),
    })
  }

  const hosts = members.map((peer) => actions.executor(peer, purpose).values)
  for (const command of commands.filter(({ where }) => where === 'here' || exec === null)) {
    const found = podCommandOf(memberCommand(command, null, values).text)
    if (found === undefined || (words.includes(found.pod) && !overridden)) continue
    const owner = hosts.find(({ host }) => podOfHost(host, hosts) === found.pod)
    routes.push({
      member,
      template: command.command,
      required: false,
      subject: `the ${command.verb} command of server ${member.id} (pod ${found.pod})`,
      plausible: owner?.id === member.id || namesOwnPod(command.command, values),
      async probe() {
        if (owner !== undefined && owner.id !== member.id) {
          return { state: 'wrong', detail: `server ${owner.id}, whose host is ${owner.host}` }
        }
        const probe = found.exec === null ? undefined : await probeExecutor(found.exec, values, signal)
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
  const wrong = [{ subject, ...result }, ...peers].find(({ state }) => state === 'wrong')
  if (wrong !== undefined) {
    const fix = advice || " Correct the command, that server's config and dataDir in zkops.yaml, or an edited myid."
    return refuse(route, 'wrong-member', `${wrong.subject} reaches ${wrong.detail}.${fix}`)
  }
  if (result.state === 'unreachable' && required) {
    const lost = member.up ? '' : ' If that host is lost, see: zkops help replace-a-dead-disk'
    const fix = `Correct exec in zkops.yaml: it must run a shell command without a prompt.${advice}${lost}`
    return refuse(route, 'executor', `${result.detail}. ${fix}`)
  }
  return judgeIdentity(route, result, peers, options)
}

/** For a route that is not known to be wrong: passes it if it is verified, and warns if it is likely or accepted. */
function judgeIdentity(route: Route, result: Probe, peers: readonly Probe[], options: ExecutorOptions): Judgement {
  const { member, subject, plausible } = route
  const unverified = peers.find(({ state }) => state !== 'verified' && state !== 'inferred')
  // An only server needs no myid, and shares its host with no other member.
  const isVerified = result.state === 'verified' || (result.state === 'inferred' && options.members.length === 1)
  if (isVerified && unverified === undefined) return { refused: null, findings: [] }

  const message = `cannot verify that ${subject} reaches that server: ${(unverified ?? result).detail}`
  const inferred = unverified === undefined && (result.state === 'inferred' || peers.length > 0)
  if (plausible || inferred || options.accept?.includes(RISK)) {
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
function opaqueFindings(
  selected: readonly Member[],
  { actions, members, purpose }: ExecutorOptions,
): readonly Finding[] {
  const opaque = selected.filter((member) => {
    const { exec, values, commands } = actions.executor(member, purpose)
    const local = commands.filter(({ where }) => where === 'here' || exec === null)
    return local.some((command) => podCommandOf(memberCommand(command, null, values).text) === undefined)
  })
  if (opaque.length === 0) return []
  const degraded = members.some(({ up }) => !up)
  const risk = degraded ? '; a member is down, so stopping the wrong one can lose the quorum' : ''
  const names = opaque.map(({ id }) => `server ${id}`).join(', ')
  const message = `not checked in advance whether the local ${purpose} command acts on the intended member (${names})${risk}`
  return [executorFinding('roll.unverified-executor', degraded ? 'warning' : 'info', message)]
}

export const CONTAINER_TOOL = /(^|[\s/])(kubectl|oc|docker|docker-compose|podman|nerdctl)\s/

export const entersContainer = (exec: string | null): boolean =>
  exec !== null && CONTAINER_TOOL.test(exec) && /\sexec\s/.test(exec)

/** A command that manages containers is rarely meant to run inside one, but an image may have the tool. */
function nestedFindings(selected: readonly Member[], { actions, purpose }: ExecutorOptions): readonly Finding[] {
  const nested = selected.filter((member) => {
    const { exec, commands } = actions.executor(member, purpose)
    return (
      entersContainer(exec) &&
      commands.some((written) => written.where === 'member' && CONTAINER_TOOL.test(written.command))
    )
  })
  if (nested.length === 0) return []
  const names = nameList(nested.map(({ id }) => String(id)))
  const message = `the ${purpose} command of ${names} manages containers, but runs through exec, inside the container`
  const remedy = `To run it on this machine, write it in zkops.yaml as "${purpose}: {here: 'COMMAND'}".`
  return [executorFinding('roll.unverified-executor', 'warning', message, { remedy })]
}
