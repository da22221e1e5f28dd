/* Operates the generated StatefulSet in a real cluster, from a machine that has no route to the pods. */
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import {
  deployGenerated,
  follow,
  generate,
  generateCommand,
  stepsIn,
} from '../../helpers/hosts/kubernetes/generated.ts'
import { followRepair, GUIDE } from '../../helpers/hosts/kubernetes/guide.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const INVENTORY = '--inventory members/zkops.yaml'

describeInFull('with only kubectl', () => {
  test('an ensemble is checked, restarted, grown, diagnosed and repaired', { timeout: 1_800_000 }, async () => {
    await using cluster = await startCluster({ nodes: 4 })
    const { shell, type: succeed } = cluster
    const page = new RecordedPage(GUIDE)
    const noRelayIsLeft = () =>
      until(
        'no relay is left in a pod',
        async () => (await cluster.nodes.run("pgrep -u 1000 -x 'cat|nc'")).exitCode === 1,
      )
    const expectHealthy = async (size: number): Promise<void> => {
      const flags = `${SKIP_LOAD_RULES.join(' ')} disk-usage elections leader-changed restarted even-voters`
      const { quorum, members } = JSON.parse(
        await cluster.operator.must(`zkops health check ${INVENTORY} ${flags} --json`, { user: 'admin' }),
      )
      expect([quorum.serving, members.filter(({ relayed }) => relayed).length]).toEqual([size, size])
    }
    const podIds = async (): Promise<string[]> =>
      (await succeed("kubectl get pods -o 'jsonpath={.items[*].metadata.uid}'")).split(' ')

    await deployGenerated(cluster, 3, '--reconfig')
    await expectHealthy(3)
    expect(await succeed(`zkops znode ls / ${INVENTORY}`)).toContain('zookeeper')
    await succeed(`zkops health network ${INVENTORY}`)

    const exec = "--exec 'kubectl exec -i {pod} -- sh -c'"
    await succeed(`zkops config inventory init --connect zk-1.zk-headless ${exec} --inventory found.yaml --execute`)
    const found = parse(await succeed('cat found.yaml')).ensembles.main
    expect([found.via, found.servers.map(({ id }) => id)]).toEqual(['exec', [1, 2, 3]])

    await noRelayIsLeft()

    const witness = await cluster.startWitness([1, 2, 3])
    const before = await podIds()
    await succeed(`zkops roll restart ${INVENTORY} --execute`)
    expect((await podIds()).filter((uid) => before.includes(uid))).toEqual([])

    const grow = generateCommand(4, '--reconfig')
    const printed = await generate(cluster, grow)
    page.expectOutput(grow, printed)
    for (const step of stepsIn(printed)) await follow(cluster, step)
    await expectHealthy(4)
    const { exitCode, stdout } = await shell(`zkops diagnose --collect ${INVENTORY} --json`)
    expect([exitCode, JSON.parse(stdout).cause]).toEqual([0, null])

    await succeed('ln -s members/zkops.yaml .')
    await damageLog(await cluster.pod('zk-1'), '/var/lib/zookeeper-log', succeed)
    await succeed('kubectl delete pod zk-1')
    await cluster.shows('pod zk-1', /CrashLoop/)
    await followRepair(shell, { page })

    witness.writeThrough(4)
    for (const id of [1, 2, 3, 4]) {
      expect(await witness.writes(120_000, id)).toBe(true)
      expect(await witness.read(id)).toEqual({ lost: [], voters: [1, 2, 3, 4] })
    }
    await noRelayIsLeft()
  })
})
