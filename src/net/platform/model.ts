/* What Kubernetes or a container engine reports about a member. */

export interface PlatformState {
  /**
   * @description down: the container does not run. missing: it does not exist where exec looks for it, which a wrong
   * namespace or context also explains. held: zkops has replaced the server of a pod with sleep. running: says nothing
   * about the server in it.
   */
  readonly state: 'down' | 'held' | 'missing' | 'running' | 'unknown'
  /** @description The platform keeps restarting the container, which may be running at this moment. */
  readonly isCrashLoop?: true
  /** @description The kubelet of the pod's node does not respond. */
  readonly isNodeSilent?: true
  /** @description The member is down because its container or pod does not exist. */
  readonly isMissing?: true
  readonly reason: string
  readonly remedy: string
}

/** Whether the platform shows that the server has no process. */
export const isKnownDown = (platform: PlatformState | undefined): boolean =>
  platform?.state === 'down' || platform?.state === 'held'

/** The command of a held pod. Older versions of BusyBox reject "infinity". */
export const SLEEP = ['sleep', '2147483647']

export const REPAIR_A_POD = 'zkops help kubernetes'
export const MEMORY_LIMIT_REMEDY = 'Raise the memory limit of the container, or lower the heap.'
export const POD_READ_PERMISSIONS =
  'allow get on pods, statefulsets, configmaps, secrets and persistentvolumeclaims, and list on endpointslices and events'
export const POD_PERMISSIONS =
  'Get access in this namespace: get on pods and pods/log, and create and get on pods/exec.'

const MAX_DETAIL = 200

/** Formats the details that are present in parentheses. A message of the platform can be long and have several lines. */
export function detailsText(...details: readonly unknown[]): string {
  const present = details.flatMap((detail) =>
    typeof detail === 'string' && detail.trim() !== '' ? [detail.trim()] : [],
  )
  const short = present.map((detail) =>
    detail.replace(/\s+/g, ' ').replace(new RegExp(`(?<=^.{${MAX_DETAIL}}).+`), '…'),
  )
  return short.length === 0 ? '' : ` (${short.join(', ')})`
}
