/* The generated StatefulSet in a real cluster as a site. */
import { createOpensslCa } from '../helpers/certificates/quorum-tls.ts'
import type { CliResult } from '../helpers/cli/run.ts'
import { PLAIN_PORT } from '../helpers/hosts/client-tls.ts'
import { controlsOf } from '../helpers/hosts/controls.ts'
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import { type Cluster, startCluster } from '../helpers/hosts/kubernetes/cluster.ts'
import { deployGenerated } from '../helpers/hosts/kubernetes/generated.ts'
import { addOtherContext } from '../helpers/hosts/kubernetes/other-context.ts'
import type { Pod } from '../helpers/hosts/kubernetes/pod.ts'
import { until } from '../helpers/hosts/until.ts'
import type { Site, SiteLayout } from './operator-site.ts'

const IDS = [1, 2, 3]

const unsupported = (): never => {
  throw new Error('this fault cannot be injected into a pod')
}

/** A member stays down while the kubelet of its node is stopped, so that a fault can change its volumes. */
function ensembleOf(cluster: Cluster, pods: ReadonlyMap<number, Pod>): HostEnsemble {
  const podOf = (id: number): Pod => pods.get(id)!
  const fieldOf = (id: number, path: string) =>
    cluster.kubectl(`get pod ${podOf(id).name} --ignore-not-found -o 'jsonpath={${path}}'`)
  const kubeletOf = async (id: number) => (await fieldOf(id, '.spec.nodeName')).replace('node', 'kubelet')
  const containers = new Map(IDS.map((id) => [id, new Set<string>()]))
  const starts = async (id: number): Promise<number> =>
    containers.get(id)!.add(await fieldOf(id, '.status.containerStatuses[0].containerID')).size
  async function start(id: number): Promise<void> {
    const before = await starts(id)
    await cluster.nodes.must(`systemctl reset-failed && systemctl start ${await kubeletOf(id)}`)
    await until('the container starts', async () => (await starts(id)) > before)
  }
  return {
    ...controlsOf(cluster.network, cluster.operator, pods, IDS),
    async stop(...ids) {
      for (const id of ids) await cluster.nodes.must(`systemctl stop ${await kubeletOf(id)}`)
      await Promise.all(ids.map((id) => podOf(id).kill()))
    },
    start: async (...ids) => void (await Promise.all(ids.map(start))),
    starts,
    log: (id) => cluster.kubectl(`logs ${podOf(id).name} || :`),
    signal: unsupported,
    writeInventory: unsupported,
    startJoiner: unsupported,
    addHost: unsupported,
  }
}

export async function deployPods(layout: SiteLayout, zkops: string): Promise<Site> {
  await using stack = new AsyncDisposableStack()
  const cluster = stack.use(await startCluster({ zkops }))
  const { shell } = cluster
  await deployGenerated(cluster, 3, `--set snapCount=${layout.snapCount} --set autopurge.purgeInterval=0`)
  const pods = new Map(await Promise.all(IDS.map(async (id) => [id, await cluster.pod(`zk-${id - 1}`)] as const)))
  const ensemble = ensembleOf(cluster, pods)
  const witness = await cluster.startWitness(IDS)
  const address = `kubectl://zk-${layout.route.entry - 1}`
  const isSaved = layout.route.via === 'inventory'
  if (isSaved) await cluster.type(`zkops init ${address} --execute`)
  const bystander = await addOtherContext(cluster)
  // Only an address that the operator types means the current context.
  const switched = (line: string): Promise<CliResult> => bystander.during(() => shell(line))
  const authority = stack.use(createOpensslCa())
  const resources = stack.move()
  return {
    layout,
    ensemble,
    witness,
    authority,
    ports: [PLAIN_PORT],
    bystander,
    terminalAt: () => ({
      shell: switched,
      zkops: (args) => (isSaved ? switched(`zkops ${args}`) : shell(`zkops ${args} --connect ${address}`)),
    }),
    connectionFlags: '--timeout 20s',
    loginOn: unsupported,
    kill: ensemble.stop,
    isRunning: (id) => pods.get(id)!.isRunning(),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  }
}
