/* What a restore, its undo and a recovery claim, when a start goes wrong. The servers and systemd are real. */
import { expect, test } from 'vitest'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const LIMIT = { timeout: 1_500_000 }
const RESTORE = 'zkops backup restore --repo backups --ensemble prod --install --confirm prod --execute --verbose'
const CONFIG = '/etc/zookeeper/zoo.cfg'
const DATA = '/var/lib/zookeeper'
const LOGS = '/var/lib/zookeeper-log'
const START = 'systemctl start zookeeper'
const LISTENS = 'until nc -z localhost 2181; do sleep 0.2; done'

/** The backup has the value "good". The servers have "bad", and so have the copies in /srv/data and /srv/logs. */
async function withMistake(ensemble: HostEnsemble) {
  await shareSshConnections(ensemble)
  const shell = operatorShell(ensemble.operator)
  await shell.type('zkops znode create /app good --execute && zkops backup create --ensemble prod --repo backups')
  await shell.type('zkops znode set /app bad --execute')
  for (const id of ensemble.ids)
    await ensemble.host(id).must(`cp -a ${DATA} /srv/data && cp -a ${LOGS} /srv/logs && cp ${CONFIG} /srv/zoo.cfg`)
  return { ...shell, value: async () => (await shell.type('zkops znode get /app')).trim() }
}

const verified = (id: number): string => `verified: server ${id} has the installed tree`
const failed = (id: number): string => `FAILED: server ${id} has the installed tree`

describeInFull.each(['3.4', '3.9'])('on %s', (zookeeper) => {
  test('a standalone server proves what it has loaded', LIMIT, async () => {
    const properties = { 'server.1': undefined }
    await using ensemble = await deployEnsemble({ members: 1, zookeeper, properties, memberZkops: PACKAGE })
    const { writeInventory, starts } = ensemble
    const host = ensemble.host(1)
    const { type, undo, value } = await withMistake(ensemble)

    await host.must(`sed 's|=${DATA}$|=/srv/data|' ${CONFIG} >/srv/old.cfg; ln -s ${DATA} /srv/link`)
    const contradictions = [
      [
        { dataDir: '/srv/data', dataLogDir: '/srv/logs', config: undefined },
        `/srv/data in the inventory, but ${DATA} in`,
      ],
      [{ dataLogDir: '/srv/logs' }, `/srv/logs in the inventory, but ${LOGS} in`],
      [{ config: '/srv/old.cfg' }, `/srv/data in /srv/old.cfg, but ${DATA} in`],
    ] as const
    for (const [fields, reason] of contradictions) {
      await writeInventory(fields)
      for (const command of [
        RESTORE,
        'zkops data purge --member 1 --execute',
        'zkops data repair --member 1 --execute',
      ])
        expect(await type(command, 5)).toContain(reason)
      expect(await type('zkops log verify --member 1')).toContain(reason)
    }
    expect(await starts(1)).toBe(1)

    // A client has written before zkops sees the server.
    const write = `${LISTENS}; zkops znode create /early 1 --connect localhost:2181 --timeout 60s --execute`
    await writeInventory({ dataDir: '/srv/link/', dataLogDir: `${LOGS}/version-2`, start: `${START}; ${write}` })
    const restored = await type(RESTORE)
    expect(restored).toContain(verified(1))
    expect(restored).toMatch(/replaces the data in dataDir \/srv\/link and .*backup was taken from .*zk1/s)
    expect([await value(), await type('zkops znode get /early')]).toEqual(['good', '1'])
    await writeInventory()
    const undone = await undo(restored, '--execute --verbose')
    expect(undone).toContain(verified(1))
    expect(await value()).toBe('bad')
    expect(/^ +undo: +(.*)/m.exec(undone)![1]).toBe(/^undo with: (.*)/m.exec(undone)![1])
    const redone = await undo(undone, '--execute')
    expect(await value()).toBe('good')

    const replay = `setpriv --reuid zookeeper cp /srv/logs/version-2/* ${LOGS}/version-2`
    await writeInventory({ start: `${replay}; ${START}` })
    expect(await type(`${/^undo with: (.*)/m.exec(redone)![1]} --execute`, 1)).toContain(failed(1))
    for (const sabotage of [replay, `echo dataLogDir=/srv/logs >>${CONFIG}`]) {
      await writeInventory({ start: `${sabotage}; ${START}` })
      expect(await type(RESTORE, 1)).toContain(failed(1))
      expect(await value()).toBe('bad')
    }
  })

  test('every member proves what it has loaded, while a client writes', LIMIT, async () => {
    await using ensemble = await deployEnsemble({ zookeeper })
    const { ids, writeInventory } = ensemble
    const witness = await startWitness(ensemble.network, ids)
    const { type, undo, value } = await withMistake(ensemble)
    const restored = await type(RESTORE)
    expect(await value()).toBe('good')
    const undone = await undo(restored, '--execute --verbose')
    expect(await value()).toBe('bad')
    for (const id of ids) for (const output of [restored, undone]) expect(output).toContain(verified(id))
    expect(await witness.writes(60_000)).toBe(true)

    // Only the process knows its directories, because the file is reverted once it has been read.
    const elsewhere = `printf 'dataDir=/srv/data\\ndataLogDir=/srv/logs\\n' >>${CONFIG}; ${START}; ${LISTENS}; cp -p /srv/zoo.cfg ${CONFIG}`
    await writeInventory({ start: `if [ {id} = 2 ]; then ${elsewhere}; else ${START}; fi` })
    expect(await type(RESTORE, 1)).toContain(failed(2))
  })
})

describeInFull('an ensemble', () => {
  test('gets its latest data back from an undo, and keeps its user and flags', LIMIT, async () => {
    const prepare = (host) => host.write('/etc/zookeeper/java.env', 'SERVER_JVMFLAGS=-Djute.maxbuffer=4000000\n')
    await using ensemble = await deployEnsemble({ prepare })
    const { host, writeInventory } = ensemble
    const { type, undo, value } = await withMistake(ensemble)
    // Only server 1 has the last write, and it is the slowest to start.
    await type('zkops znode set /app latest --execute --connect zk1:2181')
    await ensemble.stop(1, 2, 3)
    for (const id of [2, 3]) await host(id).must(`rm ${LOGS}/version-2/* && cp -a /srv/logs/. ${LOGS}`)
    const restored = await type(RESTORE)
    await writeInventory({ start: `[ {id} != 1 ] || sleep 20; ${START}` })
    await undo(restored, '--execute')
    expect(await value()).toBe('latest')

    const byHand = 'env ZOOCFGDIR=/srv ZOO_LOG_DIR=/tmp /opt/zookeeper/bin/zkServer.sh start /etc/zookeeper/zoo.cfg'
    await writeInventory({ start: `if [ {id} = 2 ]; then ${byHand}; else ${START}; fi` })
    const output = await type(RESTORE, 1)
    expect(output).toMatch(/FAILED: .* server 2 is serving, but it runs as root instead of uid/)
    expect(output).toMatch(/FAILED: .* server 2 is serving, but it runs without -Djute.maxbuffer=4000000/)
  })
})

describeInFull('a recovery with static server lists', () => {
  test('makes every member serve the new list', LIMIT, async () => {
    await using ensemble = await deployEnsemble({ zookeeper: '3.8' })
    const { type } = await withMistake(ensemble)
    await ensemble.stop(1, 2, 3)
    for (const id of [1, 2]) await ensemble.host(id).must(`rm -r ${DATA}/* ${LOGS}/* ${CONFIG}`)
    const recover = 'zkops recover apply --member 3 --server 11=zk1 12=zk2 13=zk3 --install --confirm prod --execute'
    await ensemble.writeInventory({ dataLogDir: '/srv/logs' })
    expect(await type(recover, 5)).toContain(`/srv/logs in the inventory, but ${LOGS} in`)
    await ensemble.writeInventory()
    const recovered = await type(`${recover} --verbose`)
    for (const id of ensemble.ids) {
      expect(recovered).toContain(verified(10 + id))
      expect(recovered).toContain(`verified: server ${10 + id} serves the new membership`)
      const list = await type(`zkops znode get /zookeeper/config --connect zk${id}:2181`)
      expect(list.match(/^server\.\d+/gm)!.sort()).toEqual(['server.11', 'server.12', 'server.13'])
    }
    const follower = (await ensemble.leader()) === 1 ? 2 : 1
    await ensemble.stop(follower)
    expect(await type('zkops ensemble status || :')).toContain('2 of 3 voters synced')
    await type(`zkops data repair --member ${10 + follower} --execute`)
    await ensemble.serving()
  })
})
