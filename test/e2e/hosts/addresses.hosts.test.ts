/* One address in place of a zkops.yaml, with real ssh, systemd, Docker and Kubernetes. ZKOPS_TEST_PACKAGE selects the zkops. */

import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { deployOnOneEngine } from '../../helpers/hosts/compose-project.ts'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { installChart } from '../../helpers/hosts/kubernetes/chart.ts'
import { startCluster } from '../../helpers/hosts/kubernetes/cluster.ts'
import { crash } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

type Type = (line: string, exitCode?: number) => Promise<string>

async function dailyJobs(type: Type, target: string): Promise<void> {
  expect(await type(`zkops ensemble status ${target}`)).toContain('3 of 3 voters synced')
  expect(await type(`zkops znode create /app value --execute ${target}`)).toMatch(/undo with: .* --connect '?\w+:\/\//)
  expect(await type(`zkops log dump ${target}`)).toMatch(/create +\/app/)
  expect(await type(`zkops backup create --repo backups ${target}`)).toMatch(/Stored [1-9] snapshot/)
  expect(await type(`zkops roll restart --settle 1s --execute ${target}`)).toContain('done: 3 steps')
}

async function expectNothingLost(witness, voters = [1, 2, 3]): Promise<void> {
  for (const id of voters) expect(await witness.read(id)).toEqual({ lost: [], voters })
}

describeInFull('one address', () => {
  test('ssh: the jobs, a resumed roll, a restore and a cron job', async () => {
    await using ensemble = await deployLayout('confluent')
    const { type, undo } = operatorShell(ensemble.operator)
    await type('rm zkops.yaml')
    const witness = await startWitness(ensemble.network, ensemble.ids)
    const target = '-c ssh://admin@zk2 --sudo'
    expect(await type('zkops ensemble status -c ssh://zk2')).toContain('3 of 3 voters synced')
    await dailyJobs(type, target)

    const roll = ensemble.spawn(`roll restart --settle 3s --execute ${target}`)
    await roll.printed(/is back/)
    roll.kill('SIGINT')
    await roll.result
    const [resume] = /zkops roll resume --connect \S+ --sudo/.exec(roll.output())!
    expect(await type(`${resume.replace('zk2', 'zk3')} --dry-run`)).toContain('Plan: ')
    expect(await type(`${resume} --execute`)).toContain('done: ')

    await ensemble.stop(2)
    await ensemble.serving(1, 3)
    await ensemble.host(2).must(': >/var/lib/zookeeper/version-2/currentEpoch')
    const diagnosis = await type('ZKOPS_CONNECT=ssh://admin@zk2 zkops diagnose --sudo', 1)
    expect(diagnosis).toContain('zkops data repair --connect ssh://admin@zk2 --sudo --member 2')
    await type(`zkops data repair --execute ${target}`)
    await expectNothingLost(witness)

    await type(`zkops znode set /app later --execute ${target}`)
    const restored = await type(`zkops backup restore --repo backups --install --execute --confirm zk2 ${target}`)
    expect(await type(`zkops znode get /app ${target}`)).toContain('value')
    await undo(restored, '--execute')
    expect(await type(`zkops znode get /app ${target}`)).toContain('later')

    await type(`zkops config generate --profile small --with cron --output generated --execute ${target}`)
    const [job] = /zkops health check --connect ssh:\/\/admin@zk2 --sudo/.exec(
      await type('cat generated/cron/zkops-health*'),
    )!
    expect(await type(`${job} || :`)).toContain('3 of 3 voters synced')
  })

  test.each([
    ['forking', 3, ''],
    ['debian', 3, '-c ssh://zk1 --sudo'],
    ['manual', 1, ''],
  ] as const)('%s with %i members: a bare addition prints all its steps %s', async (name, members, target) => {
    await using ensemble = await deployLayout(name, { members, memberZkops: PACKAGE })
    const id = members + 1
    await ensemble.addHost(id)
    const { type } = operatorShell(ensemble.host(1))
    const answer = await type(`zkops reconfig add server.${id} ${target}`, 5)
    for (const [, command] of answer.matchAll(/^ {2}\d\. .*: ((?:zkops|sudo) .*)/gm)) {
      if (command.startsWith('sudo')) await ensemble.onHosts(ensemble.ids, command)
      else await type(`${command} --execute`)
    }
    expect(await ensemble.mode(id), answer).toBe('follower')
    expect(await type('zkops reconfig show')).toContain(`zk${id}`)
    expect(await type('stat -c %a *-super.password')).toBe('600\n')
    if (target !== '') return
    expect(parse(await type('cat zkops.yaml')).ensembles.main).toMatchObject({
      exec: 'ssh {host} sudo -n sh -c {command}',
      auth: { user: 'super', passwordFile: 'main-super.password' },
    })
    expect(await type('zkops init ssh://zk1 --sudo --ensemble main --dry-run')).not.toContain('not ready')
  })

  test('Compose: the jobs, and a container that has exited', async () => {
    await using network = await startNetwork()
    const project = await deployOnOneEngine(network, { releases: ['3.9.5'] })
    const { type } = operatorShell(project.operator)
    const witness = await startWitness(network, [1, 2, 3])
    await dailyJobs(type, project.target)
    expect(await type('sudo zkops data purge --execute', 2)).toMatch(/only in a container.*docker:\/\//s)
    expect(await type('zkops ensemble status -c ssh://zk9')).toContain('3 of 3 voters synced')
    expect(await type('zkops data ls -c ssh://zk9', 2)).toMatch(/3 containers.*shop-zk1-1/s)

    await type('docker exec shop-zk2-1 truncate -s 0 /data/version-2/currentEpoch && docker stop shop-zk2-1')
    await project.serving(1, 3)
    expect(await type('zkops ensemble status -c docker://zk2', 1)).toMatch(/2 of 3 voters synced.*has exited/s)
    expect(await type('zkops init docker://zk2 --inventory saved.yaml --execute')).toMatch(/^ready: backups, repairs/m)
    await type('zkops data repair -c docker://zk2 --execute')
    expect(await type('zkops ensemble status --inventory saved.yaml')).toContain('3 of 3 voters synced')
    expect(await type('cp saved.yaml zkops.yaml && zkops df && rm zkops.yaml')).toMatch(/zk1.*zk2.*zk3/s)
    await expectNothingLost(witness)
    await type('zkops ensemble status -c docker://zk9', 4)
  })

  test('StatefulSet: the jobs, and a pod in a crash loop', { timeout: 1_200_000 }, async () => {
    await using cluster = await startCluster({ nodes: 1 })
    const { type } = cluster
    await installChart(cluster)
    const witness = await cluster.startWitness([1, 2, 3])
    const target = '-c kubectl://default/zk-1'
    await dailyJobs(type, target)
    for (const change of ['scale 5', 'reconfig add server.4=zk4 --install', 'reconfig enable']) {
      expect(await type(`zkops ${change} ${target}`, 5)).toContain("Change the chart's value replicaCount by one")
    }
    await type('zkops ensemble status -c kubectl://zk-7', 4)
    await type('zkops ensemble status -c kubectl://other/zk-1', 4)

    await crash(cluster, ['zk-1'])
    expect(await witness.writes(120_000)).toBe(true)
    expect(await type(`zkops ensemble status ${target}`, 1)).toMatch(/2 of 3 voters synced.*CrashLoopBackOff/s)
    await type('zkops init kubectl://zk-1 --inventory saved.yaml --execute')
    await type(`zkops data repair --hold --execute ${target}`)
    await cluster.serving()
    expect(await type('zkops ensemble status --inventory saved.yaml')).toContain('3 of 3 voters synced')
    await expectNothingLost(witness)
  })
})
