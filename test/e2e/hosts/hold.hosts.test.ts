/*
 * --hold under both pod policies, with a readiness probe that needs a quorum. kubectl, the API server, the StatefulSet
 * controller, the servers and the client are real. The kubelet, the container runtime and the image are stand-ins.
 */
import { expect, test } from 'vitest'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { CLAIM, startPodCluster } from '../../helpers/hosts/pod-cluster.ts'
import { printedCommands } from '../../helpers/hosts/pod-guide.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { startWitness, type Witness } from '../../helpers/hosts/witness.ts'

type Cluster = Awaited<ReturnType<typeof startPodCluster>>

const OPTIONS = { timeout: 1_200_000 }
const REPAIR = 'zkops data repair --ensemble prod --member 2'
const RESTORE = 'zkops backup restore --repo backups --ensemble prod --install'
const CONFIRMED = '--confirm prod --execute'
/** The changes of a hold and a release, in their order. */
const HOLD = ['annotate', 'OnDelete', '"sleep"', 'delete pod', 'original-containers":null']
const RELEASE = ['delete pod .*--now', 'patch .*"RollingUpdate"']

async function crash(cluster: Cluster, ...ordinals: readonly number[]): Promise<void> {
  for (const ordinal of ordinals) {
    await cluster.hostOf(ordinal).must(`: >${CLAIM}/data/version-2/currentEpoch; kill -9 $(cat /run/container/pid)`)
  }
  for (const ordinal of ordinals) await cluster.crashLoop(ordinal)
}

async function expectIntact(cluster: Cluster, witness: Witness, specification: string): Promise<void> {
  expect(await cluster.specification()).toBe(specification)
  await cluster.readyPods(3)
  for (const id of [1, 2, 3]) {
    expect(await witness.writes(120_000, id)).toBe(true)
    expect((await witness.read(id)).lost).toEqual([])
  }
}

async function backUp({ exits }: Cluster): Promise<void> {
  await exits(0, 'zkops znode create /app good --execute && zkops backup create --ensemble prod --repo backups')
  await exits(0, 'zkops znode set /app bad --execute')
}

async function expectValue(cluster: Cluster, value: string, specification: string): Promise<void> {
  expect(await cluster.exits(0, 'zkops znode get /app')).toBe(value)
  expect(await cluster.specification()).toBe(specification)
  await cluster.readyPods(3)
}

describeInFull('--hold', () => {
  test.each(['Parallel', 'OrderedReady'])(
    '%s: one command purges, repairs, restores or undoes',
    OPTIONS,
    async (policy) => {
      await using network = await startNetwork()
      await using cluster = await startPodCluster(network, policy)
      const { exits } = cluster
      const witness = await startWitness(network, [1, 2, 3])
      const before = await cluster.specification()
      const otherPods = "kubectl get pod zk-0 zk-2 -o 'jsonpath={.items[*].metadata.uid}'"
      const others = await exits(0, otherPods)

      for (let i = 0; i < 10; i++) await witness.burst(1, 500)
      const used = `$(df --output=used ${CLAIM} | tail -1 | tr -d ' ')`
      await cluster.hostOf(1).must(`mount -o remount,size=$((${used} + 16))k ${CLAIM}`)
      await witness.burst(1, 500)
      // The server stops serving but does not always exit, so this stands in for its liveness probe.
      await cluster.hostOf(1).must(`cat /dev/zero >${CLAIM}/rest; kill -9 $(cat /run/container/pid) || :`)
      await cluster.crashLoop(1)
      expect(await exits(0, 'zkops data purge --keep 2 --member 2 --hold --execute')).toMatch(/hold +pod zk-1.*delete/s)
      await cluster.hostOf(1).must(`mount -o remount,size=1g ${CLAIM}`)
      await expectIntact(cluster, witness, before)

      await crash(cluster, 1)
      await exits(0, `${REPAIR} --hold --execute`)
      await expectIntact(cluster, witness, before)
      expect(await exits(0, otherPods)).toBe(others)
      const owners = "kubectl get sts/zk --show-managed-fields -o 'jsonpath={.metadata.managedFields[*].manager}'"
      expect(await exits(0, owners)).toBe('helm kube-controller-manager')

      await backUp(cluster)
      const written = new Set(witness.names())
      const restored = await exits(0, `${RESTORE} --hold ${CONFIRMED}`)
      await expectValue(cluster, 'good', before)
      await exits(0, `${/(?<=undo with: ).*/.exec(restored)![0]} --execute`)
      await expectValue(cluster, 'bad', before)
      for (const id of [1, 2, 3]) {
        expect(await witness.writes(120_000, id)).toBe(true)
        expect((await witness.read(id)).lost.filter((name) => written.has(name))).toEqual([])
      }
    },
  )

  test('a repair continues after a kill, and a lost quorum returns', OPTIONS, async () => {
    await using network = await startNetwork()
    await using cluster = await startPodCluster(network, 'OrderedReady')
    const { exits } = cluster
    const witness = await startWitness(network, [1, 2, 3])
    const before = await cluster.specification()

    // Without a quorum, the intact pod is not ready either.
    await crash(cluster, 1, 2)
    await cluster.readyPods(0)
    await exits(0, 'zkops data repair --member 3 --hold --execute')
    await cluster.crashLoop(1)
    for (const change of [...HOLD, 'unchanged.held.zkops/zk-1-', ...RELEASE]) {
      await cluster.killAfter(change, `${REPAIR} --hold --execute`)
      cluster.forgetJournals()
    }
    await exits(0, `${REPAIR} --hold --execute`)
    await expectIntact(cluster, witness, before)
  })

  test('a restore continues after a kill', OPTIONS, async () => {
    await using network = await startNetwork()
    await using cluster = await startPodCluster(network, 'OrderedReady')
    const { exits } = cluster
    const before = await cluster.specification()
    await backUp(cluster)
    for (const change of ['delete pod', ...RELEASE]) await cluster.killAfter(change, `${RESTORE} --hold ${CONFIRMED}`)
    await exits(0, `${RESTORE} --hold ${CONFIRMED}`)
    await expectValue(cluster, 'good', before)
  })

  test('the plan comes first, and the printed steps work', OPTIONS, async () => {
    await using network = await startNetwork()
    await using cluster = await startPodCluster(network, 'OrderedReady')
    const { exits } = cluster
    const before = await cluster.specification()
    await backUp(cluster)
    const plan = await exits(5, RESTORE)
    expect(plan).toMatch(/1\. stage.*loses: \d+ transactions, 0x.*pass --hold/s)
    await exits(0, printedCommands(plan))
    const placed = await exits(1, `${RESTORE} ${CONFIRMED}`)
    expect(placed).not.toContain('FAILED')
    await exits(0, printedCommands(placed))
    await exits(0, `${RESTORE} ${CONFIRMED}`)
    await expectValue(cluster, 'good', before)

    await crash(cluster, 1)
    for (let i = 0; i < 3; i++) expect(await exits(5, `${REPAIR} --execute`)).toMatch(/hold +pod zk-1.*--hold/s)
    const role = 'kubectl create role reader --verb=get,create --resource=pods,pods/exec,statefulsets'
    await exits(0, `${role} && kubectl create rolebinding dev --role=reader --user=dev`)
    await exits(0, "sed 's/kubectl /kubectl --as dev /' zkops.yaml >dev.yaml")
    expect(await exits(5, `${REPAIR} --inventory dev.yaml --hold --execute`)).toMatch(/cannot\s+patch/)
    await exits(0, 'kubectl label sts/zk argocd.argoproj.io/instance=zk')
    const managed = await exits(5, `${REPAIR} --hold --execute`)
    expect(await cluster.specification()).toBe(before)
    await exits(0, /(?<=run:\s+)kubectl .*/.exec(managed)![0])
    await exits(2, `${REPAIR} --hold --plan 99 --execute`)
    expect(await cluster.specification()).toBe(before)
  })
})
