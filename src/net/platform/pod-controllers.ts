/* Finds the operators and GitOps controllers that would revert a change to a StatefulSet. */
import { type Refusal, refusal } from '../../support/change.ts'
import { nullOnFailure } from '../../support/errors.ts'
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
  /** Undefined if the resource does not show that. */
  reverts(resource: Resource): boolean | undefined
}

/** By the API group of the owner. */
const PAUSE_ANNOTATIONS: ReadonlyMap<string, string> = new Map([
  ['kafka.strimzi.io', 'strimzi.io/pause-reconciliation'],
  ['platform.confluent.io', 'platform.confluent.io/block-reconcile'],
])

function operators({ object, kubectl }: PodSet): readonly Controller[] {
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
      const paused = JSON.stringify({ spec: { clusterOperation: { reconciliationPaused: true } } })
      const pause = kubectl('patch', resource, '--type=merge', '-p', paused).text
      return { ...operator, pause, reverts: ({ spec }) => !spec?.clusterOperation?.reconciliationPaused }
    }
    return { ...operator, pause: 'kubectl scale deployment OPERATOR --replicas=0', reverts: () => undefined }
  })
}

/** The namespace in `exec` would override another one, but not --all-namespaces. */
function anywhere(resource: string, name: string, namespace: string | undefined): readonly string[] {
  const selector = `metadata.name=${name}${namespace === undefined ? '' : `,metadata.namespace=${namespace}`}`
  return [resource, '--all-namespaces', `--field-selector=${selector}`]
}

function argo({ annotations = {}, labels = {}, managedFields = [] }: Metadata): readonly Controller[] {
  // Before version 3, Argo CD tracks objects by a label that most charts also set.
  const hasApplied = managedFields.some(({ manager }) => manager?.startsWith('argocd'))
  const legacyLabel = hasApplied ? labels['app.kubernetes.io/instance'] : undefined
  const instanceLabel = labels['argocd.argoproj.io/instance'] ?? legacyLabel
  const application = annotations['argocd.argoproj.io/tracking-id']?.split(':')[0] ?? instanceLabel
  if (application === undefined) return []

  // The application is written as NAME or NAMESPACE_NAME.
  const parts = application.split('_')
  const controller: Controller = {
    name: `the Argo CD application ${parts.join('/')}`,
    query: anywhere('applications.argoproj.io', parts.at(-1)!, parts.at(-2)),
    pause: call('argocd', 'app', 'set', parts.join('/'), '--sync-policy', 'none'),
    reverts: ({ spec }) =>
      spec?.syncPolicy?.automated?.selfHeal === true && spec.syncPolicy.automated.enabled !== false,
  }
  return [controller]
}

function flux({ labels = {} }: Metadata): readonly Controller[] {
  const find = (kind: string, group: string, reverts: Controller['reverts']): readonly Controller[] => {
    const name = labels[`${group}/name`]
    const namespace = labels[`${group}/namespace`]
    if (name === undefined || namespace === undefined) return []
    const pause = call('flux', 'suspend', kind, name, '-n', namespace)
    return [{ name: `the Flux ${kind} ${name}`, query: anywhere(`${kind}s.${group}`, name, namespace), pause, reverts }]
  }
  const correctsDrift = ({ spec }: Resource): boolean => !spec?.suspend && spec?.driftDetection?.mode === 'enabled'
  return [
    ...find('kustomization', 'kustomize.toolkit.fluxcd.io', ({ spec }) => !spec?.suspend),
    ...find('helmrelease', 'helm.toolkit.fluxcd.io', correctsDrift),
  ]
}

export function controllersOf(set: PodSet): readonly Controller[] {
  const { metadata = {} } = set.object
  return metadata.annotations?.[PAUSED] === 'true' ? [] : [...operators(set), ...argo(metadata), ...flux(metadata)]
}

/** `resources` are those that the controller's query has found. Pure. */
export function revertRefusal(set: PodSet, controller: Controller, resources: readonly Resource[]): Refusal | null {
  const { name, pause } = controller
  const reverts = resources.length === 1 ? controller.reverts(resources[0]!) : undefined
  if (reverts === false) return null
  const risk = `revert the hold of StatefulSet ${set.name}`
  if (reverts) return refusal('hold', `${name} would ${risk}. To pause it, run: ${pause}`)
  const confirm = set.kubectl('annotate', `sts/${set.name}`, '--overwrite', `${PAUSED}=true`).text
  const why = `${name} may ${risk}, and zkops cannot see whether it is paused`
  return refusal('hold', `${why}. Pause it with "${pause}". To confirm that, run: ${confirm}`)
}

export async function controllerRefusal(set: PodSet, signal: AbortSignal): Promise<Refusal | null> {
  const get = async <T extends object>(...args: readonly string[]): Promise<readonly T[]> =>
    (await objectsFrom<T>(set.kubectl('get', ...args, '-o', 'json'), signal).catch(nullOnFailure)) ?? []
  const [object = set.object] = await get<PodSet['object']>(`sts/${set.name}`, '--show-managed-fields')
  for (const controller of controllersOf({ ...set, object })) {
    const refused = revertRefusal(set, controller, await get<Resource>(...controller.query))
    if (refused !== null) return refused
  }
  return null
}
