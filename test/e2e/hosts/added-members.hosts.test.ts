/* A saved ensemble follows its membership. The servers, ssh, sudo, Docker and Kubernetes are real. */

import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { composeFile, containersServe, startEngineHost } from '../../helpers/hosts/engine.ts'
import { startSavedChart } from '../../helpers/hosts/kubernetes/saved-chart.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const OPTIONS = { timeout: 1_200_000 }
const RESTART = '--settle 0s --execute'

describeInFull('a member that the inventory lacks', () => {
  test('is reached through ssh, but only while its host is confirmed', OPTIONS, async () => {
    await using ensemble = await deployLayout('ansible', { reconfig: true })
    const { type } = operatorShell(ensemble.operator)
    await ensemble.addHost(4)
    const added = ensemble.host(4)
    const pid = () => added.must('systemctl show -p MainPID zookeeper')
    await type('cp zkops.yaml colleague.yaml')
    await type('zkops reconfig add server.4=zk4 --install --inventory colleague.yaml --execute')

    const before = await pid()
    expect(await type(`zkops restart zk4 ${RESTART}`)).toContain('zk4')
    expect(await pid()).not.toBe(before)
    expect(await type('zkops logs -n 1 --format jsonl')).toMatch(/"(?:member|server|id)":"?4/)
    expect(await type('zkops data ls --member 4')).toContain('snapshot')
    expect(await type('zkops health || :')).toContain('4 not expected')
    expect(await type('zkops df')).toMatch(/^(?:[1-4] +zk[1-4] +[\d.]+ \w+ +[\d.]+ \w+ .*\n){4}/m)
    expect(await type('zkops health --verbose || :')).not.toContain('no access to the host')
    expect(await type('zkops doctor || :')).toMatch(/4 servers/)
    await type('zkops config generate --with prometheus --output monitoring --execute && grep -r zk4 monitoring')

    await ensemble.onHosts([1, 2, 3, 4], 'systemctl stop zookeeper')
    expect(await type('zkops data ls --member 4')).toContain('snapshot')
    await ensemble.onHosts([1, 2, 3, 4], 'systemctl start zookeeper')
    await ensemble.serving(1, 2, 3, 4)

    const myid = `${ensemble.layout.settings.dataDir}/myid`
    const confirmedPid = await pid()
    await added.must(`echo 9 >${myid}`)
    expect(await type(`zkops restart 4 ${RESTART}`, 5)).toContain('server 4 is not confirmed: zk4 is server 9')
    await type('cp zkops.yaml written.yaml && echo "    restart: {here: touch restarted}" >>written.yaml')
    await type(`! zkops restart 4 --inventory written.yaml ${RESTART} && test ! -e restarted`)
    expect(await pid()).toBe(confirmedPid)
    await added.must(`echo 4 >${myid}`)

    const removal = await type('zkops reconfig remove 4 --stop --accept leader --execute')
    await type(`${/undo: +(zkops .*)/.exec(removal)![1]} --execute`)
    expect(await ensemble.mode(4)).toBe('follower')

    await ensemble.host(3).must('systemctl stop ssh')
    expect(await type('zkops df -c ssh://zk1 --sudo')).toMatch(/^2 +zk2 +\d.*\n3 +zk3 +- +- /m)
    await ensemble.host(3).must('systemctl start ssh')

    // With a sudo that allows only systemctl, the advice leads from --sudo to a restart that works.
    await ensemble.onHosts([1, 2, 3, 4], "sed -i '/^admin/s|ALL$|/usr/bin/systemctl restart *|' /etc/sudoers")
    await ensemble.onHosts(
      [1, 2, 3, 4],
      `chmod -R a+rX ${ensemble.layout.settings.dataDir} $(dirname ${ensemble.layout.config})`,
    )
    expect(await type('zkops restart 1 -c ssh://zk1 --sudo', 4)).toContain('only systemctl, run: zkops')
    const [exec] = /--exec '.*?'/.exec(await type('zkops restart 1 -c ssh://zk1', 2))!
    await type(`zkops restart 1 -c ssh://zk1 ${exec} ${RESTART}`)
  })

  test('is reached in its container', OPTIONS, async () => {
    await using network = await startNetwork()
    const host = await startEngineHost(network, 'zk1', { releases: ['3.9.5'] })
    const { type } = operatorShell(host)
    async function deploy(size: number): Promise<void> {
      await host.write('prod/compose.yaml', composeFile(size, '3.9.5'), 'admin')
      await type('cd prod && docker compose up -d')
      await containersServe(
        host,
        Array.from({ length: size }, (_, i) => `prod-zoo${i + 1}-1`),
      )
    }
    await deploy(3)
    await type('zkops init docker://prod-zoo1-1 --execute')
    await deploy(4)

    expect(await type('zkops status || :')).toContain('4 of 4 voters synced')
    expect(await type('zkops health || :')).toContain('4 of 4 voters synced')
    expect(await type(`zkops restart 4 ${RESTART}`)).toContain('restart prod-zoo4-1')
    await type('docker rm -f prod-zoo4-1')
    expect(await type('zkops status || :')).toContain('the container of server 4 (zoo4) does not exist')
  })

  test('is reached in its pod', OPTIONS, async () => {
    await using cluster = await startSavedChart()
    const { type } = cluster
    const saved = await type('rm -f zkops.yaml; zkops init kubectl://zk-0 --execute')
    expect(saved).toContain('the chart or operator owns the membership')
    await type("sed -i '/id: 3/d' zkops.yaml && ! grep zk-2 zkops.yaml")

    expect(await type('zkops health --verbose || :')).not.toContain('ssh')
    expect(await type(`zkops restart 3 ${RESTART}`)).toMatch(/delete pod.* zk-2/)
    expect(await type('zkops data ls --member 3')).toContain('snapshot')
  })
})
