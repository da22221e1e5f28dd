/*
 * Operates the generated StatefulSet from a machine that has no route to the pods. kubectl, the API server, the StatefulSet
 * controller and the ZooKeeper servers are real. The kubelet and the container runtime are stand-ins.
 */

import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { BIN, run } from '../../helpers/cli/run.ts'
import { SKIP_LOAD_RULES } from '../../helpers/commands/health-check.ts'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { startKubelet } from '../../helpers/hosts/kubelet.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { followGuide } from '../../helpers/hosts/pod-guide.ts'
import { NAME } from '../../helpers/hosts/pods.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'
import { startApiServer } from '../../helpers/programs/kube-apiserver.ts'

const INVENTORY = '--inventory members/zkops.yaml'

// Outside the full tier, contexts and statefulset run on pods, and bastion relays the client ports.
describeInFull('with only kubectl', () => {
  test('an ensemble is checked, restarted, grown, diagnosed and repaired', {
    timeout: 1_200_000,
  }, async () => {
    const cwd = scratchDirectory()
    const api = await startApiServer(cwd)
    await api.startControllers()
    await using network = await startNetwork()
    await using kubelet = await startKubelet(api, network, cwd)
    mkdirSync(join(cwd, 'bin'))
    symlinkSync(BIN, join(cwd, 'bin/zkops'))
    const PATH = `${cwd}/bin:${api.env.PATH}`
    const env = { ...api.env, PATH, XDG_CONFIG_HOME: cwd, XDG_STATE_HOME: cwd, ZKOPS_PASSWORD: 'test-password' }
    const succeed = async (line: string): Promise<string> => {
      const { exitCode, stdout, stderr } = await run('sh', ['-c', line], { cwd, env })
      expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(0)
      return stdout
    }
    /** Generates the files as the resize guide does, and runs the printed steps. */
    const deploy = async (servers: string, page?: RecordedPage): Promise<void> => {
      const generate = `zkops config generate --profile small --with kubernetes --name ${NAME} --reconfig --server ${servers} --output members`
      const printed = await succeed(`${generate} --set preAllocSize=1024 --execute`)
      page?.expectOutput(generate, printed)
      const steps = [...printed.matchAll(/^ +\d+\. [^:]+: ((?:kubectl|zkops) .*)$/gm)].map(([, command]) => command!)
      expect(steps.length).toBeGreaterThan(1)
      // The health check is repeated below, with thresholds that suit a shared machine.
      for (const step of steps.filter((one) => !one.startsWith('zkops health'))) {
        const isReconfig = step.startsWith('zkops reconfig')
        const output = await succeed(isReconfig ? `${step} --execute` : step)
        if (isReconfig) page?.expectOutput(step, output)
      }
    }
    const expectHealthy = async (size: number): Promise<void> => {
      const flags = `${SKIP_LOAD_RULES.join(' ')} disk-usage elections leader-changed restarted even-voters`
      const { quorum, members } = JSON.parse(await succeed(`zkops health check ${INVENTORY} ${flags} --json`))
      expect([quorum.serving, members.filter(({ relayed }) => relayed).length]).toEqual([size, size])
    }
    const podIds = async (): Promise<string[]> =>
      (await succeed("kubectl get pods -o 'jsonpath={.items[*].metadata.uid}'")).split(' ')

    await deploy('a,b,c')
    await expectHealthy(3)
    expect(await succeed(`zkops znode ls / ${INVENTORY}`)).toContain('zookeeper')
    await succeed(`zkops health network ${INVENTORY}`)

    const exec = "--exec 'kubectl exec -i {pod} -- sh -c'"
    await succeed(
      `zkops config inventory init --connect ${NAME}-1.${NAME}-headless ${exec} --inventory found.yaml --execute`,
    )
    const found = parse(readFileSync(join(cwd, 'found.yaml'), 'utf8')).ensembles.main
    expect([found.via, found.servers.map(({ id }) => id)]).toEqual(['exec', [1, 2, 3]])

    await until('no relay is left in a pod', () => kubelet.sessions() === 0)

    const witness = await startWitness(network, [1, 2, 3])
    const before = await podIds()
    await succeed(`zkops roll restart ${INVENTORY} --execute`)
    expect((await podIds()).filter((uid) => before.includes(uid))).toEqual([])

    const resizeGuide = new RecordedPage('docs/guides/resize-a-statefulset.md')
    await deploy('a,b,c,d', resizeGuide)
    expect(resizeGuide.pending()).toEqual([])
    await expectHealthy(4)
    const { exitCode, stdout } = await run('sh', ['-c', `zkops diagnose --collect ${INVENTORY} --json`], { cwd, env })
    expect([exitCode, JSON.parse(stdout).cause]).toEqual([0, null])

    await succeed('ln -s members/zkops.yaml .')
    await damageLog(kubelet.hostOf(1), '/var/lib/zookeeper-log', succeed)
    await succeed('kubectl delete pod zk-1')
    await until('zk-1 crashes', async () => (await succeed('kubectl get pods -o json')).includes('CrashLoop'))
    const page = new RecordedPage('docs/guides/repair-a-pod.md')
    await followGuide((script) => run('sh', ['-c', script], { cwd, env: { ...env, OCLIF_COLUMNS: undefined } }), {
      page,
    })

    witness.writeThrough(4)
    for (const id of [1, 2, 3, 4]) {
      expect(await witness.writes(120_000, id)).toBe(true)
      expect(await witness.read(id)).toEqual({ lost: [], voters: [1, 2, 3, 4] })
    }
    await until('no relay is left in a pod', () => kubelet.sessions() === 0)
  })
})
