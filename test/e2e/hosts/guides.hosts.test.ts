/* Follows the guides that repair, restore and grow an ensemble that was installed by hand, and checks the output that they show. */
import { expect, test } from 'vitest'
import { RecordedPage } from '../../helpers/documents/recorded-page.ts'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const REFUSED = 5

async function deploy(): Promise<HostEnsemble> {
  const ensemble = await deployEnsemble({ memberZkops: PACKAGE, properties: { '4lw.commands.whitelist': '*' } })
  await shareSshConnections(ensemble)
  await ensemble.operator.must('rm zkops.yaml && zkops create /app good -c zk1 --execute', { user: 'admin' })
  return ensemble
}

function guideOn(host: Host, name: string) {
  const page = new RecordedPage(`docs/guides/${name}.md`)
  return {
    page,
    /** Runs the next example that starts with `start`. The `flags` answer the question that a terminal would ask. */
    async follow(start: string, flags = '', expected = 0): Promise<void> {
      const command = page.pending().find((line) => line.startsWith(start))
      if (command === undefined) throw new Error(`the guide ${name} has no further example of: ${start}`)
      const { exitCode, stdout } = await host.run(`${command} ${flags} 2>&1`, { user: 'admin' })
      expect.soft(exitCode, `${command}\n${stdout}`).toBe(expected)
      page.expectOutput(command, stdout)
    },
  }
}

describeInFull('the output in the guides', () => {
  test('a server does not start', async () => {
    await using ensemble = await deploy()
    const host = ensemble.host(2)
    const { page, follow } = guideOn(host, 'server-does-not-start')
    await ensemble.stop(2)
    await host.must(': >/var/lib/zookeeper/version-2/currentEpoch')
    await ensemble.start(2)
    await until('server 2 exits', async () => (await host.run('systemctl is-active zookeeper')).exitCode !== 0)
    await ensemble.serving(1, 3)

    await follow('zkops diagnose', '', 1)
    await follow('zkops data repair', '--execute')
    expect([await ensemble.mode(2), page.pending()]).toEqual(['follower', []])
  })

  test('replace a dead disk', async () => {
    await using ensemble = await deploy()
    const { page, follow } = guideOn(ensemble.operator, 'replace-a-dead-disk')
    const loseDisk = async () => {
      await ensemble.stop(3)
      await ensemble.host(3).must('rm -r /var/lib/zookeeper/* /var/lib/zookeeper-log/*')
      await ensemble.serving(1, 2)
    }
    await loseDisk()
    await follow('zkops data repair', '--execute')
    expect(await ensemble.mode(3)).toBe('follower')

    await loseDisk()
    await ensemble.stop(2)
    await until('the quorum is lost', async () => (await ensemble.mode(1)) === undefined)
    await follow('zkops data repair', '--execute', REFUSED)
    expect(page.pending()).toEqual([])
  })

  test('back up and restore', async () => {
    await using ensemble = await deploy()
    const { page, follow } = guideOn(ensemble.operator, 'restore')
    await ensemble.operator.must('zkops rm /app -c zk1 --execute', { user: 'admin' })

    await follow('zkops config generate', '--execute')
    await follow('zkops backup create')
    await follow('zkops backup restore', '--execute --confirm zk1')
    expect((await ensemble.zkops('get /app -c zk2')).stdout).toContain('good')
    expect(page.pending()).toEqual([])
  })

  test('add a member', async () => {
    await using ensemble = await deploy()
    const { page, follow } = guideOn(ensemble.operator, 'add-a-member')
    await installZooKeeper(await ensemble.addHost(4), '3.9')

    await follow('zkops init', '--execute')
    await follow('zkops reconfig add', '--execute', REFUSED)
    await follow('zkops reconfig enable', '--execute')
    await follow('zkops reconfig add', '--execute')
    expect(await ensemble.mode(4)).toBe('follower')
    expect(page.pending()).toEqual([])
  })
})
