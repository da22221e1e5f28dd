/* Service discovery: Curator, Spring Cloud and Dubbo. */

import { textOf } from '../formats/txnlog/filter.ts'
import { groupBy } from '../support/group.ts'
import { hostText } from '../support/host-port.ts'
import type { Count } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import {
  type Age,
  ageOf,
  type Context,
  type Inspectable,
  type Module,
  parseValue,
  wholeSubtree,
} from './application.ts'
import { covered, partsOfRoot } from './coverage.ts'
import {
  CURATOR_INSTANCE,
  decodeName,
  isDubboUrl,
  OPENING_BRACE,
  parseProvider,
  type Registration,
} from './instances.ts'
import { distinctNodes, type TreeNode } from './node.ts'
import { MIN_INSTANCE_BYTES, type Survey } from './survey.ts'
import type { Value } from './values.ts'

export interface Instance extends Registration, Age {
  /** @description Null for a persistent registration. */
  readonly session: bigint | null
}

export interface Service {
  readonly path: string
  readonly name: string
  readonly recipe: string
  readonly instances: readonly Instance[]
  /** @description The number of registered consumers. Null except for Dubbo. */
  readonly consumers: Count | null
}

/** Detection reads a few values of each candidate directory, and fewer in a tree that has many. */
const PROBE_BUDGET = 4000
const MIN_PROBES = 2
const MAX_PROBES = 32
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\d{10})?$/
const DUBBO_PARTS = ['providers', 'consumers', 'configurators', 'routers']

export const services: Module<Service> = {
  find: async (survey) => [...(await findCuratorServices(survey)), ...findDubboServices(survey)],
  summarize({ instances }) {
    const disabledCount = instances.filter(({ enabled }) => !enabled).length
    return plural(instances.length, 'instance') + (disabledCount === 0 ? '' : `, ${disabledCount} disabled`)
  },
}

interface ServiceDirectory {
  readonly directory: TreeNode
  readonly recipe: string
}

async function findCuratorServices({ withDocuments, values }: Survey): Promise<readonly Inspectable<Service>[]> {
  const probesPerDirectory = Math.min(MAX_PROBES, Math.max(MIN_PROBES, Math.floor(PROBE_BUDGET / withDocuments.length)))
  const probes = withDocuments.flatMap((directory) => selectProbes(directory, probesPerDirectory))
  const servicesByNode = new Map<number, ServiceDirectory>()
  const paths = probes.map(({ path }) => path)
  await values.each(paths, (value, index) => {
    const { directory } = probes[index]!
    const recipe = servicesByNode.has(directory.number) ? undefined : detectRecipe(value, directory)
    if (recipe !== undefined) servicesByNode.set(directory.number, { directory, recipe })
  })
  addDamagedSiblings(servicesByNode)
  return [...servicesByNode.values()].map(({ directory, recipe }) => ({
    ...wholeSubtree('services', recipe, directory),
    running: directory.hasEphemeralChild(),
    read: (context) => readCuratorService(directory, recipe, context),
  }))
}

/** A service whose instances are all damaged is recognized by their names and by the services next to it. */
function addDamagedSiblings(servicesByNode: Map<number, ServiceDirectory>): void {
  const registries = new Map<number, ServiceDirectory>()
  for (const { directory, recipe } of servicesByNode.values()) {
    const { parent } = directory
    if (parent !== undefined && parent.path !== '/') registries.set(parent.number, { directory: parent, recipe })
  }
  for (const { directory: registry, recipe } of registries.values()) {
    for (const directory of registry.children()) {
      if (servicesByNode.has(directory.number) || directory.childCount === 0) continue
      const hasOtherNames = directory.someChild(({ name }) => !UUID.test(name))
      if (!hasOtherNames) servicesByNode.set(directory.number, { directory, recipe })
    }
  }
}

function selectProbes(
  directory: TreeNode,
  maxProbes: number,
): { readonly directory: TreeNode; readonly path: string }[] {
  const probes = []
  for (const child of directory.children()) {
    if (child.childCount > 0 || child.dataBytes < MIN_INSTANCE_BYTES) continue
    probes.push({ directory, path: child.path })
    if (probes.length === maxProbes) break
  }
  return probes
}

/** The fields that precede the payload. Captures the name of the service. */
const INSTANCE_START = /^\{"name":"([^"]*)","id":"[^"]*","address":[^,]*,"port":[^,]*,"sslPort":[^,]*,"payload"/

/** Returns the recipe if the value is an instance of the service that the directory is named after. */
function detectRecipe(value: Value, directory: TreeNode): string | undefined {
  if (!(value instanceof Uint8Array) || value[0] !== OPENING_BRACE) return undefined
  const text = textOf(value)
  if (!text.includes('"sslPort"') && !text.includes('"serviceType"')) return undefined
  const instance = CURATOR_INSTANCE.parse(value)
  if (instance !== null) return instance.service === directory.name ? instance.recipe : undefined
  // A truncated instance does not parse, so it is recognized by the prefix that Curator's serializer writes.
  const prefixMatch = INSTANCE_START.exec(text)
  return prefixMatch?.[1] === directory.name ? 'Curator discovery' : undefined
}

async function readCuratorService(directory: TreeNode, recipe: string, context: Context): Promise<Service> {
  const nodes = directory.sortedChildren().filter(({ childCount }) => childCount === 0)
  const values = await context.values.all(nodes.map(({ path }) => path))
  const parsedInstances = nodes.map((node, i) =>
    parseValue(context.report, node.path, values[i] as Value, CURATOR_INSTANCE),
  )
  const instances = parsedInstances.flatMap((instance, i) =>
    instance ? [describeInstance(instance.registration, nodes[i]!, context)] : [],
  )
  const service = { path: directory.path, name: directory.name, recipe, instances, consumers: null }
  const isComplete = !parsedInstances.includes(null)
  checkService(service, isComplete, context)
  return service
}

function findDubboServices(survey: Survey): readonly Inspectable<Service>[] {
  const directories = [...survey.named('providers'), ...survey.named('consumers')]
    .filter((category) => category.someChild(({ name }) => isDubboUrl(name)))
    .map((category) => category.parent!)
  return distinctNodes(directories).map((directory) => ({
    ...partsOfRoot('services', 'Dubbo', directory, DUBBO_PARTS, covered('providers consumers')),
    running: directory.childrenNamed(DUBBO_PARTS).some((category) => category.hasEphemeralChild()),
    read: async (context) => readDubboService(directory, context),
  }))
}

function readDubboService(directory: TreeNode, context: Context): Service {
  const providers = directory.child('providers')
  const nodes = providers?.sortedChildren() ?? []
  const instances = nodes.flatMap((node) => {
    const registration = parseProvider(node.name)
    if (registration !== null) return [describeInstance(registration, node, context)]
    // The name is not quoted, because a URL can contain a password.
    context.report.unparsable(providers!.path, 'only encoded provider URLs as children', node.name.length)
    return []
  })
  const consumers = directory.child('consumers')?.childCount ?? 0
  const service = { path: directory.path, name: decodeName(directory.name), recipe: 'Dubbo', instances, consumers }
  const isComplete = !providers?.unreadable && instances.length === nodes.length
  checkService(service, isComplete, context)
  return service
}

function describeInstance(registration: Registration, node: TreeNode, context: Context): Instance {
  return { ...registration, session: node.session, ...ageOf(node, context) }
}

/** `isComplete` is false if a registration could not be read, which might be an enabled instance. */
function checkService({ path, name, recipe, instances }: Service, isComplete: boolean, { report }: Context): void {
  if (isComplete && !instances.some(({ enabled }) => enabled)) {
    report.add('services.no-instances', 'warning', `service ${name} has no enabled instance`, { path })
  }
  // One Dubbo process can provide several versions of an interface on the same port, so its whole id is compared.
  const endpoint = ({ id, address, port, sslPort }: Instance): string | undefined => {
    if (recipe === 'Dubbo') return id
    return address === null || (port ?? sslPort) === null ? undefined : hostText(address, port ?? sslPort)
  }

  for (const [address, duplicates] of groupBy(instances, endpoint)) {
    if (duplicates.length === 1) continue
    const message = `${duplicates.length} instances of service ${name} are registered as ${address}`
    report.add('services.duplicate-address', 'warning', message, {
      path,
      evidence: { ids: duplicates.map(({ id }) => id) },
    })
  }
}
