/*
 * A real Kubernetes cluster in one test host: the control plane, CoreDNS, and for each node a kubelet with containerd.
 * kube-proxy is a STAND-IN, and the images are built here in the layouts of the originals (files/kubernetes/images.sh).
 * No limit on memory or CPU and no NetworkPolicy is enforced.
 *
 *   await using cluster = await startCluster()
 *   await installChart(cluster)                 // or deployGenerated(cluster)
 *   await cluster.type('zkops health -c kubectl://zk-0')
 */
import { equal } from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { resolveRelease } from '../../../../src/sandbox/releases.ts'
import { type CliResult, ROOT } from '../../cli/run.ts'
import { kubernetesPrograms } from '../../programs/kubernetes.ts'
import { loggingFile } from '../deployments/install.ts'
import { DEPLOYMENTS } from '../deployments/table.ts'
import { IPTABLES } from '../engine.ts'
import type { Host } from '../host.ts'
import { type Network, PACKAGE, startNetwork } from '../network.ts'
import { debFiles } from '../packages.ts'
import { prepareRelease } from '../server.ts'
import { until } from '../until.ts'
import { startWitness, type Witness } from '../witness.ts'
import { Pod, podOf } from './pod.ts'

export interface ClusterOptions {
  /** Default: 3. Each generated pod needs a node of its own. */
  readonly nodes?: number
  /** The releases or release lines that are tags of the images `zookeeper` and `bitnami/zookeeper` (default: 3.9). */
  readonly tags?: readonly string[]
  /** Further mounts of the nodes. */
  readonly mounts?: Readonly<Record<string, string>>
  /** The package directory of the zkops under test. */
  readonly zkops?: string
}

type Variables = Readonly<Record<string, string>>

export interface Cluster extends AsyncDisposable {
  readonly network: Network
  /** The host of all nodes. `systemctl stop kubelet2` there stops the kubelet of node2. */
  readonly nodes: Host
  /** It has zkops and kubectl, but no route to the pods. */
  readonly operator: Host
  /** Runs a command line as the operator. ZKOPS_TEST_TRANSCRIPT names a file that records these. */
  shell(line: string, env?: Variables): Promise<CliResult>
  /** The same, but it expects the exit code, and returns both streams. */
  type(line: string, exitCode?: number, env?: Variables): Promise<string>
  /** Runs kubectl, and returns its standard output. */
  kubectl(args: string): Promise<string>
  /** Waits until the output of `kubectl get ARGS` matches. */
  shows(args: string, pattern: RegExp): Promise<void>
  /** Waits until all pods of the StatefulSet zk are updated and ready, and serve. */
  serving(namespace?: string): Promise<void>
  /** A pod whose claims are bound. */
  pod(name: string, namespace?: string): Promise<Pod>
  /** Starts a client that writes through these members of the StatefulSet zk in the default namespace. */
  startWitness(ids: readonly number[]): Promise<Witness>
}

const FILES = join(ROOT, 'test/helpers/hosts/files')
const PACKAGES = `containerd runc containernetworking-plugins ${IPTABLES}`.split(' ')
/** A rollout takes minutes, and each run of kubectl a tenth of a second of CPU time. */
const PATIENT = { timeoutMs: 600_000, longestPauseMs: 3000 }
const POD_ADDRESSES = '192.0.2.128/25'

export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  await using stack = new AsyncDisposableStack()
  const network = stack.use(await startNetwork())
  const hosts = await bootHosts(network, options)
  stack.move()
  return clusterOf(network, ...hosts)
}

async function bootHosts(
  network: Network,
  { nodes: count = 3, tags = ['3.9'], mounts, zkops = PACKAGE }: ClusterOptions,
): Promise<[nodes: Host, operator: Host]> {
  const programs = await kubernetesPrograms()
  for (const tag of tags) await prepareRelease(tag)
  const nodes = await network.start('cluster', {
    systemd: true,
    zkops,
    mounts: {
      ...Object.fromEntries(Object.entries(programs).map(([name, file]) => [`/usr/local/bin/${name}`, file])),
      '/usr/local/bin/pod-pid': join(FILES, 'kubernetes/pod-pid'),
      '/opt/kubernetes': join(FILES, 'kubernetes'),
      '/opt/kubernetes-packages': debFiles(PACKAGES),
      '/opt/engine': join(FILES, 'engine'),
      ...mounts,
    },
  })
  await nodes.write('/etc/bitnami-logback.xml', loggingFile(DEPLOYMENTS.bitnami.logging))
  // Tests give files back to the server by the name of its user.
  await nodes.must("sed -i -E '/^zookeeper:/s/:[0-9]+/:1000/g' /etc/passwd /etc/group")
  await Promise.all([
    nodes.must(`/opt/kubernetes/control-plane.sh ${nodes.address}`),
    nodes.must(`/opt/kubernetes/images.sh ${tags.map((tag) => `${tag}=${resolveRelease(tag)}`).join(' ')}`),
  ])
  await nodes.must(`/opt/kubernetes/nodes.sh ${nodes.address} ${count}`)

  const operator = await network.start('operator', { zkops, mounts: { '/usr/local/bin/kubectl': programs.kubectl } })
  await operator.must(`ip route add unreachable ${POD_ADDRESSES}`)
  await operator.write('.kube/config', await nodes.read('/etc/kubernetes/config'), 'admin')
  return [nodes, operator]
}

function clusterOf(network: Network, nodes: Host, operator: Host): Cluster {
  const kubectl = (args: string): Promise<string> => operator.must(`kubectl ${args}`, { user: 'admin' })
  async function shell(line: string, env: Variables = {}): Promise<CliResult> {
    const result = await operator.run(line, { user: 'admin', env })
    const { ZKOPS_TEST_TRANSCRIPT: transcript } = process.env
    if (transcript) appendFileSync(transcript, `$ ${line}\n${result.stdout}${result.stderr}[${result.exitCode}]\n`)
    return result
  }
  return {
    network,
    nodes,
    operator,
    shell,
    kubectl,
    async type(line, expected = 0, env = {}) {
      const { exitCode, stdout, stderr } = await shell(line, env)
      equal(exitCode, expected, `${line} exited with ${exitCode}\n${stdout}${stderr}`)
      return stdout + stderr
    },
    async shows(args, pattern) {
      const get = (): Promise<string> => kubectl(`get ${args} 2>&1 || :`)
      await until(
        async () => `kubectl get ${args} shows ${pattern}:\n${await get()}${await kubectl('events --types=Warning')}`,
        async () => pattern.test(await get()),
        PATIENT,
      )
    },
    async serving(namespace = 'default') {
      const state = () => kubectl(`-n ${namespace} get pods && kubectl -n ${namespace} events --types=Warning`)
      const query = "get sts/zk -o 'jsonpath={.metadata.generation} {.spec.replicas} {.status}'"
      await until(
        async () => `all pods serve:\n${await state()}`,
        async () => {
          const [, generation, replicas, json] = /^(\d+) (\d+) (.*)/.exec(await kubectl(`-n ${namespace} ${query}`))!
          const status = JSON.parse(json!)
          const counts = [status.replicas, status.readyReplicas, status.updatedReplicas]
          if (status.observedGeneration !== Number(generation) || counts.some((one) => one !== Number(replicas)))
            return false
          for (let ordinal = 0; ordinal < Number(replicas); ordinal++) {
            if ((await new Pod(nodes, namespace, `zk-${ordinal}`).mode()) === undefined) return false
          }
          return true
        },
        PATIENT,
      )
    },
    pod: (name, namespace = 'default') => podOf(nodes, namespace, name),
    startWitness: (ids) =>
      startWitness(network, ids, {
        prepare: async (host) =>
          void (await host.must(`sed -i '/ zk[0-9]/d' /etc/hosts && sed -i '/^hosts:/s/$/ dns/' /etc/nsswitch.conf &&
            echo 'nameserver ${nodes.address}' >/etc/resolv.conf`)),
      }),
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  }
}
