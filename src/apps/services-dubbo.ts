/* Finds and reads Dubbo's interfaces. Each provider is a znode named `INTERFACE/providers/ENCODED_URL`. */

import type { Context, Inspectable } from './application.ts'
import { covered, partsOfRoot } from './coverage.ts'
import { decodeName, isDubboUrl, parseProvider } from './instances.ts'
import { distinctNodes, type TreeNode } from './node.ts'
import { checkService, describeInstance, type Service } from './service.ts'
import type { Survey } from './survey.ts'

const DUBBO_PARTS = ['providers', 'consumers', 'configurators', 'routers']

export function findDubboServices(survey: Survey): readonly Inspectable<Service>[] {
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
