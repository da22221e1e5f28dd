/* Real servers replace a private zoo.cfg at each membership change. The plan warns of that, and its remedy works. */
import { expect, test } from 'vitest'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const CONFIG = '/opt/zookeeper/conf/zoo.cfg'

describeInFull('a secret in a private zoo.cfg', () => {
  test('is exposed by a membership change, unless the printed remedy is run', { timeout: 900_000 }, async () => {
    const properties = { 'ssl.keyStore.password': 'hunter2' }
    await using ensemble = await deployLayout('forking', { members: 2, reconfig: true, properties })
    const makePrivate = (ids: readonly number[]) =>
      Promise.all(ids.map((id) => ensemble.host(id).must(`chmod 600 ${CONFIG}`)))
    const isPublic = async (id: number): Promise<boolean> =>
      (await ensemble.host(id).run(`runuser -u nobody -- cat ${CONFIG}`)).exitCode === 0
    const warningsOf = async (args: string) => {
      const { stdout, stderr, exitCode } = await ensemble.zkops(`reconfig ${args} --json`)
      expect(exitCode, stdout + stderr).toBe(0)
      expect(stdout).not.toContain('hunter2')
      return JSON.parse(stdout).findings.filter(({ code }) => code === 'reconfig.secret-readable')
    }

    await makePrivate([1, 2])
    await ensemble.addHost(3)
    expect(await isPublic(1)).toBe(false)
    expect(await warningsOf('add server.3=zk3 --install --execute')).toHaveLength(1)
    expect(await isPublic(1)).toBe(true)

    const ids = [1, 2, 3]
    await makePrivate(ids)
    await ensemble.addHost(4)
    const add = 'add server.4=zk4:2888:3888:observer --install'
    const [{ message }] = await warningsOf(`${add} --dry-run`)
    for (const id of [...ids, 4]) await ensemble.host(id).must(/sudo chmod [^;]+/.exec(message)![0])
    expect(await warningsOf(`${add} --execute`)).toEqual([])
    expect(await Promise.all([...ids, 4].map(isPublic))).toEqual([false, false, false, false])
  })
})
