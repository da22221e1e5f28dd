/* What --install reads from a new host: its memory, its disks and its other servers. /proc/meminfo is replaced by a file. */
import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { emptyHost, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const setMemory = (host: Host, mib: number) =>
  host.must(`echo 'MemTotal: ${mib * 1024} kB' >/run/meminfo && mount --bind /run/meminfo /proc/meminfo`)

async function startNeighbour(host: Host, clientPort: number): Promise<void> {
  await host.write(
    '/srv/other/zoo.cfg',
    `dataDir=/srv/other/data\nclientPort=${clientPort}\nadmin.enableServer=false\n`,
  )
  const start =
    'Environment=ZOOCFGDIR=/srv/other ZOO_LOG_DIR=/srv/other\nExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground'
  await host.write('/etc/systemd/system/zookeeper-other.service', `[Service]\n${start}\n`)
  await host.must('systemctl daemon-reload && systemctl restart zookeeper-other')
  await until('it listens', async () => (await host.must(`ss -Hltn sport = :${clientPort}`)) !== '')
}

describeInFull('--install', () => {
  test('refuses a heap that does not fit, warns of a missing log disk, and applies --heap and --jvm-flag', async () => {
    await using network = await startNetwork()
    const [operator, host] = await Promise.all([network.start('operator'), emptyHost(network, 1)])
    const { type } = operatorShell(operator)
    await operator.write(
      'zkops.yaml',
      'ensembles: {prod: {exec: "ssh {host} sudo -n sh -c {command}", servers: [{id: 1, host: zk1}]}}',
      'admin',
    )
    await setMemory(host, 2048)
    const install = 'zkops config generate --profile medium --inventory zkops.yaml --install --log-device ssd'
    expect(await type(`${install} --dry-run`, 5)).toMatch(/too little memory.*4096 MiB.*2048 MiB/s)
    expect(await type(`${install} --detect --dry-run`)).toMatch(/^ +1 +zk1 +2\.0 GiB/m)

    const fitting = `${install} --heap 200m --jvm-flag=-Dsite=yes`
    expect(await type(`${fitting} --log-dir /ssd/zookeeper --dry-run`)).toContain('the root file system')
    expect(await type(`${fitting} --execute`)).not.toContain('log-device-shared')
    expect(await host.must('ps -ww -o args= -C java')).toMatch(/-Xms200m -Xmx200m .*-Dsite=yes/)
  })

  test('adds a member beside an unrelated server, with a key store of its own name', async () => {
    using authority = createOpensslCa()
    const installStores = async (host: Host): Promise<void> => {
      await host.write('/etc/zk-ssl/ca.pem', authority.trustStore)
      await host.write(`/etc/zk-ssl/${host.name}.pem`, authority.issue(host.name, { address: host.address }))
    }
    const properties = (id: number) => ({
      sslQuorum: true,
      'ssl.quorum.keyStore.location': `/etc/zk-ssl/zk${id}.pem`,
      'ssl.quorum.trustStore.location': '/etc/zk-ssl/ca.pem',
    })
    await using ensemble = await deployEnsemble({ members: 1, reconfig: true, properties, prepare: installStores })
    const { type } = operatorShell(ensemble.operator)
    const host = await ensemble.addHost(2)
    await Promise.all([installZooKeeper(host, '3.9'), installStores(host)])
    const add = "zkops reconfig add 'server.2=zk2:2888:3888:observer;2181' --install"

    await startNeighbour(host, 2181)
    expect(await type(`${add} --dry-run`, 5)).toContain('/srv/other/zoo.cfg has the port 2181')
    await startNeighbour(host, 2182)
    await setMemory(host, 256)
    await type(`${add} --dry-run`)
    await setMemory(host, 200)
    expect(await type(`${add} --dry-run`, 5)).toContain('--accept heap')
    await host.must('umount /proc/meminfo /proc/meminfo')

    const neighbourPid = () => host.must('systemctl show -P MainPID zookeeper-other')
    const before = await neighbourPid()
    expect(await type(`${add} --execute`)).toMatch(/^(?=.*also runs another server)(?=.*zk2\.pem)/s)
    expect([await ensemble.mode(2), await neighbourPid()]).toEqual(['observer', before])
    expect(await host.read('/etc/zookeeper/zoo.cfg')).toContain('/etc/zk-ssl/zk2.pem')
    await type('zkops restart --member 2 --settle 0s --execute')
    expect(await neighbourPid()).toBe(before)
  })
})
