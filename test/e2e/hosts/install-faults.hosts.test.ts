/* Refusals and kills of --install. The servers, systemd, ssh and sudo are real. */
import { expect, test } from 'vitest'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { emptyHost, installedFiles, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper, modeOf } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const LIMIT = { timeout: 1_500_000 }
const [STAGE, SCRIPT, PUT] = ['>.stream', 'sh ./install.sh', '^put_tree link_or_copy']
const [STOP, START] = ['systemctl stop zoo', 'systemctl start zoo']

describeInFull('--install', () => {
  test('a killed generation continues, and an addition checks its host, aborts and resumes', LIMIT, async () => {
    await using network = await startNetwork()
    const operator = await network.start('operator')
    const [zk1, zk2] = [await emptyHost(network, 1), await emptyHost(network, 2)]
    await shareSshConnections({ operator, ids: [1, 2] })
    const { type, killedAfter, undo, servers } = operatorShell(operator)
    const prod = { exec: 'ssh {host} sudo -n sh -c {command}', servers: [{ id: 1, host: 'zk1' }] }
    await operator.write('zkops.yaml', JSON.stringify({ ensembles: { prod } }), 'admin')
    await type('umask 077; echo hunter2 >password')
    const generate = 'config generate --profile small --inventory zkops.yaml --password-file password --install'
    await zk1.must('install -m 600 /etc/hosts /etc/key.pem')
    const tls = 'secureClientPort=2281 serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory'
    const stores = 'ssl.keyStore.location=/etc/key.pem ssl.trustStore.location=/etc/hosts ssl.trustStore.type=PEM'
    expect(await type(`zkops ${generate} --execute --set ${tls} ${stores}`, 5)).toContain('can read /etc/key.pem')
    await undo(await type(`zkops ${generate} --execute`))
    for (const text of [STAGE, SCRIPT, START]) await killedAfter(generate, text)
    await type(`zkops ${generate} --execute`)
    expect(await modeOf(zk1)).toBe('leader')

    await zk1.write('/etc/zookeeper/zookeeper-env.sh', 'export ZOO_LOG_DIR="/srv/output"\n')
    const add = 'reconfig add server.2=zk2 --install'
    const expectRefusal = async (reason: RegExp) => {
      const before = await installedFiles(zk2)
      expect(await type(`zkops ${add} --execute`, 5)).toMatch(reason)
      expect([await installedFiles(zk2), await servers()]).toEqual([before, ['1=zk1']])
    }
    const logs = '/var/lib/zookeeper-log'
    for (const [fault, reason, repair] of [
      ['mv /opt/zookeeper /opt/other', /zk2\) has no ZooKeeper/, 'mv /opt/other /opt/zookeeper'],
      [`mount -t tmpfs -o size=1m small ${logs}`, /zk2\) has too little space/, `umount ${logs}`],
      [`install -D /etc/hosts ${logs}/version-2/log.1`, /zk2\) has the data/, `rm -r ${logs}/version-2`],
      ['nc -lk 3888 </dev/null >/dev/null 2>&1 & echo $! >pid', /zk2\) .* port 3888/, 'kill $(cat pid)'],
    ] as const) {
      await zk2.must(fault)
      await expectRefusal(reason)
      await zk2.must(repair)
    }
    await installZooKeeper(zk2, '3.8')
    await expectRefusal(/zk2\) has ZooKeeper 3\.8/)
    await installZooKeeper(zk2, '3.9')
    for (const host of [zk1, zk2]) {
      const heal = await host.block({ ports: [3888] })
      await expectRefusal(/3888/)
      await heal()
    }

    for (const text of [STAGE, START]) {
      await killedAfter(add, text)
      await type('zkops reconfig abort')
      expect(await zk2.must('pgrep java; systemctl is-enabled zookeeper | grep -x enabled; :')).toBe('')
      expect(await servers()).toEqual(['1=zk1'])
    }
    await killedAfter(add, SCRIPT)
    await killedAfter('reconfig resume', START)
    await type('zkops reconfig resume --execute')
    expect(await type('zkops reconfig show')).toContain('2 of 2 members agree')
    expect(await servers()).toEqual(['1=zk1', '2=zk2'])
    const digest = /superDigest=super\\?:([^\\=\n]+)/.exec(await zk2.read('/etc/zookeeper/zoo.cfg'))![1]
    await type(`grep -rlF -e hunter2 -e '${digest}' ssh.log .local/state`, 1)
  })

  test('a killed restore continues or aborts', LIMIT, async () => {
    await using ensemble = await deployEnsemble({ inventory: { backup: { repo: 'backups' } } })
    const { operator, host, starts } = ensemble
    await shareSshConnections(ensemble)
    const { type, killedAfter, undo } = operatorShell(operator)
    const value = async () => (await type('zkops znode get /app')).trim()
    await type('zkops znode create /app good --execute && zkops backup create --ensemble prod')
    await type('zkops znode set /app bad --execute')
    expect(await type('zkops reconfig add server.4=zk4 --install --execute', 5)).toContain('zkops reconfig enable')

    const restore = 'backup restore --ensemble prod --install --confirm prod'
    const abort = 'data undo --ensemble prod --confirm prod'
    await type('zkops backup restore --ensemble prod --install --execute', 2)
    await host(3).must('chmod -x /usr/bin/sudo')
    expect(await type(`zkops ${restore} --execute`, 5)).toMatch(/every voter .* server 3 \(zk3\)/)
    await host(3).must('chmod 4755 /usr/bin/sudo')
    await killedAfter(restore, STAGE)
    expect([await value(), await starts(1)]).toEqual(['bad', 1])
    for (const text of [STOP, PUT]) await killedAfter(restore, text)
    await killedAfter(abort, '^revert 2')
    await type(`zkops ${abort}`)
    expect(await value()).toBe('bad')
    for (const text of [PUT, START]) await killedAfter(restore, text)
    const restored = await type(`zkops ${restore} --execute`)
    expect(await value()).toBe('good')
    await undo(restored, '--execute')
    expect(await value()).toBe('bad')
  })

  test('a killed recovery continues, and is undone', LIMIT, async () => {
    await using ensemble = await deployEnsemble()
    const { operator, network, host } = ensemble
    await shareSshConnections(ensemble)
    const { type, killedAfter, undo, servers } = operatorShell(operator)
    await type('zkops znode create /app kept --execute')
    const recover = 'recover apply --member 1 --server 11=zk1 14=zk4 15=zk5 --install --confirm prod'
    expect(await type(`zkops ${recover} --execute`, 5)).toContain('the quorum is not lost')
    await type('ssh -O exit zk2; ssh -O exit zk3')
    for (const id of [2, 3]) await network.destroy(host(id))
    for (const id of [4, 5]) await emptyHost(network, id)
    await until('the quorum is lost', async () => !(await modeOf(host(1))))
    const files = () => host(1).must('cksum /etc/zookeeper/* /var/lib/zookeeper/myid /var/lib/zookeeper*/version-2/*')
    const before = await files()
    for (const text of [STOP, SCRIPT, START]) await killedAfter(recover, text)
    const recovered = await type(`zkops ${recover} --execute`)
    expect([await type('zkops znode get /app'), await servers()]).toEqual(['kept', ['11=zk1', '14=zk4', '15=zk5']])
    await undo(recovered)
    expect([await files(), await servers()]).toEqual([before, ['1=zk1', '2=zk2', '3=zk3']])
  })
})
