/* Three pods of the chart in a cluster of their own, saved as the ensemble prod, and the faults of their tests. */
import { expect } from 'vitest'
import { CLAIM, installChart } from './chart.ts'
import { type Cluster, type ClusterOptions, startCluster } from './cluster.ts'

/** Under OrderedReady, a new ensemble could never pass this probe, so it begins once a file exists. */
const QUORUM_PROBE = `[ -e ${CLAIM}/formed ] || exit 0; echo srvr | nc -w 2 localhost 2181 | grep Mode`
/** Like Pravega's, this entry point writes to the claim, so it fails if that is full. */
const WRITING_START = `date >"$(mktemp ${CLAIM}/start.XXXXXX)"; exec "$0"`

/** Runs BEFORE, and kills the process in VICTIM after a change whose arguments match KILL_AFTER. */
const KILLING_KUBECTL = `#!/bin/sh
PATH=\${PATH#*:}
case " $* " in *" config "*) exec kubectl "$@" ;; esac
eval "$BEFORE"
case " $* " in *" exec -i "* | *" --dry-run=server "*) exec kubectl "$@" ;; esac
kubectl "$@" || exit
if printf %s "$*" | grep -Eq -- "$KILL_AFTER"; then kill -9 "$VICTIM"; fi
`

/** The pods are ready only as part of a quorum. */
export async function startSavedChart(podManagementPolicy = 'Parallel', options?: ClusterOptions): Promise<Cluster> {
  await using stack = new AsyncDisposableStack()
  const cluster = stack.use(await startCluster(options))
  await installChart(cluster, {
    env: { ZOO_SNAPCOUNT: '1000', ZOO_PRE_ALLOC_SIZE: '256' },
    edit(spec) {
      const [container] = spec.template.spec.containers
      spec.podManagementPolicy = podManagementPolicy
      container.command = ['sh', '-ec', WRITING_START, ...container.command]
      container.readinessProbe = {
        exec: { command: ['bash', '-ec', QUORUM_PROBE] },
        periodSeconds: 3,
        timeoutSeconds: 5,
      }
    },
  })
  for (const ordinal of [0, 1, 2]) await (await cluster.pod(`zk-${ordinal}`)).must(`touch ${CLAIM}/formed`)
  await cluster.type('zkops config inventory init --connect kubectl://zk-0 --ensemble prod --execute')
  stack.move()
  return cluster
}

/** Empties an epoch file of these pods of the chart, kills their servers, and waits for the crash loops. */
export async function crash(cluster: Cluster, names: readonly string[], namespace = 'default'): Promise<void> {
  const pods = await Promise.all(names.map((name) => cluster.pod(name, namespace)))
  for (const pod of pods) await pod.must(`: >${CLAIM}/data/version-2/currentEpoch`)
  await Promise.all(pods.map((pod) => pod.kill()))
  for (const name of names) await cluster.shows(`-n ${namespace} pod ${name}`, /CrashLoopBackOff/)
}

/** Runs zkops, and kills it after a change by kubectl that matches `pattern`. `before` precedes each request. */
export async function killAfter(cluster: Cluster, pattern: string, command: string, before = ':'): Promise<void> {
  await cluster.operator.write('killing/kubectl', KILLING_KUBECTL, 'admin')
  const line = `chmod +x killing/kubectl; PATH=$PWD/killing:$PATH sh -c 'export VICTIM=$$; exec ${command}'; echo "exit $?"`
  const { stdout, stderr } = await cluster.shell(line, { KILL_AFTER: pattern, BEFORE: before })
  expect(stdout, `${pattern}\n${stderr}`).toMatch(/exit 137\n$/)
}
