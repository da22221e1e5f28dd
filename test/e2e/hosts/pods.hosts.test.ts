/* Pods that do not run, on the Bitnami layout in a real cluster. */
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import type { EnsembleStatus } from '../../../src/operations/ensemble/status.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { CLAIM, installChart } from '../../helpers/hosts/kubernetes/chart.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { followRepair } from '../../helpers/hosts/kubernetes/guide.ts'
import { crash } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const HOST_ADVICE = /systemctl|journalctl|[Cc]heck the network|another host|clientHost|the host is up/

describeInFull('pods that do not run', () => {
  test('the guide repairs a crash loop, and every other state has its reason', { timeout: 1_800_000 }, async () => {
    await using cluster = await startCluster({ nodes: 1 })
    const { shell, type: succeed } = cluster
    const json = async <T>(command: string): Promise<T> => {
      const { stdout, stderr } = await shell(`zkops ${command} --json`)
      expect(stdout, stderr).not.toBe('')
      return JSON.parse(stdout)
    }
    /** Checks that no remedy is meant for a host, and runs the commands that they end with. */
    const status = async (options = ''): Promise<{ states: string[]; text: string }> => {
      await succeed(`sed 's/kubectl exec/kubectl ${options} exec/' zkops.yaml >other.yaml`)
      const { members, findings } = await json<EnsembleStatus>('ensemble status --inventory other.yaml')
      const text = findings.map(({ code, message, remedy }) => `${code}: ${message}\n${remedy}`).join('\n')
      expect(text).not.toMatch(HOST_ADVICE)
      const commands = new Set(text.match(/(?<=: )kubectl .*$/gm))
      expect(commands.size).toBeGreaterThan(0)
      for (const command of commands) await succeed(command)
      return { states: members.map(({ state }) => (/^(?:leading|following)$/.test(state) ? 'serving' : state)), text }
    }

    await installChart(cluster)
    const commands = "--exec 'kubectl exec -i {pod} -- sh -c'"
    await succeed(`zkops config inventory init --connect zk-0.zk-headless:2181 --via exec ${commands} --execute`)
    const witness = await cluster.startWitness([1, 2, 3])
    expect(await succeed('zkops roll restart --member 1 --execute')).toMatch(/kubectl\s[^;]*?delete\s+pod\s+zk-0/)

    expect(await status('-n other')).toEqual({
      states: ['unknown', 'unknown', 'unknown'],
      text: expect.stringContaining('pod zk-0 (namespace other, context test) does not exist'),
    })
    await succeed(
      'kubectl create role viewer --verb=get --resource=pods && kubectl create rolebinding dev --role=viewer --user=dev',
    )
    expect(await status('--as dev')).toEqual({
      states: ['unknown', 'unknown', 'unknown'],
      text: expect.stringMatching(/user dev may not \w+ pods\/exec in namespace default/),
    })

    await damageLog(await cluster.pod('zk-1'), `${CLAIM}/data`, succeed)
    await succeed('kubectl delete pod zk-1')
    await cluster.shows('pod zk-1 -o json', /CrashLoopBackOff/)
    expect(await witness.writes(120_000)).toBe(true)
    expect(await status()).toEqual({
      states: ['serving', 'down', 'serving'],
      text: expect.stringMatching(/(?:is in CrashLoopBackOff|has exited) \(.*exit code 1, \d+ restarts?\)/),
    })
    const { findings } = await json<DiagnoseResult>('diagnose --collect')
    expect(findings[0]).toMatchObject({
      code: 'log.checksum',
      member: '2',
      next: expect.stringContaining('zkops data repair --ensemble main --member 2'),
    })
    expect(findings.map(({ remedy }) => remedy).join('\n')).not.toMatch(HOST_ADVICE)

    const unchanged =
      "kubectl get sts/zk pod/zk-0 pod/zk-2 -o 'jsonpath={.items[*].metadata.uid} {.items[0].metadata.annotations} {.items[0].spec}'"
    const before = await succeed(unchanged)
    expect(await followRepair(shell)).toMatch(/loses: nothing.*all members have the same data/s)
    await crash(cluster, ['zk-1'])
    expect(await followRepair(shell, { byHand: true })).toMatch(/currentEpoch.*all members have the same data/s)
    expect(await succeed(unchanged)).toBe(before)
    for (const id of [1, 2, 3]) {
      expect(await witness.writes(120_000, id)).toBe(true)
      expect(await witness.read(id)).toEqual({ lost: [], voters: [1, 2, 3] })
    }

    const unschedulable = {
      updateStrategy: { type: 'OnDelete', rollingUpdate: null },
      template: { spec: { nodeSelector: { disk: 'none' } } },
    }
    await succeed(`kubectl patch sts zk -p '${JSON.stringify({ spec: { ...unschedulable, replicas: 2 } })}'`)
    await cluster.shows('pod zk-2 -o json', /NotFound/)
    await succeed('kubectl delete pod zk-1')
    await cluster.shows('pod zk-1 -o json', /Unschedulable/)
    const first = await cluster.pod('zk-0')
    await until('server 1 has lost its quorum', async () => (await first.mode()) === undefined)
    const { states, text } = await status()
    expect(states).toEqual(['looking', 'down', 'down'])
    expect(text).toMatch(/quorum is lost.*is Pending \(Unschedulable, 0\/1 nodes.*StatefulSet zk is set to 2 replicas/s)
    const outage = await json<DiagnoseResult>('diagnose --collect')
    expect(outage.findings[0]).toMatchObject({
      code: 'diagnose.not-running',
      message: expect.stringContaining('Unschedulable'),
    })
    const { exitCode, stdout, stderr } = await shell('zkops roll restart --dry-run')
    expect([exitCode, stdout + stderr]).toEqual([
      5,
      expect.stringMatching(/Unschedulable.*kubectl .*describe pod zk-1/s),
    ])
  })
})
