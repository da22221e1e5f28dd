/* --hold in a real cluster, under both pod policies, with a readiness probe that needs a quorum. */

import { expect, test } from 'vitest'
import { CLAIM } from '../../helpers/hosts/kubernetes/chart.ts'
import type { Cluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { printedCommands } from '../../helpers/hosts/kubernetes/guide.ts'
import { crash, killAfter, startSavedChart } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import type { Witness } from '../../helpers/hosts/witness.ts'

const OPTIONS = { timeout: 2_400_000 }
const REPAIR = 'zkops data repair --ensemble prod --member 2'
const RESTORE = 'zkops backup restore --repo backups --ensemble prod --install'
const CONFIRMED = '--confirm prod --execute'
/** The changes of a hold and a release, in their order. */
const HOLD = ['annotate', 'OnDelete', '"sleep"', 'delete pod', 'original-containers":null']
const RELEASE = ['delete pod .*--now', 'patch .*"RollingUpdate"']

const specificationOf = (cluster: Cluster) =>
  cluster.kubectl("get sts/zk -o 'jsonpath={.metadata.annotations} {.spec}'")

async function expectIntact(cluster: Cluster, witness: Witness, specification: string): Promise<void> {
  expect(await specificationOf(cluster)).toBe(specification)
  await cluster.serving()
  for (const id of [1, 2, 3]) {
    expect(await witness.writes(120_000, id)).toBe(true)
    expect((await witness.read(id)).lost).toEqual([])
  }
}

async function backUp({ type }: Cluster): Promise<void> {
  await type('zkops znode create /app good --execute && zkops backup create --ensemble prod --repo backups')
  await type('zkops znode set /app bad --execute')
}

async function expectValue(cluster: Cluster, value: string, specification: string): Promise<void> {
  expect((await cluster.shell('zkops znode get /app')).stdout).toBe(value)
  expect(await specificationOf(cluster)).toBe(specification)
  await cluster.serving()
}

describeInFull('--hold', () => {
  test.each(['Parallel', 'OrderedReady'])(
    '%s: one command purges, repairs, restores or undoes',
    OPTIONS,
    async (policy) => {
      await using cluster = await startSavedChart(policy)
      const { type } = cluster
      const witness = await cluster.startWitness([1, 2, 3])
      const before = await specificationOf(cluster)
      const otherPods = "kubectl get pod zk-0 zk-2 -o 'jsonpath={.items[*].metadata.uid}'"
      const others = await type(otherPods)

      const pod = await cluster.pod('zk-1')
      for (let i = 0; i < 10; i++) await witness.burst(1, 500)
      const used = `$(df --output=used ${CLAIM} | tail -1 | tr -d ' ')`
      await pod.must(`mount -o remount,size=$((${used} + 16))k ${CLAIM}`)
      await witness.burst(1, 500)
      // The server stops serving, but does not always exit.
      await pod.run(`cat /dev/zero >${CLAIM}/rest`)
      await pod.kill()
      await cluster.shows('pod zk-1', /CrashLoopBackOff/)
      expect(await type('zkops data purge --keep 2 --member 2 --hold --execute')).toMatch(/hold +pod zk-1.*delete/s)
      await pod.must(`mount -o remount,size=1g ${CLAIM}`)
      await expectIntact(cluster, witness, before)

      await crash(cluster, ['zk-1'])
      await type(`${REPAIR} --hold --execute`)
      await expectIntact(cluster, witness, before)
      expect(await type(otherPods)).toBe(others)
      const owners = "kubectl get sts/zk --show-managed-fields -o 'jsonpath={.metadata.managedFields[*].manager}'"
      expect(await type(owners)).toBe('helm kube-controller-manager')

      await backUp(cluster)
      const written = new Set(witness.names())
      const restored = await type(`${RESTORE} --hold ${CONFIRMED}`)
      await expectValue(cluster, 'good', before)
      await type(`${/(?<=undo with: ).*/.exec(restored)![0]} --execute`)
      await expectValue(cluster, 'bad', before)
      for (const id of [1, 2, 3]) {
        expect(await witness.writes(120_000, id)).toBe(true)
        expect((await witness.read(id)).lost.filter((name) => written.has(name))).toEqual([])
      }
    },
  )

  test('a repair continues after a kill, and a lost quorum returns', OPTIONS, async () => {
    await using cluster = await startSavedChart('OrderedReady')
    const { type } = cluster
    const witness = await cluster.startWitness([1, 2, 3])
    const before = await specificationOf(cluster)

    // Without a quorum, the intact pod is not ready either.
    await crash(cluster, ['zk-1', 'zk-2'])
    await cluster.shows('sts/zk', /0\/3/)
    await type('zkops data repair --member 3 --hold --execute')
    await cluster.shows('pod zk-1', /CrashLoopBackOff/)
    for (const change of [...HOLD, 'unchanged.held.zkops/zk-1-', ...RELEASE]) {
      await killAfter(cluster, change, `${REPAIR} --hold --execute`)
      // The next command has no journal, as on another machine.
      await type('rm -rf .local/state')
    }
    await type(`${REPAIR} --hold --execute`)
    await expectIntact(cluster, witness, before)
  })

  test('a restore continues after a kill', OPTIONS, async () => {
    await using cluster = await startSavedChart('OrderedReady')
    const { type } = cluster
    const before = await specificationOf(cluster)
    await backUp(cluster)
    for (const change of ['delete pod', ...RELEASE]) await killAfter(cluster, change, `${RESTORE} --hold ${CONFIRMED}`)
    await type(`${RESTORE} --hold ${CONFIRMED}`)
    await expectValue(cluster, 'good', before)
  })

  test('the plan comes first, and the printed steps work', OPTIONS, async () => {
    await using cluster = await startSavedChart('OrderedReady')
    const { type } = cluster
    const before = await specificationOf(cluster)
    await backUp(cluster)
    const plan = await type(RESTORE, 5)
    expect(plan).toMatch(/1\. stage.*loses: \d+ transactions, 0x.*pass --hold/s)
    await type(printedCommands(plan))
    const placed = await type(`${RESTORE} ${CONFIRMED}`, 1)
    expect(placed).not.toContain('FAILED')
    await type(printedCommands(placed))
    await type(`${RESTORE} ${CONFIRMED}`)
    await expectValue(cluster, 'good', before)

    await crash(cluster, ['zk-1'])
    for (let i = 0; i < 3; i++) expect(await type(`${REPAIR} --execute`, 5)).toMatch(/hold +pod zk-1.*--hold/s)
    const role = 'kubectl create role reader --verb=get,create --resource=pods,pods/exec,statefulsets'
    await type(`${role} && kubectl create rolebinding dev --role=reader --user=dev`)
    await type("sed 's/kubectl /kubectl --as dev /' zkops.yaml >dev.yaml")
    expect(await type(`${REPAIR} --inventory dev.yaml --hold --execute`, 5)).toMatch(/cannot\s+patch/)
    await type('kubectl label sts/zk argocd.argoproj.io/instance=zk')
    const managed = await type(`${REPAIR} --hold --execute`, 5)
    expect(await specificationOf(cluster)).toBe(before)
    await type(/(?<=run:\s+)kubectl .*/.exec(managed)![0])
    await type(`${REPAIR} --hold --plan 99 --execute`, 2)
    expect(await specificationOf(cluster)).toBe(before)
  })
})
