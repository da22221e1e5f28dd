/*
 * Asks kubectl, docker or podman why a member's `exec` has failed, or why the member does not respond. It only reads.
 * For a member that responds again, restart-record.ts asks why it went down.
 */

import { attempt, attemptUnless, ZkopsError } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import { capture, type Limits, type Output } from '../remote/capture.ts'
import type { Executor, MemberCommand } from '../remote/command.ts'
import { utf8 } from '../remote/frame.ts'
import { type Container, containerOf } from './container.ts'
import { type InspectedContainer, judgeContainer, judgeMissingContainer } from './container-state.ts'
import type { PlatformState } from './model.ts'
import {
  forbiddenText,
  heldRemedy,
  judgeForbidden,
  judgeMissingPod,
  judgePod,
  podText,
  silentNodeState,
} from './pod-state.ts'
import { type Get, isReady, readTroubles } from './pod-troubles.ts'

/** The state, or the error of the query. */
type Reply = PlatformState | string
export type Run = (command: MemberCommand) => Promise<Output>

/** A rolling restart polls a member five times a second. */
const CACHE_MS = 3000
const MAX_BYTES = 4 << 20
/** The output for this many containers stays within `MAX_BYTES`. */
const INSPECTED_AT_ONCE = 100
const CONTAINER_ID = /^[0-9a-f]{12,64}(?=\r?$)/gm
const JSON_START = /^(?:\[\s*)?\{/m
const UNREADABLE = 'the output is not a JSON object'

/** The API server could not reach the kubelet for an exec. */
const KUBELET_FAILURE = /error dialing backend|error sending request|:10250\b/

const replies = new Map<string, Promise<Reply>>()

/** A query that fails returns its error message in place of an object. */
export const isQueryError = (result: object | string): result is string => typeof result === 'string'

export const runWithin =
  (limits: Limits): Run =>
  (command) =>
    capture(command, limits, MAX_BYTES)

/**
 * `execError` is undefined if `exec` has not failed. Returns undefined if `exec` is invalid or enters no container.
 * Throws `interrupted`.
 */
export async function askPlatform(
  executor: Executor,
  execError: string | undefined,
  limits: Limits,
): Promise<PlatformState | undefined> {
  const container = attemptUnless(ZkopsError, () => containerOf(executor))
  if (container === undefined) return undefined
  const isKubeletSilent = KUBELET_FAILURE.test(execError ?? '')
  const key = JSON.stringify([container.command(container.name), container.options, !execError, isKubeletSilent])
  const reply = await replies.getOrInsertComputed(key, () => {
    const query = container.platform === 'kubernetes' ? queryPod : queryContainer
    const forget = (): unknown => setTimeout(() => replies.delete(key), CACHE_MS).unref()
    return query(container, runWithin(limits), isKubeletSilent).catch(String).finally(forget)
  })
  limits.signal.throwIfAborted()
  const platform = combine(reply, execError, container)
  return platform.state === 'held' ? { ...platform, remedy: heldRemedy(executor.id) } : platform
}

/** The error of `exec` is kept unless the platform explains it. */
function combine(reply: Reply, execError: string | undefined, container: Container): PlatformState {
  if (isQueryError(reply)) return unexplainedFailure(execError ?? reply, 'this user can run', container)
  if (execError === undefined || (reply.state !== 'running' && reply.state !== 'held')) return reply

  // The container runs, so its state does not explain why exec has failed.
  return unexplainedFailure(`${execError}; ${reply.reason}`, 'the container has sh and its host responds', container)
}

/** `check` completes the remedy "Check that …", which is used unless `reason` is a denial by RBAC. */
function unexplainedFailure(reason: string, check: string, container: Container): PlatformState {
  const listArgs = container.platform === 'kubernetes' ? ['get', 'pods', '-o', 'wide'] : ['ps']
  const list = container.command(...listArgs).text

  return judgeForbidden(reason, container) ?? { state: 'unknown', reason, remedy: `Check that ${check}: ${list}` }
}

async function queryPod(container: Container, run: Run, isKubeletSilent: boolean): Promise<Reply> {
  const { name, command } = container
  if (name.includes('/')) return `${name} is not a pod`
  const get = (...args: readonly string[]): Promise<Output> => run(command(...args, '-o', 'json'))
  const [pod, config] = await Promise.all([get('get', 'pod', name), get('config', 'view', '--minify')])
  const object = objectIn(pod)
  const subject = podText(container, objectIn(config))
  if (object !== undefined) {
    if (isKubeletSilent) return silentNodeState(object, container, subject)
    const troubles = await readTroubles(isReady(object) ? [] : [object], getter(command, run))
    return judgePod(object, container, subject, Date.now(), troubles.get(object))
  }
  if (!pod.problem?.includes('(NotFound)')) return pod.problem ?? UNREADABLE
  // A pod such as zk-2 would belong to the StatefulSet zk.
  const owner = /^(.+)-\d+$/.exec(name)?.[1]
  const statefulSet = owner === undefined ? undefined : objectIn(await get('get', 'statefulset', owner))
  return judgeMissingPod(statefulSet, container, subject)
}

/** Objects that do not exist are left out. */
export const getter =
  (kubectl: Container['command'], run: Run): Get =>
  async <T extends object>(...args: readonly string[]) => {
    const output = await run(kubectl('get', ...args, '--ignore-not-found', '-o', 'json'))
    if (output.problem !== undefined) return forbiddenText(output.problem) ?? output.problem
    const object: { readonly items?: readonly T[] } | undefined = objectIn(output)
    if (object === undefined) return output.text.includes('{') ? UNREADABLE : []
    return object.items ?? [object as T]
  }

async function queryContainer(container: Container, run: Run): Promise<Reply> {
  const inspection = await inspectContainer(container, run)
  if (inspection === undefined) return judgeMissingContainer(container, await upCommandOf(container, run))
  return isQueryError(inspection) ? inspection : judgeContainer(inspection, container)
}

/** Undefined unless a Compose project on the engine, or that of `exec`, defines the container. */
async function upCommandOf(container: Container, run: Run): Promise<string | undefined> {
  const { findUpCommand, UP } = await import('./compose-project.ts')
  const { platform, name, command } = container
  if (platform !== 'compose') return findUpCommand({ name }, (await inspectAll(container, run)) ?? [], container, run)
  const { text } = await run(command('config', '--services'))
  return text.split(/\s+/).includes(name) ? command(...UP, name).text : undefined
}

/** All containers of the engine. Undefined if it does not list them. */
export async function inspectAll(
  { engineCommand }: Container,
  run: Run,
): Promise<readonly InspectedContainer[] | undefined> {
  const listing = await run(engineCommand('ps', '-a', '-q'))
  if (listing.problem !== undefined) return undefined
  const ids = listing.text.match(CONTAINER_ID) ?? []
  const containers: InspectedContainer[] = []
  for (let start = 0; start < ids.length; start += INSPECTED_AT_ONCE) {
    const { text } = await run(engineCommand('container', 'inspect', ...ids.slice(start, start + INSPECTED_AT_ONCE)))
    containers.push(...(attempt(() => [...JSON.parse(utf8(text))]) ?? []))
  }
  return containers
}

/** Returns the error of a query that has failed, and undefined if the container does not exist. */
export async function inspectContainer(
  container: Container,
  run: Run,
): Promise<InspectedContainer | string | undefined> {
  let id = container.name
  if (container.platform === 'compose') {
    const { text, problem } = await listService(container, run)
    if (problem !== undefined) return problem
    const ids = text.match(CONTAINER_ID) ?? []
    if (ids.length > 1) return `service ${id} has several containers`
    if (ids[0] === undefined) return undefined
    id = ids[0]
  }
  const output = await run(container.engineCommand('container', 'inspect', id))
  const object = objectIn(output)
  if (object !== undefined) return object
  const { problem = UNREADABLE } = output
  // A container that Compose has just listed may be being replaced, so its service does not count as missing.
  const isMissing = id === container.name && /no such (?:container|object)/i.test(problem)
  return isMissing ? undefined : problem
}

/** The `ps` of podman-compose, which `podman compose` may run, takes neither -a nor a service, and lists the project. */
async function listService({ tool, name, command, engineCommand }: Container, run: Run): Promise<Output> {
  const service = await run(command('ps', '-a', '-q', name))
  if (service.problem === undefined || !tool.startsWith('podman')) return service
  const project = await run(command('ps', '-q'))
  const ids = project.text.match(CONTAINER_ID)?.map((id) => `--filter=id=${id}`)
  if (project.problem !== undefined || ids === undefined) return project
  return run(engineCommand('ps', '-a', '-q', `--filter=label=com.docker.compose.service=${name}`, ...ids))
}

/** The printed object, or the first of a list. A login banner may surround it. */
export function objectIn({ text, problem }: Output): object | undefined {
  // One pattern would search for the end again from every possible start, which takes quadratic time.
  const start = text.search(JSON_START)
  const upToLastClosingBracket = /.*[\]}](?=\r?$)/msy
  const json = start < 0 ? undefined : upToLastClosingBracket.exec(text.slice(start))?.[0]
  if (problem !== undefined || json === undefined) return undefined
  const parsedJson: unknown = attempt(() => JSON.parse(Buffer.from(json, 'latin1').toString()))
  const values: unknown[] = Array.isArray(parsedJson) ? parsedJson : [parsedJson]
  return values.find(isRecord)
}
