/* Judges a member by the objects that kubectl prints. The functions are pure. */
import { plural } from '../../support/plural.ts'
import { type Container, logsCommand } from './container.ts'
import { detailsText, type PlatformState, POD_PERMISSIONS, REPAIR_A_POD } from './model.ts'

interface Cause {
  readonly reason?: string
  readonly message?: string
}

type Termination = Cause & { readonly exitCode?: number }

interface ContainerStatus {
  readonly name: string
  readonly ready?: boolean
  readonly restartCount?: number
  readonly state?: {
    readonly running?: { readonly startedAt?: string }
    readonly waiting?: Cause
    readonly terminated?: Termination
  }
  readonly lastState?: { readonly terminated?: Termination }
}

export interface Metadata {
  readonly name?: string
  readonly namespace?: string
  readonly deletionTimestamp?: string
  readonly annotations?: Readonly<Record<string, string>>
  readonly labels?: Readonly<Record<string, string>>
  readonly generation?: number
  readonly managedFields?: readonly { readonly manager?: string }[]
  readonly ownerReferences?: readonly { readonly apiVersion?: string; readonly kind: string; readonly name: string }[]
}

export interface PodContainer {
  readonly name: string
  readonly command?: readonly string[]
  readonly env?: readonly { readonly name: string; readonly value?: string }[]
  readonly readinessProbe?: object
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[]
}

export interface Pod {
  readonly metadata?: Metadata
  readonly spec?: {
    readonly nodeName?: string
    readonly containers?: readonly PodContainer[]
    readonly volumes?: readonly { readonly name: string }[]
  }
  readonly status?: Cause & {
    readonly phase?: string
    readonly conditions?: readonly (Cause & { readonly type: string; readonly status: string })[]
    readonly containerStatuses?: readonly ContainerStatus[]
    readonly initContainerStatuses?: readonly ContainerStatus[]
  }
}

export interface StatefulSet {
  readonly metadata?: Metadata
  readonly spec?: {
    readonly replicas?: number
    readonly ordinals?: { readonly start?: number }
    readonly podManagementPolicy?: string
    readonly updateStrategy?: { readonly type?: string }
    readonly template?: Pod
  }
  readonly status?: { readonly observedGeneration?: number; readonly updateRevision?: string }
}

/** The output of `kubectl config view --minify`. */
export interface KubeConfig {
  readonly contexts?: readonly { readonly name?: string; readonly context?: { readonly namespace?: string } }[]
}

const SIGTERM_EXIT_CODE = 143
const START_FAILURES = ['StartError', 'ContainerCannotRun']

/** Names the namespace and context too, because `exec` may take them from a kubeconfig that has been switched. */
export function podText({ name, options }: Container, config: KubeConfig | undefined): string {
  const current = config?.contexts?.[0]
  const namespace = options.namespace ?? (current && (current.context?.namespace || 'default'))
  return `pod ${name}${detailsText(namespace && `namespace ${namespace}`, current?.name && `context ${current.name}`)}`
}

/** The container of the pod that `exec` enters. */
export function containerName({ metadata, spec }: Pod, { options }: Container): string | undefined {
  const names = spec?.containers?.map(({ name }) => name) ?? []
  const preferred = metadata?.annotations?.['kubectl.kubernetes.io/default-container']
  return options.container ?? names.find((one) => one === preferred) ?? names[0]
}

/** `subject` is the result of `podText`. */
export function judgePod(pod: Pod, container: Container, subject: string, nowMs: number = Date.now()): PlatformState {
  const { metadata, spec, status = {} } = pod
  const { phase, conditions = [], containerStatuses = [], initContainerStatuses = [] } = status
  const describe = container.command('describe', 'pod', container.name).text
  const result = (state: PlatformState['state'], what: string, remedy?: string): PlatformState => ({
    state,
    reason: `${subject} ${what}`,
    remedy: remedy ?? `For the events of the pod, run: ${describe}`,
  })
  const name = containerName(pod, container)
  if (!spec?.containers?.some((one) => one.name === name)) {
    return result('unknown', `has no container ${name ?? ''}`, `Correct -c in exec. For the names, run: ${describe}`)
  }
  // The containers of a node that has lost the API server keep running.
  if (phase === 'Unknown' || status.reason === 'NodeLost') {
    return result('unknown', `is on node ${spec?.nodeName}, which does not report`)
  }
  if (phase === 'Failed' && status.reason) {
    return result('down', `has failed${detailsText(status.reason, status.message)}`)
  }
  const own = containerStatuses.find((one) => one.name === name)
  const { running, waiting, terminated } = own?.state ?? {}
  const exit = terminated ?? own?.lastState?.terminated
  const exitText = exit === undefined ? '' : terminationText(exit, own?.restartCount)
  const logs = logsCommand(container, ...(terminated || !exit ? [] : ['--previous'])).text
  const afterExit =
    exit?.reason === 'OOMKilled'
      ? `Raise the memory limit of the container, or lower the heap. For the limit, run: ${describe}`
      : exit?.exitCode === SIGTERM_EXIT_CODE || START_FAILURES.includes(exit?.reason ?? '')
        ? `Check the probes, command and mounts of the container. For its events, run: ${describe}`
        : `To find the cause and repair the data, see "${REPAIR_A_POD}". For the log, run: ${logs}`
  if (running !== undefined) {
    // The time stamp is the end of the grace period, at which a node that reports has killed the container.
    if (Date.parse(metadata?.deletionTimestamp ?? '') < nowMs) {
      return result('unknown', `was deleted, but node ${spec.nodeName} has not reported its end`)
    }
    if (exit !== undefined && !own!.ready) {
      return result('running', `has restarted and is not ready${exitText}`, afterExit)
    }
    return result('running', `runs on node ${spec?.nodeName}`, `Read the server log: ${logsCommand(container).text}`)
  }
  if (terminated !== undefined) return result('down', `has exited${exitText}`, afterExit)
  if (waiting?.reason === 'CrashLoopBackOff') return result('down', `is in CrashLoopBackOff${exitText}`, afterExit)
  if (waiting === undefined && phase !== 'Pending' && phase !== 'Failed' && phase !== 'Succeeded') {
    return result('unknown', `reports no state for container ${name}`)
  }
  // The init containers after the one that is stuck wait with PodInitializing. A sidecar that works is ready.
  const init = initContainerStatuses.findLast(
    ({ ready, state }) => !ready && state?.terminated?.exitCode !== 0 && state?.waiting?.reason !== 'PodInitializing',
  )
  const initReason = init?.state?.running ? 'still running' : (init?.state?.waiting ?? init?.state?.terminated)?.reason
  const unscheduled = conditions.find(({ type, status: value }) => type === 'PodScheduled' && value === 'False')
  const { reason, message } = unscheduled ?? waiting ?? {}
  const details = initReason ? detailsText(`init container ${init!.name}: ${initReason}`) : detailsText(reason, message)
  return result('down', `is ${phase === 'Running' ? 'waiting' : phase}${details}`)
}

function terminationText({ reason, exitCode }: Termination, restarts = 0): string {
  const restartText = restarts > 0 && plural(restarts, 'restart')
  return detailsText(reason !== 'Error' && reason, `exit code ${exitCode}`, restartText)
}

/** The StatefulSet of a pod that does not exist shows that `exec` looks in a namespace where the pod belongs. */
export function judgeMissingPod(set: StatefulSet | undefined, { command }: Container, subject: string): PlatformState {
  const name = set?.metadata?.name
  const replicas = set?.spec?.replicas
  if (name === undefined || replicas === undefined) {
    const remedy = `Check the namespace (-n), context (--context) and pod name in exec. To list the pods there, run: ${command('get', 'pods').text}`
    return { state: 'missing', reason: `${subject} does not exist`, remedy }
  }
  return {
    state: 'down',
    reason: `${subject} does not exist: StatefulSet ${name} is set to ${plural(replicas, 'replica')}`,
    remedy: `Scale the StatefulSet to the size of the ensemble. If it has that size, check its events: ${command('describe', 'statefulset', name).text}`,
  }
}

const FORBIDDEN = /User "([^"]*)" cannot (\w+) resource "([^"]+)"(?:.* in the namespace "([^"]+)")?/

/** Undefined unless the error of kubectl is a denial by RBAC. */
export function judgeForbidden(error: string, { command }: Container): PlatformState | undefined {
  const [, user, verb, resource, namespace] = FORBIDDEN.exec(error) ?? []
  if (user === undefined) return undefined
  return {
    state: 'unknown',
    reason: `Forbidden: user ${user} may not ${verb} ${resource}${namespace ? ` in namespace ${namespace}` : ''}`,
    remedy: `${POD_PERMISSIONS} If the namespace is wrong, set -n in exec. To list your permissions, run: ${command('auth', 'can-i', '--list').text}`,
  }
}
