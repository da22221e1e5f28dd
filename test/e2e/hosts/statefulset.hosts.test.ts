/* Grows and shrinks the generated StatefulSet in a real cluster under a writing client, also in the ways that are unsafe. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import {
  deployGenerated,
  follow,
  generate,
  generateCommand,
  leaderOf,
  leadersOf,
  stepsIn,
} from '../../helpers/hosts/kubernetes/generated.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const OPTIONS = { timeout: 2_400_000 }
const STATUS = 'kubectl rollout status statefulset zk --timeout=8m'
const WRITE_TIMEOUT_MS = 120_000
const idsUpTo = (size: number) => Array.from({ length: size }, (_, i) => i + 1)

/** Deploys three members, and watches their writes and leaders from then on. */
async function deploy({ reconfig = false } = {}) {
  await using stack = new AsyncDisposableStack()
  const cluster = stack.use(await startCluster({ nodes: 5 }))
  const flags = reconfig ? '--reconfig' : ''
  await deployGenerated(cluster, 3, flags)
  const witness = await cluster.startWitness(idsUpTo(3))

  const rivals = new Set<string>()
  let watching = true
  const watcher = (async () => {
    for (; watching; await sleep(2000)) {
      // The pods answer at different times, so a handover can look like two leaders in a single sample.
      const seen = await leadersOf(cluster)
      if (seen.length > 1 && `${await leadersOf(cluster)}` === `${seen}`) rivals.add(`${seen}`)
    }
  })()
  stack.defer(() => {
    watching = false
    return watcher
  })

  const restart = (pod: string) => cluster.type(`kubectl delete pod ${pod} && ${STATUS}`)
  /** The voters that a server counts. Without reconfig, /zookeeper/config can show an older list. */
  async function votersOf(id: number): Promise<number[]> {
    const conf = await (await cluster.pod(`zk-${id - 1}`)).ask('conf')
    return [...conf.matchAll(/^server\.(\d+)=.*:participant/gm)].map(([, one]) => Number(one)).sort((a, b) => a - b)
  }
  const resources = stack.move()
  return {
    ...cluster,
    witness,
    rivals,
    restart,
    steps: async (size: number) => stepsIn(await generate(cluster, generateCommand(size, flags))),
    /** Applies manifests that were generated in an empty directory, after a filter. */
    async applyFromElsewhere(size: number, filter = 'cat') {
      await cluster.type('rm -rf elsewhere')
      await generate(cluster, generateCommand(size).replace('--output members', '--output elsewhere'))
      const manifests = 'elsewhere/kubernetes'
      await cluster.type(
        `kubectl apply -f ${manifests}/configmap.yaml && ${filter} <${manifests}/statefulset.yaml | kubectl apply -f -`,
      )
    },
    /** A rolling update takes the highest pod first, so this is the leader that it handles worst. */
    async makeLeader(pod: string) {
      for (let current = await leaderOf(cluster); current !== pod; current = await leaderOf(cluster))
        await restart(current)
    },
    logs: (pod: string, pattern: RegExp) =>
      until(`${pod} logs ${pattern}`, async () => pattern.test(await cluster.kubectl(`logs ${pod} || :`))),
    /** Each of these members accepts writes, has all acknowledged ones, and reports the same voters. */
    async expectIntact(size: number, voters = size) {
      for (const id of idsUpTo(size)) witness.writeThrough(id)
      for (const id of idsUpTo(size)) {
        expect(await witness.writes(WRITE_TIMEOUT_MS, id)).toBe(true)
        const read = await witness.read(id)
        expect(read.lost).toEqual([])
        expect(reconfig ? read.voters : await votersOf(id)).toEqual(idsUpTo(voters))
      }
      expect([...rivals]).toEqual([])
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  }
}

describeOnHosts('the generated StatefulSet', () => {
  test(
    'applying five members over three stops the rollout, and an evicted pod keeps its server list',
    OPTIONS,
    async () => {
      await using set = await deploy()
      if (FULL) await set.makeLeader('zk-2')
      await set.applyFromElsewhere(5)
      await set.logs('zk-4', /Member 5 does not start: .*from 1,2,3 to 1,2,3,4,5 in one step/)
      await set.logs('zk-3', /Member 4 does not start/)
      await set.type('kubectl delete pod zk-2')
      await set.shows('events', /Readiness probe failed: Member 3 keeps its previous server list/)
      await set.expectIntact(3)
      const { stdout } = await set.shell('zkops health --inventory members/zkops.yaml --timeout 20s')
      expect(stdout).toMatch(/3 of 3 voters synced/)
      if (!FULL) return
      await set.applyFromElsewhere(3)
      await set.serving()
      await set.expectIntact(3)
    },
  )

  test.runIf(FULL)('without that check, the same update gives two leaders', OPTIONS, async () => {
    await using set = await deploy()
    await set.makeLeader('zk-2')
    await set.applyFromElsewhere(5, 'kubectl set env --local -o yaml -f - ACCEPT_VOTERS=1,2,3,4,5')
    await until('there are two leaders', () => set.rivals.size > 0)
    expect([...set.rivals][0]!.split(',')).toHaveLength(2)
  })

  test.runIf(FULL)(
    'safe steps lose nothing in a plain rolling update, and a stalled one can be resumed',
    OPTIONS,
    async () => {
      await using set = await deploy()
      await set.makeLeader('zk-2')
      await set.applyFromElsewhere(4)
      // Members 1 and 2 elect a leader by the old list, which is too few votes for 3 and 4 to accept by the new one.
      await set.shows('pods', /zk-2 +0\/1 +Running/)
      await set.logs('zk-2', /Notification: my state:LOOKING/)
      expect(await set.witness.writes(WRITE_TIMEOUT_MS)).toBe(true)
      await set.type(`kubectl delete pod zk-1 && kubectl delete pod zk-0 && ${STATUS}`)
      await set.expectIntact(4)
      await set.applyFromElsewhere(3)
      await set.serving()
      await set.expectIntact(3)
    },
  )

  test.runIf(FULL)('applying three members over five stops the rollout', OPTIONS, async () => {
    await using cluster = await startCluster({ nodes: 5 })
    await deployGenerated(cluster, 5)
    const witness = await cluster.startWitness(idsUpTo(5))
    await cluster.type('rm -r members')
    await generate(cluster, generateCommand(3))
    await cluster.type('kubectl apply -f members/kubernetes')
    await cluster.shows('events', /Readiness probe failed: .*from 1,2,3,4,5 to 1,2,3 in one step/)
    expect((await witness.read(1)).lost).toEqual([])
  })

  test.runIf(FULL)('scales with reconfig, and a pod that is not a member can restart', OPTIONS, async () => {
    await using set = await deploy({ reconfig: true })
    const [apply, add] = await set.steps(5)
    await follow(set, apply!)
    await set.restart('zk-3')
    await set.expectIntact(5, 3)
    await follow(set, add!)
    await set.restart('zk-4')
    await set.expectIntact(5)
    const [remove, shrink] = await set.steps(3)
    await follow(set, `${remove} --accept leader`)
    await set.restart('zk-4')
    await follow(set, shrink!)
    await set.restart(await leaderOf(set))
    await set.expectIntact(3)
  })
})
