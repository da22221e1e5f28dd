/* Judges a member by the objects that kubectl prints. The functions are pure. */
import { isCrashLoop } from '../../support/crash-loop.ts'
import { plural } from '../../support/plural.ts'
import type { Container } from './container.ts'
import { logsCommand } from './container-logs.ts'
import type { Cause, ContainerStatus, KubeConfig, Pod, StatefulSet, Termination } from './kubernetes-objects.ts'
import { detailsText, MEMORY_LIMIT_REMEDY, type PlatformState, POD_PERMISSIONS, REPAIR_A_POD, SLEEP } from './model.ts'
import { podIndex } from './pod-readiness.ts'
import { conditionOf, type PodTrouble, withWarning } from './pod-troubles.ts'

export const DEFAULT_CONTAINER = 'kubectl.kubernetes.io/default-container'

export const HELD_PREDICATE = 'is held by zkops, without its server'

/** The repair names an unfinished change, and otherwise checks the files and releases the pod. */
export const heldRemedy = (id: number): string =>
  `If the command that holds it has ended, run that command again. To see it, or else to release the pod, run: zkops data repair --member ${id} --hold`

const SIGTERM_EXIT_CODE = 143
const START_FAILURES = ['StartError', 'ContainerCannotRun']

/** Names the namespace and context too, because `exec` may take them from a kubeconfig that has been switched. */
export function podText({ name, options }: Container, config: KubeConfig | undefined): string {
  const entry = config?.contexts?.[0]
  let { namespace } = options
  if (entry !== undefined) namespace ??= entry.context?.namespace || 'default'

  const details = detailsText(namespace && `namespace ${namespace}`, entry?.name && `context ${entry.name}`)
  return `pod ${name}${details}`
}

/** The container of the pod that `exec` enters. */
export function containerName({ metadata, spec }: Pod, { options }: Container): string | undefined {
  const names = spec?.containers?.map(({ name }) => name) ?? []
  const defaultName = metadata?.annotations?.[DEFAULT_CONTAINER]
  return options.container ?? names.find((name) => name === defaultName) ?? names[0]
}

interface PodVerdict {
  readonly state: PlatformState['state']
  /** Continues a sentence whose subject is the pod. */
  readonly predicate: string
  readonly remedy?: string
}

const describeCommand = ({ command, name }: Container): string => command('describe', 'pod', name).text

/** `subject` is the result of `podText`. */
export function judgePod(
  pod: Pod,
  container: Container,
  subject: string,
  nowMs: number = Date.now(),
  trouble: PodTrouble = {},
): PlatformState {
  // The containers of a node that has lost the API server keep running, whatever their last status was.
  if (isOnSilentNode(pod, trouble)) return silentNodeState(pod, container, subject)
  const { state, predicate, remedy } = wholePodVerdict(pod, container) ?? containerVerdict(pod, container, nowMs)
  return {
    state,
    ...(state !== 'unknown' && keepsCrashing(pod, container, nowMs) && { isCrashLoop: true }),
    reason: withWarning(`${subject} ${predicate}`, trouble),
    remedy: remedy ?? `For the events of the pod, run: ${describeCommand(container)}`,
  }
}

const isOnSilentNode = ({ status }: Pod, { isNodeSilent = false }: PodTrouble): boolean =>
  isNodeSilent || status?.phase === 'Unknown' || status?.reason === 'NodeLost'

const nodeRemedy = ({ spec }: Pod, { command }: Container): string =>
  `Check the node and its kubelet: ${command('describe', 'node', spec?.nodeName ?? '').text}`

export function silentNodeState(pod: Pod, container: Container, subject: string): PlatformState {
  return {
    state: 'unknown',
    isNodeSilent: true,
    reason: `${subject} is on node ${pod.spec?.nodeName}, whose kubelet does not respond, but the server may still run`,
    remedy: nodeRemedy(pod, container),
  }
}

/** Explains why the pod of a server that works is not ready. */
export function unreadyState(
  pod: Pod,
  container: Container,
  trouble: PodTrouble = {},
): Pick<PlatformState, 'reason' | 'remedy'> {
  const subject = `pod ${container.name} is not ready`
  if (isOnSilentNode(pod, trouble)) {
    const reason = `${subject}: the kubelet of node ${pod.spec?.nodeName} does not respond`
    return { reason, remedy: nodeRemedy(pod, container) }
  }
  return {
    reason: withWarning(subject + detailsText(conditionOf(pod, 'Ready')?.message), trouble),
    remedy: `Correct the probe or the container that fails. To see them, run: ${describeCommand(container)}`,
  }
}

function keepsCrashing(pod: Pod, container: Container, nowMs: number): boolean {
  const name = containerName(pod, container)
  const { state, restartCount = 0 } = pod.status?.containerStatuses?.find((status) => status.name === name) ?? {}
  if (state?.waiting !== undefined) return state.waiting.reason === 'CrashLoopBackOff'
  const { startedAt = '', finishedAt } = { ...state?.running, ...state?.terminated }
  return isCrashLoop(restartCount, (finishedAt ? Date.parse(finishedAt) : nowMs) - Date.parse(startedAt))
}

/** Undefined if the verdict depends on the status of the member's container. */
function wholePodVerdict(pod: Pod, container: Container): PodVerdict | undefined {
  const { spec, status = {} } = pod
  const name = containerName(pod, container)
  if (!spec?.containers?.some((candidate) => candidate.name === name)) {
    const remedy = `Correct -c in exec. For the names, run: ${describeCommand(container)}`
    return { state: 'unknown', predicate: `has no container ${name ?? ''}`, remedy }
  }
  if (status.phase === 'Failed' && status.reason) {
    return { state: 'down', predicate: `has failed${detailsText(status.reason, status.message)}` }
  }
  return undefined
}

function containerVerdict(pod: Pod, container: Container, nowMs: number): PodVerdict {
  const { status = {} } = pod
  const { phase = '', containerStatuses = [] } = status
  const name = containerName(pod, container)
  const containerStatus = containerStatuses.find((candidate) => candidate.name === name)
  if (containerStatus?.state?.running !== undefined) return runningVerdict(pod, containerStatus, container, nowMs)
  if (containerStatus?.state?.terminated !== undefined) {
    return { state: 'down', ...afterExit('has exited', containerStatus, container) }
  }

  const waiting = containerStatus?.state?.waiting
  if (waiting?.reason === 'CrashLoopBackOff') {
    return { state: 'down', ...afterExit('is in CrashLoopBackOff', containerStatus!, container) }
  }
  if (waiting === undefined && !['Pending', 'Failed', 'Succeeded'].includes(phase)) {
    return { state: 'unknown', predicate: `reports no state for container ${name}` }
  }
  return waitingVerdict(status, waiting)
}

function runningVerdict(
  { metadata, spec }: Pod,
  containerStatus: ContainerStatus,
  container: Container,
  nowMs: number,
): PodVerdict {
  // The time stamp is the end of the grace period, at which a node that reports has killed the container.
  const isDeletionOverdue = Date.parse(metadata?.deletionTimestamp ?? '') < nowMs
  if (isDeletionOverdue) {
    return { state: 'unknown', predicate: `was deleted, but node ${spec?.nodeName} has not reported its end` }
  }
  const command = spec?.containers?.find(({ name }) => name === containerStatus.name)?.command
  if (command?.join(' ') === SLEEP.join(' ')) return { state: 'held', predicate: HELD_PREDICATE }
  if (lastExitOf(containerStatus) !== undefined && !containerStatus.ready) {
    return { state: 'running', ...afterExit('has restarted and is not ready', containerStatus, container) }
  }
  const remedy = `Read the server log: ${logsCommand(container).text}`
  return { state: 'running', predicate: `runs on node ${spec?.nodeName}`, remedy }
}

const lastExitOf = ({ state, lastState }: ContainerStatus): Termination | undefined =>
  state?.terminated ?? lastState?.terminated

/** Adds the details of the container's last exit, and the remedy for it. */
function afterExit(
  predicate: string,
  containerStatus: ContainerStatus,
  container: Container,
): Omit<PodVerdict, 'state'> {
  const exit = lastExitOf(containerStatus)
  const details = exit === undefined ? '' : terminationText(exit, containerStatus.restartCount)
  return { predicate: predicate + details, remedy: exitRemedy(containerStatus, container) }
}

function exitRemedy(containerStatus: ContainerStatus, container: Container): string {
  const exit = lastExitOf(containerStatus)
  const describe = describeCommand(container)
  if (exit?.reason === 'OOMKilled') {
    return `${MEMORY_LIMIT_REMEDY} For the limit, run: ${describe}`
  }
  if (exit?.exitCode === SIGTERM_EXIT_CODE || START_FAILURES.includes(exit?.reason ?? '')) {
    return `Check the probes, command and mounts of the container. For its events, run: ${describe}`
  }
  const isFromEarlierRun = exit && !containerStatus.state?.terminated
  const logs = isFromEarlierRun ? logsCommand(container, '--previous') : logsCommand(container)
  return `To find the cause and repair the data, see "${REPAIR_A_POD}". For the log, run: ${logs.text}`
}

/** Explains a container that has not started: by a stuck init container, by the scheduler, or by its own reason. */
function waitingVerdict(status: NonNullable<Pod['status']>, waiting: Cause | undefined): PodVerdict {
  const { phase, conditions = [], initContainerStatuses = [] } = status
  // The init containers after the one that is stuck wait with PodInitializing. A sidecar that works is ready.
  const init = initContainerStatuses.findLast(
    ({ ready, state }) => !ready && state?.terminated?.exitCode !== 0 && state?.waiting?.reason !== 'PodInitializing',
  )
  const initReason = init?.state?.running ? 'still running' : (init?.state?.waiting ?? init?.state?.terminated)?.reason
  const schedulingFailure = conditions.find(({ type, status: value }) => type === 'PodScheduled' && value === 'False')
  const { reason, message } = schedulingFailure ?? waiting ?? {}
  const details = initReason ? detailsText(`init container ${init!.name}: ${initReason}`) : detailsText(reason, message)
  return { state: 'down', predicate: `is ${phase === 'Running' ? 'waiting' : phase}${details}` }
}

export function terminationText({ reason, exitCode }: Termination, restarts = 0): string {
  const restartText = restarts > 0 && plural(restarts, 'restart')
  return detailsText(reason !== 'Error' && reason, `exit code ${exitCode}`, restartText)
}

/**
 * If the pod's StatefulSet exists, `exec` has the right namespace and the member is down. Otherwise `exec` is probably
 * wrong.
 */
export function judgeMissingPod(set: StatefulSet | undefined, container: Container, subject: string): PlatformState {
  const { command } = container
  const name = set?.metadata?.name
  const replicas = set?.spec?.replicas
  if (name === undefined || replicas === undefined) {
    const remedy = `Check the namespace (-n), context (--context) and pod name in exec. To list the pods there, run: ${command('get', 'pods').text}`
    return { state: 'missing', reason: `${subject} does not exist`, remedy }
  }
  const remedy =
    podIndex(container.name, set?.spec) < replicas
      ? `Its events say why it has not created the pod: ${command('describe', 'statefulset', name).text}`
      : 'Scale the StatefulSet to the size of the ensemble.'
  return {
    state: 'down',
    reason: `${subject} does not exist: StatefulSet ${name} is set to ${plural(replicas, 'replica')}`,
    remedy,
  }
}

const FORBIDDEN = /User "([^"]*)" cannot (\w+) resource "([^"]+)"(?:.* in the namespace "([^"]+)")?/

/** Undefined unless the error of kubectl is a denial by RBAC. */
export function forbiddenText(error: string): string | undefined {
  const [, user, verb, resource, namespace] = FORBIDDEN.exec(error) ?? []
  if (user === undefined) return undefined
  return `Forbidden: user ${user} may not ${verb} ${resource}${namespace ? ` in namespace ${namespace}` : ''}`
}

export function judgeForbidden(error: string, { command }: Container): PlatformState | undefined {
  const reason = forbiddenText(error)
  if (reason === undefined) return undefined
  return {
    state: 'unknown',
    reason,
    remedy: `${POD_PERMISSIONS} If the namespace is wrong, set -n in exec. To list your permissions, run: ${command('auth', 'can-i', '--list').text}`,
  }
}
