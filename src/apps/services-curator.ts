/*
 * Finds and reads the services of Curator's discovery, which Spring Cloud and Dubbo 3 use too. A service is a directory
 * with one JSON znode for each instance. It can have any name, so it is recognized by the values of a few children, the
 * probes.
 */

import { textOf } from '../formats/txnlog/filter.ts'
import { type Context, type Inspectable, parseValue, wholeSubtree } from './application.ts'
import { CURATOR_INSTANCE, OPENING_BRACE } from './instances.ts'
import type { TreeNode } from './node.ts'
import { checkService, describeInstance, type Service } from './service.ts'
import { MIN_INSTANCE_BYTES, type Survey } from './survey.ts'
import type { Value } from './values.ts'

/** Detection reads a few values of each candidate directory, and fewer in a tree that has many. */
const PROBE_BUDGET = 4000
const MIN_PROBES = 2
const MAX_PROBES = 32
const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(\d{10})?$/

interface ServiceDirectory {
  readonly directory: TreeNode
  readonly recipe: string
}

export async function findCuratorServices({ withDocuments, values }: Survey): Promise<readonly Inspectable<Service>[]> {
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

function selectProbes(directory: TreeNode, maxProbes: number): { directory: TreeNode; path: string }[] {
  const documents = directory
    .children()
    .filter((child) => child.childCount === 0 && child.dataBytes >= MIN_INSTANCE_BYTES)
  return Array.from(documents.take(maxProbes), ({ path }) => ({ directory, path }))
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
