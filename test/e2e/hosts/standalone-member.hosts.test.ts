/* The recovery without exec for a member that has run standalone, followed as printed. */
import { expect, test } from 'vitest'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

const CONFIG = '/etc/zookeeper/zoo.cfg'

describeOnHosts('a member that has accepted writes of its own', () => {
  test('rejoins with the tree of the ensemble, and its writes are saved', async () => {
    await using ensemble = await deployEnsemble({ memberZkops: PACKAGE })
    const leader = await ensemble.leader()
    const id = leader === 3 ? 2 : 3
    const host = ensemble.host(id)
    await host.must(`sed -i.good /^server/d ${CONFIG} && systemctl restart zookeeper`)
    await ensemble.serving()
    for (const [path, member] of [
      ['/own', id],
      ['/shared', 1],
    ])
      await ensemble.operator.must(`zkops znode create ${path} --connect zk${member}:2181 --accept split-off --execute`)

    await ensemble.writeInventory({ exec: undefined, restart: undefined, stop: undefined, start: undefined })
    const { next } = JSON.parse((await ensemble.zkops('health check --json')).stdout)
    const { recovery } = JSON.parse((await ensemble.operator.run(`${next} --json`, { user: 'admin' })).stdout)
    const steps = recovery.map(({ manual }) => manual).join('\n')
    expect(steps).toMatch(/keep it stopped.*server\.N entries.*data\.resync/s)
    // The member's host has no inventory, so the operator fills in the placeholders.
    const printed = /"(zkops data repair .*?)"/.exec(steps)![1]!
    expect(printed).toMatch(/ZOO_CFG.* --connect LEADER:PORT/)
    const repair = printed.replace('ZOO_CFG', CONFIG).replace('LEADER:PORT', `zk${leader}:2181`)
    await host.must(`systemctl stop zookeeper && mv ${CONFIG}.good ${CONFIG}`)
    const refusal = await host.run(`${repair} --execute`)
    const text = refusal.stdout + refusal.stderr
    expect(refusal.exitCode, text).toBe(5)
    await host.must(/"(zkops znode export .*?)"/.exec(text)![1]!)
    expect(await host.must('cat saved-*')).toContain('/own')
    await host.must(`${/run: (zkops .*)/.exec(text)![1]} --execute && systemctl start zookeeper`)

    await ensemble.serving()
    const children = await ensemble.operator.must(`zkops znode ls / --connect zk${id}:2181`)
    expect([children.includes('shared'), children.includes('own')]).toEqual([true, false])
  })
})
