/* The words of zkServer.sh and zkCleanup.sh, beside the launcher of a real installation. */
import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { servicesOf } from '../../helpers/hosts/deployments/services.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const TARGET = '-c ssh://zk1 --sudo'
const LAUNCHER = '/opt/zookeeper/bin/zkServer.sh'
const adviceIn = (output: string): string => /run: (.*)/i.exec(output)![1]!

describeInFull('the words of zkServer.sh', () => {
  test('concern the same server as in the launcher', { timeout: 900_000 }, async () => {
    await using ensemble = await deployLayout('forking', { memberZkops: PACKAGE })
    const host = ensemble.host(1)
    const { type } = operatorShell(host)
    const operator = operatorShell(ensemble.operator)
    const zkServer = (verb: string, exitCode = 0) => type(`sudo -u zk ${LAUNCHER} ${verb}`, exitCode)

    const [, mode] = /^Mode: (\w+)/m.exec(await zkServer('status'))!
    expect(await type('zkops srvr')).toContain(`\nMode: ${mode}\n`)
    expect(await type('zkops status')).toMatch(new RegExp(`^ *1 .* ${mode.slice(0, -2)}ing `, 'm'))
    const [, version] = /version (\d[\d.]+\d)/.exec(await zkServer('version'))!
    expect(await type('zkops version')).toMatch(new RegExp(`^server.1 .*version ${version}`, 'm'))

    await type(adviceIn(await type('zkops stop', 2)))
    expect((await servicesOf(host)).servers).toEqual([])
    await zkServer('status', 1)
    await type(adviceIn(await type('zkops start', 2)))
    await ensemble.serving(1, 2, 3)
    await zkServer('status')

    const restarted = (plan: string) => [...new Set(plan.match(/(?<=^ +\d+\. \w+ +server[ .])\d/gm))]
    expect(restarted(await type('zkops restart --sudo --dry-run'))).toEqual(['1'])
    expect(restarted(await operator.type(`zkops restart zk2 ${TARGET} --dry-run`))).toEqual(['2'])

    await operator.type(`zkops config set snapCount=4 --settle 1s -y ${TARGET}`)
    await type(`seq -f 'create /n%g' 12 | zkops shell -y`)
    const snapshotCounts = () =>
      Promise.all(
        [1, 2, 3].map(async (id) => {
          const names = await ensemble.host(id).must(`ls ${ensemble.layout.settings.dataDir}/version-2`)
          return names.match(/^snapshot\./gm)!.length
        }),
      )
    expect(adviceIn(await type('zkops purge --all', 2))).toContain('--connect ssh://')
    await operator.type(`zkops purge --all --keep 1 ${TARGET}`, 5)
    expect(Math.min(...(await snapshotCounts()))).toBeGreaterThan(1)
    const output = await operator.type(`zkops purge --all --keep 1 -y ${TARGET}`)
    expect(output).toMatch(/Server 1:.*done: .*Server 2:.*done: .*Server 3:.*done: /s)
    expect(await snapshotCounts()).toEqual([1, 1, 1])
  })
})
