/* A chart or an operator that writes zoo.cfg derives the server list from its replica count, so reconfig is not the way. */

import type { Target } from '../config/inventory/target.ts'
import { memberHost } from '../hosts/member-host.ts'
import { configPathOf } from '../hosts/survey/locate.ts'
import { containerOf } from '../net/platform/container.ts'
import { type Refusal, refusal } from '../support/change.ts'
import { nullUnlessFatal } from '../support/errors.ts'
import { factOf, factsScript, regenerationOf } from './config-source.ts'

/** Where the chart or operator of each image has its replica count. */
const REPLICA_SETTINGS: Readonly<Record<string, string>> = {
  bitnami: "the chart's value replicaCount",
  confluent: "the chart's value servers",
  pravega: 'spec.replicas of the ZookeeperCluster resource',
  pulsar: "the chart's value zookeeper.replicaCount",
  strimzi: 'spec.zookeeper.replicas of the Kafka resource',
}

/** The StatefulSet of `config generate` has its files here, and changes its members with reconfig. */
const GENERATED_SOURCE = /^\/zkops\//

/** Asks one pod after the other until one answers. Null unless the members are pods of such a chart. */
export async function findChartRefusal(
  { servers }: Pick<Target, 'servers'>,
  signal: AbortSignal,
): Promise<Refusal | null> {
  for (const server of servers.filter((candidate) => containerOf(candidate)?.tool === 'kubectl')) {
    const config = await configPathOf(server, signal).catch(nullUnlessFatal)
    if (!config) continue
    const output = await memberHost(server.exec, server, signal).run(factsScript(config)).catch(nullUnlessFatal)
    if (output !== null) return chartRefusal(output.stdout.toString())
  }
  return null
}

/** `facts` is the output of `factsScript` in a pod. Pure. */
export function chartRefusal(facts: string): Refusal | null {
  const isRecreated = true
  const isGenerated = GENERATED_SOURCE.test(factOf(facts, 'source') ?? '')
  if (isGenerated || regenerationOf(facts, isRecreated) === undefined) return null
  const setting = REPLICA_SETTINGS[factOf(facts, 'image') ?? ''] ?? 'the replica count and the server list'
  const sentences = [
    'the chart, operator or manifest of this StatefulSet writes zoo.cfg and owns the membership',
    'Take a backup first',
    `Change ${setting} by one at a time, because a larger step can give two leaders, and do not use "kubectl scale"`,
    'A rolling update can lose the quorum, so restart the pods as "zkops help kubernetes" describes',
    'Before and after each step, check that all members are in sync with "zkops health check"',
  ]
  return refusal('regenerated', sentences.join('. '))
}
