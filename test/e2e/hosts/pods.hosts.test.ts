/*
 * Pods that do not run, on the Bitnami layout. kubectl, the API server, the StatefulSet controller, the servers and the
 * client are real. The kubelet, the container runtime and the image are stand-ins.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import type { EnsembleStatus } from '../../../src/operations/ensemble/status.ts'
import { type CliResult, run } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { BITNAMI_IMAGE, BITNAMI_STATEFULSET } from '../../helpers/hosts/bitnami.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { startKubelet } from '../../helpers/hosts/kubelet.ts'
import { PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { followGuide } from '../../helpers/hosts/pod-guide.ts'
import { modeOf, serving } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'
import { startApiServer } from '../../helpers/programs/kube-apiserver.ts'

const HOST_ADVICE = /systemctl|journalctl|[Cc]heck the network|another host|clientHost|the host is up/

describeInFull('pods that do not run', () => {
  test('the guide repairs a crash loop, and every other state has its reason', { timeout: 1_800_000 }, async () => {
    const cwd = scratchDirectory()
    const api = await startApiServer(cwd)
    await api.startControllers()
    await using network = await startNetwork()
    await using kubelet = await startKubelet(api, network, cwd, BITNAMI_IMAGE)
    mkdirSync(join(cwd, 'bin'))
    symlinkSync(join(PACKAGE, 'bin/run.js'), join(cwd, 'bin/zkops'))
    const env = { ...api.env, PATH: `${cwd}/bin:${api.env.PATH}`, XDG_CONFIG_HOME: cwd, XDG_STATE_HOME: cwd }
    const shell = (script: string): Promise<CliResult> => run('sh', ['-c', script], { cwd, env })
    const succeed = async (script: string): Promise<string> => {
      const { exitCode, stdout, stderr } = await shell(script)
      expect(exitCode, `${script}\n${stdout}${stderr}`).toBe(0)
      return stdout
    }
    const json = async <T>(command: string): Promise<T> => {
      const { stdout, stderr } = await shell(`zkops ${command} --json`)
      expect(stdout, stderr).not.toBe('')
      return JSON.parse(stdout)
    }
    const podIs = (name: string, pattern: RegExp): Promise<boolean> =>
      until(`${name} is ${pattern}`, async () =>
        pattern.test(JSON.stringify(await api.call('GET', `namespaces/default/pods/${name}`))),
      )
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

    writeFileSync(join(cwd, 'statefulset.json'), JSON.stringify(BITNAMI_STATEFULSET))
    await succeed(
      'kubectl apply -f statefulset.json && kubectl wait --for=jsonpath={.status.readyReplicas}=3 --timeout=3m sts/zk',
    )
    await serving([0, 1, 2].map(kubelet.hostOf))
    const commands = "--exec 'kubectl exec -i {pod} -- sh -c'"
    await succeed(`zkops config inventory init --connect zk-0.zk-headless:2181 --via exec ${commands} --execute`)
    const witness = await startWitness(network, [1, 2, 3])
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

    await damageLog(kubelet.hostOf(1), '/bitnami/zookeeper/data', succeed)
    await succeed('kubectl delete pod zk-1')
    await podIs('zk-1', /CrashLoopBackOff/)
    await serving([0, 2].map(kubelet.hostOf))
    expect(await status()).toEqual({
      states: ['serving', 'down', 'serving'],
      text: expect.stringContaining('is in CrashLoopBackOff (exit code 1, 1 restart)'),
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
    expect(await followGuide(shell)).toMatch(/loses: nothing.*all members have the same data/s)
    await kubelet.hostOf(1).must(': >/bitnami/zookeeper/data/version-2/currentEpoch')
    await succeed('kubectl delete pod zk-1')
    await podIs('zk-1', /CrashLoopBackOff/)
    expect(await followGuide(shell, { byHand: true })).toMatch(/currentEpoch.*all members have the same data/s)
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
    await podIs('zk-2', /NotFound/)
    await succeed('kubectl delete pod zk-1')
    await podIs('zk-1', /Unschedulable/)
    await until('server 1 has lost its quorum', async () => (await modeOf(kubelet.hostOf(0))) === undefined)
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
