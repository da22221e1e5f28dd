/* Fixes what a kubectl:// address leaves open: the context, the namespace, the pod of a StatefulSet and the container. */

import { type Scope, scopeText } from '../../config/inventory/scope.ts'
import { objectIn, runWithin } from '../../net/platform/ask.ts'
import { type Container, containerOf } from '../../net/platform/container.ts'
import type { Pod, StatefulSet } from '../../net/platform/kubernetes-objects.ts'
import { detailsText } from '../../net/platform/model.ts'
import { readScope } from '../../net/platform/read-scope.ts'
import { serverContainers } from '../../net/platform/server-container.ts'
import type { Output } from '../../net/remote/capture.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { hostAddressText, type PodAddress } from '../../support/host-address.ts'
import { quoted } from '../../support/shell-words.ts'
import { askNamed, executorOf } from './ask.ts'
import { candidatesIn } from './choose.ts'
import type { Search, Way } from './model.ts'

export const SET_AND_ORDINAL = /^(.+)-(\d+)$/

export interface PodRoute {
  /** It names a pod, and its context and namespace. It has a container only if the user named one. */
  readonly address: PodAddress
  readonly scope: Scope
  /** How to run a script in the server's container of a pod of the namespace. */
  wayTo(pod: string): Promise<Way>
  /** Undefined if kubectl shows no such StatefulSet. */
  statefulSet(name: string): Promise<StatefulSet | undefined>
}

function kubectlExec({ context, namespace, container }: Partial<PodAddress>, { sudo }: Search): string {
  const option = (flag: string, value: string | undefined): string => (value ? ` ${flag} ${quoted(value)}` : '')
  const kubectl = `${sudo ? 'sudo -n ' : ''}kubectl${option('--context', context)}${option('-n', namespace)}`
  return `${kubectl} exec -i {pod}${option('-c', container)} -- sh -c`
}

function wayOf(address: PodAddress, search: Search): Way {
  const { pod } = address
  const name = hostAddressText({ ...address, context: undefined, container: undefined })
  return { name, exec: kubectlExec(address, search), host: pod, pod }
}

const entered = (address: PodAddress, search: Search): Container => containerOf(executorOf(wayOf(address, search)))!

const setNameOf = (pod: string): string | undefined => SET_AND_ORDINAL.exec(pod)?.[1]

/** Throws `server.refused` if the address names nothing, and `usage` if the server's container is unknown. */
export async function resolvePodAddress(typed: PodAddress, search: Search): Promise<PodRoute> {
  const run = runWithin({ timeoutMs: execTimeoutMs(search.timeoutMs), signal: search.signal })
  const { scope, defaultNamespace } = await readScope(entered(typed, search), run)
  const scoped = { ...typed, context: scope.context, namespace: scope.namespace }
  const kubectl = entered(scoped, search).command
  const outputs = new Map<string, Promise<Output>>()
  const get = (kind: string, name: string): Promise<Output> =>
    outputs.getOrInsertComputed(`${kind}/${name}`, () => run(kubectl('get', kind, name, '-o', 'json')))
  const statefulSet = async (name: string | undefined): Promise<StatefulSet | undefined> =>
    name === undefined ? undefined : objectIn(await get('statefulset', name))

  async function podNamed(name: string): Promise<string> {
    if (!(await get('pod', name)).problem?.includes('(NotFound)')) return name
    const [namedSet, owner] = await Promise.all([statefulSet(name), statefulSet(setNameOf(name))])
    if (namedSet !== undefined) return `${name}-${namedSet.spec?.ordinals?.start ?? 0}`
    if (owner !== undefined) return name
    throw new ZkopsError('server.refused', `pod ${name}${detailsText(scopeText(scope))} does not exist`, {
      hint: `Name a pod or StatefulSet of this namespace. To list the pods, run: ${kubectl('get', 'pods').text}`,
    })
  }

  async function findContainer(pod: string): Promise<string | undefined> {
    const object = objectIn(await get('pod', pod)) ?? (await statefulSet(setNameOf(pod)))?.spec?.template
    return object && chooseContainer(object, { ...scoped, pod }, search)
  }

  const address = { ...scoped, pod: await podNamed(typed.pod) }
  // The pods of one StatefulSet have the same containers.
  const groupOf = (pod: string): string => setNameOf(pod) ?? pod
  const containers = new Map<string, Promise<string | undefined | null>>([
    [groupOf(address.pod), Promise.resolve(typed.container ?? (await findContainer(address.pod)))],
  ])
  // Without a namespace in the address, earlier releases had none in `exec`.
  const unpinnedExec = kubectlExec(scope.namespace === defaultNamespace ? {} : { namespace: typed.namespace }, search)
  async function wayTo(pod: string): Promise<Way> {
    const container = await containers.getOrInsertComputed(groupOf(pod), () =>
      findContainer(pod).catch(nullUnlessFatal),
    )
    return { ...wayOf({ ...address, pod, container: container ?? undefined }, search), unpinnedExec }
  }
  return { address, scope, wayTo, statefulSet }
}

/** Throws `usage` if several containers may be the server's. */
async function chooseContainer(pod: Pod, address: PodAddress, search: Search): Promise<string | undefined> {
  const names = pod.spec?.containers?.map(({ name }) => name) ?? []
  if (names.length < 2) return names[0]
  const showsServer = async (container: string): Promise<boolean> => {
    const report = await askNamed(wayOf({ ...address, container }, search), search).catch(nullUnlessFatal)
    return report !== null && candidatesIn(report).some(({ process }) => process !== undefined)
  }
  const sightings = await Promise.all(names.map(showsServer))
  const candidates = serverContainers(
    pod,
    names.filter((_, i) => sightings[i]),
  )
  if (candidates.length === 1) return candidates[0]

  const lines = candidates.map((container) => `  --connect ${quoted(hostAddressText({ ...address, container }))}`)
  throw new ZkopsError('usage', `cannot tell which container of pod ${address.pod} is that of the server`, {
    hint: ['Pass one of these:', ...lines].join('\n'),
  })
}
