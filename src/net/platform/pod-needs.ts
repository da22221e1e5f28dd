/* The ConfigMaps, Secrets and claims without which a pod does not start, and whether they exist. */

import { lastLines } from '../remote/run.ts'
import type { Run } from './ask.ts'
import type { Container } from './container.ts'
import type { Pod, PodContainer, Reference, Source, Volume } from './kubernetes-objects.ts'
import { forbiddenText } from './pod-state.ts'

const RESOURCES = { ConfigMap: 'configmap', Secret: 'secret', claim: 'persistentvolumeclaim' } as const

export interface Need {
  readonly kind: keyof typeof RESOURCES
  readonly name: string
}

export type CheckedNeed = Need &
  (
    | { readonly state: 'present' | 'gone' }
    /** Kubernetes removes a deleted claim, and usually its data, when its pod ends. */
    | { readonly state: 'deleted' }
    | { readonly state: 'unknown'; readonly why: string }
  )

export const DELETED_CLAIM_REMEDY =
  'Take a backup before any pod ends. Then delete the pods yourself, one at a time, and wait until each has synced'

export const deletedClaimText = ({ name }: Need): string =>
  `claim ${name} is being deleted, and its data would end with the pod`

export const resourceOf = ({ kind, name }: Need): string => `${RESOURCES[kind]}/${name}`

const required = (kind: Need['kind'], reference: Reference | undefined): readonly Need[] =>
  reference?.name === undefined || reference.optional ? [] : [{ kind, name: reference.name }]

export const claimsOf = ({ spec }: Pod): readonly Need[] =>
  (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) => required('claim', { name: claim?.claimName }))

/** The kubelet ignores a volume that no container mounts. `pod` may be a template. */
export function configurationOf({ spec }: Pod): readonly Need[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  const mounted = containers.flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name))
  const sources = (spec?.volumes ?? []).filter(({ name }) => mounted.includes(name)).flatMap(volumeSources)
  return [...sources, ...containers.flatMap(variableSources)].flatMap(({ configMap, secret }) => [
    ...required('ConfigMap', configMap),
    ...required('Secret', secret),
  ])
}

const volumeSources = ({ projected, configMap, secret }: Volume): readonly Source[] =>
  projected?.sources ?? [{ configMap, secret: { ...secret, name: secret?.secretName } }]

const variableSources = ({ env = [], envFrom = [] }: PodContainer): readonly Source[] => [
  ...env.map(({ valueFrom }) => ({ configMap: valueFrom?.configMapKeyRef, secret: valueFrom?.secretKeyRef })),
  ...envFrom.map(({ configMapRef, secretRef }) => ({ configMap: configMapRef, secret: secretRef })),
]

/**
 * Checks all needs in one call, and returns them by `resourceOf`. It asks for a table, for which the API server sends no
 * data of a Secret. kubectl prints a row or an error for each object.
 */
export async function checkNeeds(
  needs: readonly Need[],
  kubectl: Container['command'],
  run: Run,
): Promise<ReadonlyMap<string, CheckedNeed>> {
  const byResource = new Map(needs.map((need) => [resourceOf(need), need]))
  if (byResource.size === 0) return new Map()
  const { text, problem, errors = '' } = await run(kubectl('get', ...byResource.keys(), '--no-headers', '--show-kind'))
  const rows = text.split('\n').map((row) => row.trim().split(/\s+/))

  function check(need: Need): CheckedNeed {
    const row = rows.find(([resource]) => resource === resourceOf(need))
    if (row !== undefined) return { ...need, state: row[1] === 'Terminating' ? 'deleted' : 'present' }
    const error = errors.split('\n').find((line) => line.includes(`${RESOURCES[need.kind]}s "${need.name}"`))
    if (error?.includes('(NotFound)')) return { ...need, state: 'gone' }
    const why = lastLines(error ?? problem ?? 'kubectl does not list it')
    return { ...need, state: 'unknown', why: forbiddenText(error ?? '') ?? why }
  }
  return new Map([...byResource].map(([resource, need]) => [resource, check(need)]))
}
