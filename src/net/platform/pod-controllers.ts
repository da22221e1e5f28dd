/* Finds the operators and GitOps controllers that would revert a change to a StatefulSet. */
import { type Refusal, refusal } from '../../support/change.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import type { Metadata } from './kubernetes-objects.ts'
import { objectsFrom, PAUSED, type PodSet } from './pod-set.ts'

/** The custom resource that tells a controller what to do. */
interface Resource {
  readonly metadata?: Metadata
  readonly spec?: {
    readonly suspend?: boolean
    readonly driftDetection?: { readonly mode?: string }
    readonly syncPolicy?: { readonly automated?: { readonly selfHeal?: boolean; readonly enabled?: boolean } }
    readonly clusterOperation?: { readonly reconciliationPaused?: boolean }
  }
}

export interface Controller {
  readonly name: string
  /** The arguments of `kubectl get` for its resource. */
  readonly query: readonly string[]
  /** The command that pauses it. */
  readonly pause: string
  /** Whether the controller would revert a change. Undefined if its resource does not show whether it is paused. */
  reverts(resource: Resource): boolean | undefined
}

/** The annotation that pauses an operator, by the API group of the StatefulSet's owner. */
const PAUSE_ANNOTATIONS: ReadonlyMap<string, string> = new Map([
  ['kafka.strimzi.io', 'strimzi.io/pause-reconciliation'],
  ['platform.confluent.io', 'platform.confluent.io/block-reconcile'],
])

function findOperators({ object, kubectl }: PodSet): readonly Controller[] {
  return (object.metadata?.ownerReferences ?? []).map((owner): Controller => {
    const group = /^(.*)\//.exec(owner.apiVersion ?? '')?.[1] ?? ''
    const resource = `${owner.kind.toLowerCase()}.${group}/${owner.name}`
    const operator = { name: `the operator of ${owner.kind} ${owner.name}`, query: [resource] }
    const annotation = PAUSE_ANNOTATIONS.get(group)
    if (annotation !== undefined) {
      const pause = kubectl('annotate', resource, '--overwrite', `${annotation}=true`).text
      return { ...operator, pause, reverts: ({ metadata }) => metadata?.annotations?.[annotation] !== 'true' }
    }
    if (group === 'zookeeper.stackable.tech') {
      const pausePatch = JSON.stringify({ spec: { clusterOperation: { reconciliationPaused: true } } })
      const pause = kubectl('patch', resource, '--type=merge', '-p', pausePatch).text
      return { ...operator, pause, reverts: ({ spec }) => !spec?.clusterOperation?.reconciliationPaused }
    }
    return { ...operator, pause: 'kubectl scale deployment OPERATOR --replicas=0', reverts: () => undefined }
  })
}

/** A namespace in the member's `exec` would override `--namespace`, so this searches all namespaces with a selector. */
function queryAcrossNamespaces(resource: string, name: string, namespace: string | undefined): readonly string[] {
  const selector = `metadata.name=${name}${namespace === undefined ? '' : `,metadata.namespace=${namespace}`}`
  return [resource, '--all-namespaces', `--field-selector=${selector}`]
}

function findArgoApplications({ annotations = {}, labels = {}, managedFields = [] }: Metadata): readonly Controller[] {
  // Before version 3, Argo CD tracks objects by a label that most charts also set. That label therefore counts only if
  // Argo CD manages a field of the object.
  const isAppliedByArgo = managedFields.some(({ manager }) => manager?.startsWith('argocd'))
  const legacyLabel = isAppliedByArgo ? labels['app.kubernetes.io/instance'] : undefined
  const instanceLabel = labels['argocd.argoproj.io/instance'] ?? legacyLabel
  const application = annotations['argocd.argoproj.io/tracking-id']?.split(':')[0] ?? instanceLabel
  if (application === undefined) return []

  // The application is written as NAME or NAMESPACE_NAME.
  const parts = application.split('_')
  const controller: Controller = {
    name: `the Argo CD application ${parts.join('/')}`,
    query: queryAcrossNamespaces('applications.argoproj.io', parts.at(-1)!, parts.at(-2)),
    pause: call('argocd', 'app', 'set', parts.join('/'), '--sync-policy', 'none'),
    reverts: ({ spec }) =>
      spec?.syncPolicy?.automated?.selfHeal === true && spec.syncPolicy.automated.enabled !== false,
  }
  return [controller]
}

function findFluxControllers({ labels = {} }: Metadata): readonly Controller[] {
  const findByLabels = (kind: string, group: string, reverts: Controller['reverts']): readonly Controller[] => {
    const name = labels[`${group}/name`]
    const namespace = labels[`${group}/namespace`]
    if (name === undefined || namespace === undefined) return []
    const pause = call('flux', 'suspend', kind, name, '-n', namespace)
    return [
      {
        name: `the Flux ${kind} ${name}`,
        query: queryAcrossNamespaces(`${kind}s.${group}`, name, namespace),
        pause,
        reverts,
      },
    ]
  }
  const correctsDrift = ({ spec }: Resource): boolean => !spec?.suspend && spec?.driftDetection?.mode === 'enabled'
  return [
    ...findByLabels('kustomization', 'kustomize.toolkit.fluxcd.io', ({ spec }) => !spec?.suspend),
    ...findByLabels('helmrelease', 'helm.toolkit.fluxcd.io', correctsDrift),
  ]
}

/** The controllers that manage the StatefulSet. Empty if the user has confirmed by annotation that they are paused. */
export function controllersOf(set: PodSet): readonly Controller[] {
  const { metadata = {} } = set.object
  return metadata.annotations?.[PAUSED] === 'true'
    ? []
    : [...findOperators(set), ...findArgoApplications(metadata), ...findFluxControllers(metadata)]
}

/**
 * Refuses unless the controller is known not to revert changes. `resources` are the results of its query. Without
 * exactly one result, its behaviour is unknown.
 */
export function revertRefusal(set: PodSet, controller: Controller, resources: readonly Resource[]): Refusal | null {
  const { name, pause } = controller
  const reverts = resources.length === 1 ? controller.reverts(resources[0]!) : undefined
  if (reverts === false) return null
  const risk = `revert the hold of StatefulSet ${set.name}`
  if (reverts) return refusal('hold', `${name} would ${risk}. To pause it, run: ${pause}`)
  const confirmCommand = set.kubectl('annotate', `sts/${set.name}`, '--overwrite', `${PAUSED}=true`).text
  const why = `${name} may ${risk}, and zkops cannot see whether it is paused`
  return refusal('hold', `${why}. Pause it with "${pause}". To confirm that, run: ${confirmCommand}`)
}

/** The refusal for the first controller that may revert a change, or null if there is none. */
export async function controllerRefusal(set: PodSet, signal: AbortSignal): Promise<Refusal | null> {
  const get = async <T extends object>(...args: readonly string[]): Promise<readonly T[]> =>
    (await objectsFrom<T>(set.kubectl('get', ...args, '-o', 'json'), signal).catch(nullUnlessFatal)) ?? []
  // kubectl omits `managedFields` by default, so the StatefulSet is read again with them.
  const [object = set.object] = await get<PodSet['object']>(`sts/${set.name}`, '--show-managed-fields')
  for (const controller of controllersOf({ ...set, object })) {
    const refused = revertRefusal(set, controller, await get<Resource>(...controller.query))
    if (refused !== null) return refused
  }
  return null
}
