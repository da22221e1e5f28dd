/* One chart under two contexts, and a chart whose first container is a sidecar, in a real cluster. */
import { expect, test } from 'vitest'
import { type ChartValues, CLAIM, installChart } from '../../helpers/hosts/kubernetes/chart.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { crash, killAfter } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const OPTIONS = { timeout: 1_800_000 }
const SIDECAR = 'sidecar'
/** The changes of a hold and a release, in their order. */
const STEPS = [
  ...['annotate', 'OnDelete', '"sleep"', 'delete pod', 'original-containers":null'],
  ...['delete pod .*--now', 'patch .*"RollingUpdate"'],
]

/** Makes b the current context as soon as zkops contacts a cluster, so that each later step follows a switch. */
const SWITCH = 'if mkdir "switched.$VICTIM" 2>/dev/null; then kubectl config use-context b >/dev/null; fi'

/** Installs the chart once for each name, in a namespace and under a context of that name. The first one is current. */
async function installCharts(names: readonly string[], values: ChartValues = {}) {
  await using stack = new AsyncDisposableStack()
  const cluster = stack.use(await startCluster({ nodes: 1 }))
  const type = (line: string, exitCode = 0) => cluster.type(line, exitCode, { OCLIF_COLUMNS: '400' })
  for (const name of names)
    await type(`kubectl config set-context ${name} --cluster=test --user=test --namespace=${name}`)
  await type(`kubectl config use-context ${names[0]}`)
  await Promise.all(names.map((namespace) => installChart(cluster, { ...values, namespace })))
  stack.move()
  return {
    ...cluster,
    type,
    /** Runs zkops while the context is switched to b, and kills it after `step`. */
    killAfter: (step: string, command: string) => killAfter(cluster, step, command, SWITCH),
    /** The StatefulSet, the identities of its pods, and the names of their files. */
    async stateOf(name: string): Promise<readonly string[]> {
      const fields = '{.items[*].metadata.uid} {.items[0].metadata.annotations} {.items[0].spec}'
      const files = ['zk-0', 'zk-1', 'zk-2'].map(async (pod) =>
        (await cluster.pod(pod, name)).must(`find ${CLAIM}/data ! -name 'log.*' | sort`),
      )
      return Promise.all([type(`kubectl -n ${name} get sts,pods -o 'jsonpath=${fields}'`), ...files])
    },
  }
}

const IN_B = '--connect kubectl://b/zk-0'

describeInFull('two contexts', () => {
  test('a held restore stays with its ensemble, whenever the context is switched', OPTIONS, async () => {
    await using site = await installCharts(['a', 'b'])
    const { type } = site
    const restore = 'zkops backup restore --repo backups --install --hold --confirm zk --execute'
    await type(
      'zkops znode create /app a --execute -c kubectl://zk-0 && zkops backup create --repo backups -c kubectl://zk-0',
    )
    const untouched = await site.stateOf('b')

    let refusal = ''
    for (const step of sampled(STEPS, 1)) {
      await type('kubectl config use-context a')
      await site.killAfter(step, `${restore} -c kubectl://zk-0`)
      refusal = await type(`${restore} -c kubectl://zk-0`, 5)
      expect(refusal).toContain('unfinished in context a, namespace a, but this command selects context b, namespace b')
      expect(await site.stateOf('b'), step).toEqual(untouched)
    }
    await type(`${restore} ${/(?<=with: )--connect .*/.exec(refusal)![0]}`)
    expect(await type("kubectl -n a get sts/zk -o 'jsonpath={.metadata.annotations}'")).not.toContain('zkops')
    expect(await site.stateOf('b')).toEqual(untouched)
    expect(await type(`zkops znode ls / ${IN_B}`)).not.toContain('app')
    // The change is finished, so the same words now plan one for b.
    await type('zkops backup restore --repo backups --install --hold --dry-run -c kubectl://zk-0')
  })
})

describeInFull('two contexts and an inventory', () => {
  test('a saved address keeps its context, and a handwritten exec keeps it for a change', OPTIONS, async () => {
    await using site = await installCharts(['a', 'b'])
    const { type } = site
    await type('zkops init kubectl://zk --execute && kubectl config use-context b')
    const created = await type('zkops znode create /app a --execute --json')
    expect(await type(`zkops znode ls / ${IN_B}`)).not.toContain('app')
    const [id] = /\w+-znode-\w+/.exec(created)!
    expect(await type(`zkops znode undo ${id} ${IN_B} --execute`, 5)).toContain('in context a, namespace a')
    await type(`zkops znode undo ${id} -c 'kubectl://zk-2?context=a' --execute`)

    await type("sed -i 's/ --context a -n a//' zkops.yaml && kubectl config use-context a")
    await type('zkops znode ls / && kubectl config use-context b')
    const refusal = await type('zkops znode create /first a --execute', 5)
    const untouched = await site.stateOf('b')
    for (const change of ['roll restart', 'reconfig remove 3', 'data repair --member 2 --hold']) {
      expect(await type(`zkops ${change} --execute`, 5)).toContain('refused.wrong-ensemble')
    }
    await type(`${/(?<=To return there, run ")[^"]*/.exec(refusal)![0]} && zkops znode create /first a --execute`)
    await site.killAfter('delete pod', 'zkops roll restart --member 1 --execute')
    await type('zkops roll abort', 5)
    await type(`${/(?<=To switch, run: ).*/.exec(await type('zkops roll resume --execute', 5))![0]}`)
    await type('zkops roll resume --execute')

    // This hold comes before the journal of the repair, and here only the namespace is switched.
    await crash(site, ['zk-1'], 'a')
    const repair = 'zkops data repair --member 2 --hold --execute'
    await site.killAfter('original-containers":null', repair)
    await type('kubectl config use-context a && kubectl config set-context a --namespace=b')
    await type(
      `${/(?<=To switch, run: ).*|(?<=To return there, run ")[^"]*/.exec(await type(repair, 5))![0]} && ${repair}`,
    )
    await site.serving('a')
    const elsewhere = `kubectl config use-context b && ${repair} --accept wrong-ensemble`
    expect(await type(elsewhere)).toContain('Nothing to do')
    expect(await site.stateOf('b')).toEqual(untouched)
  })
})

describeInFull('a sidecar as the first container', () => {
  test("the jobs and the hold use the server's container", OPTIONS, async () => {
    await using site = await installCharts(['a'], {
      edit({
        template: {
          spec: { containers },
        },
      }) {
        const volumeMounts = [{ name: 'data', mountPath: CLAIM }]
        containers.unshift({ name: SIDECAR, image: 'pause:1', volumeMounts })
      },
    })
    const { type } = site
    const target = '-c kubectl://zk-1'
    await type(`zkops backup create --repo backups ${target} && zkops data purge --execute ${target}`)
    expect(await type('zkops roll restart --dry-run -c kubectl://a/zk')).toContain('delete pod zk-0')
    expect(await type('zkops init kubectl://zk --inventory saved.yaml --execute && cat saved.yaml')).toContain(
      'kubectl --context a -n a exec -i {pod} -c zookeeper -- sh -c',
    )
    await type(`zkops data purge -c 'kubectl://zk-1?container=${SIDECAR}'`, 2)
    expect(await type('zkops ensemble status -c kubectl://kafka', 4)).toContain('kubectl --context a -n a get pods')

    await crash(site, ['zk-1'], 'a')
    const template = "kubectl get sts/zk -o 'jsonpath={.spec}'"
    const before = await type(template)
    await type(`zkops data repair --hold --execute ${target}`)
    await site.serving('a')
    expect(await type(template)).toBe(before)
  })
})
