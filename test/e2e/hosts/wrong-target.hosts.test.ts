/* Hosts on which the obvious target is the wrong one. Each command finds the right server or says why it cannot. */
import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { CLIENT_STORES, INVENTORY_TLS, installClientStores } from '../../helpers/hosts/client-tls.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const CONFIG = '/etc/zookeeper/zoo.cfg'
const STANDALONE = { members: 1, memberZkops: PACKAGE, properties: { 'server.1': undefined } }
const EMBEDDING = `public class Application {
  public static void main(String[] args) { org.apache.zookeeper.server.ZooKeeperServerMain.main(new String[] {"2181", "/tmp/inner"}); }
}`
const INSTANCE_UNIT = `[Service]
User=zookeeper
Environment=ZOO_LOG_DIR=/var/log/zookeeper
ExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground /etc/zk/%i/zoo.cfg
[Install]
WantedBy=multi-user.target
`

/** Enables and starts zookeeper@NAME. */
async function addInstance(host: Host, name: string, id: number, settings: string): Promise<void> {
  const common = `dataDir=/srv/${name}\nadmin.enableServer=false\ninitLimit=10\nsyncLimit=5\n4lw.commands.whitelist=*`
  await host.write('/etc/systemd/system/zookeeper@.service', INSTANCE_UNIT)
  await host.write(`/etc/zk/${name}/zoo.cfg`, `${common}\n${settings}\n`)
  await host.write(`/srv/${name}/myid`, `${id}\n`)
  await host.must(`chown -R zookeeper /srv/${name}; systemctl daemon-reload; systemctl enable --now zookeeper@${name}`)
}

const serves = (host: Host, address: string) =>
  until(`${address} serves`, async () => (await host.run(`echo srvr | nc -w 3 ${address}`)).stdout.includes('Mode'))

describeInFull('the wrong target', () => {
  test('two servers on a host: the one that runs is not preferred', async () => {
    await using ensemble = await deployEnsemble(STANDALONE)
    const host = ensemble.host(1)
    const { type } = operatorShell(host)
    await ensemble.stop(1)
    await host.must('systemctl disable zookeeper && systemctl reset-failed')
    await addInstance(host, 'solr', 1, 'clientPort=2181\nclientPortAddress=127.0.0.1')
    await serves(host, '127.0.0.1 2181')
    // The first installation has data, but its unit is neither enabled nor failed.
    for (const target of ['', '-c ssh://zk1']) await type(`zkops znode ls / ${target}`)

    await addInstance(host, 'kafka', 1, 'clientPort=2181\nclientPortAddress=192.0.2.1')
    await serves(host, 'zk1 2181')
    await type('zkops init ssh://zk1/etc/zk/kafka/zoo.cfg --sudo --inventory saved.yaml --execute')
    await type('zkops znode create /kafka --inventory saved.yaml --execute')
    const expectTwoServers = async (): Promise<void> => {
      for (const line of ['znode create /app --execute', 'data doctor', 'roll restart --sudo --accept downtime']) {
        for (const target of ['', '-c ssh://zk1']) {
          expect(await type(`zkops ${line} ${target}`, 2)).toMatch(
            /there are 2 servers.*kafka\S+ +\(server 1, stopped/s,
          )
        }
      }
    }
    await host.must('systemctl stop zookeeper@kafka; systemctl reset-failed')
    await expectTwoServers()
    await host.must('systemctl disable zookeeper@kafka; systemctl start zookeeper@kafka')
    await host.must('systemctl kill --signal KILL zookeeper@kafka')
    await expectTwoServers()

    const solrState = () => host.must('cat /etc/zk/solr/zoo.cfg; systemctl show -p MainPID zookeeper@solr')
    const stateBefore = await solrState()
    const roll = 'zkops roll config --set maxClientCnxns=7 --accept downtime --settle 1s --execute'
    // An earlier release saved no path.
    await type('sed "s/, config: [^,}]*//" saved.yaml >old.yaml && ! grep config: old.yaml')
    await type(`! ${roll} --inventory old.yaml`)
    expect(await type('zkops log dump --member 1 --inventory saved.yaml')).toMatch(/create +\/kafka/)
    expect(await type('zkops data repair --member 1 --inventory saved.yaml --dry-run')).not.toContain('solr')
    await type(`${roll} --inventory saved.yaml`)
    expect(await host.read('/etc/zk/kafka/zoo.cfg')).toContain('maxClientCnxns=7')
    expect(await solrState()).toBe(stateBefore)

    // The command that is printed for a client port finds that server, also after it has stopped.
    await addInstance(host, 'third', 1, 'clientPort=2182')
    await serves(host, 'zk1 2182')
    const operator = operatorShell(ensemble.operator)
    const refusal = await operator.type('zkops restart --all --accept downtime --settle 1s -c zk1:2182', 2)
    const [restart] = /zkops roll restart .*/.exec(refusal) ?? expect.fail(refusal)
    await host.must('systemctl stop zookeeper@third')
    expect(await operator.type(`${restart.replace('=2182', '=2183')} --execute`, 2)).toContain(
      'no server with client port 2183',
    )
    await operator.type(`${restart} --execute`)
    await serves(host, 'zk1 2182')
    expect(await solrState()).toBe(stateBefore)
  })

  test('two ensembles without units: a stopped server is not taken for its neighbour', async () => {
    await using ensemble = await deployEnsemble({ memberZkops: PACKAGE })
    const operator = operatorShell(ensemble.operator)
    const host = ensemble.host(2)
    const member = operatorShell(host)
    await operator.type('rm zkops.yaml')
    const routes = [
      [member, ''],
      [operator, '-c ssh://zk2 --sudo'],
    ] as const

    await host.must(`set -e; cp -a /etc/zookeeper /etc/zookeeper.bak; mkdir -p /opt/old/conf /opt/kafka/config /srv/old/version-2
      sed s,=/var/lib/zookeeper,=/srv/old, ${CONFIG} >/opt/old/conf/zoo.cfg
      printf 'dataDir=/tmp/zookeeper\\nclientPort=2181\\n' >/opt/kafka/config/zookeeper.properties`)
    for (const [{ type }, target] of routes) {
      expect(await type(`zkops ensemble status ${target}`)).not.toMatch(/may belong|zookeeper\.bak|\/opt\//)
    }

    // The files of the second ensemble are in a directory that only the path of a peer leads to, until they are moved.
    const launch = (directory: string, verb: string): string =>
      `runuser -u zookeeper -- env ZOO_LOG_DIR=/srv/b /opt/zookeeper/bin/zkServer.sh --config ${directory} ${verb} >/dev/null 2>&1`
    for (const id of ensemble.ids) {
      await ensemble.host(id).must(`set -e; mkdir -p /var/b /srv/b; echo ${id} >/srv/b/myid; chown -R zookeeper: /srv/b
        sed '/^dataLogDir/d; s,/var/lib/zookeeper,/srv/b,; s/2181/2182/; s/888/889/g' ${CONFIG} >/var/b/zoo.cfg
        echo admin.enableServer=false >>/var/b/zoo.cfg; cp /etc/zookeeper/log* /var/b; ${launch('/var/b', 'start')}`)
    }
    for (const id of ensemble.ids) await serves(ensemble.host(id), '127.0.0.1 2182')
    await host.must(launch('/var/b', 'stop'))
    const second = '-c ssh://zk1/var/b/zoo.cfg --sudo'
    const expectPeer = async (): Promise<void> => {
      const status = await operator.type(`zkops health check ${second} || :`)
      expect(status).toContain('health.member-down')
      expect(status).not.toContain('another ensemble')
    }
    await expectPeer()

    await host.must('mv /var/b /etc/zookeeper-b')
    for (const [{ type }, target] of routes) {
      for (const line of ['health check', 'data repair --dry-run', 'znode create /app --execute']) {
        expect(await type(`! zkops ${line} ${target}`)).toMatch(/2 servers.*-b\S+ +\(server 2, stopped, port 2182/s)
      }
    }
    await host.must('mv /etc/zookeeper-b/zoo.cfg /etc/zookeeper-b/zoo.cfg.retired')
    await member.type('zkops ensemble status')
    await host.must('mv /etc/zookeeper-b/zoo.cfg.retired /etc/zookeeper-b/zoo.cfg; rm -r /srv/b/*')
    for (const [{ type }, target] of routes) {
      const answer = await type(`zkops data repair --dry-run ${target || '--sudo'}`)
      expect(answer).toMatch(/\/etc\/zookeeper\/zoo\.cfg.*-b\/zoo\.cfg may belong to a stopped server/s)
      expect(answer).toContain('Nothing to do for server 2')
    }

    await host.must('mv /etc/zookeeper-b /var/b')
    await expectPeer()
    const plan = await operator.type(`zkops data repair --member 2 --remedy data.resync --dry-run ${second} || :`)
    expect(plan).toContain('/srv/b')
    expect(plan).not.toMatch(/another ensemble|\/var\/lib\/zookeeper/)
    for (const id of ensemble.ids) expect(await ensemble.starts(id)).toBe(1)
  })

  test("a copy of a member's host is no member, but a member behind a translated address is", async () => {
    await using ensemble = await deployEnsemble({ memberZkops: PACKAGE })
    const operator = operatorShell(ensemble.operator)
    await operator.type('zkops znode create /app original --execute && rm zkops.yaml')
    const copy = await ensemble.network.start('zk5', { zkops: PACKAGE })
    await installZooKeeper(copy, '3.9')
    const files = 'etc/zookeeper etc/systemd/system/zookeeper.service var/lib/zookeeper var/lib/zookeeper-log'
    const archive = await ensemble.host(2).must(`tar -C / -cz ${files} | base64`)
    await copy.must('base64 -d | tar -C / -xz; systemctl daemon-reload', { input: archive })

    const expectRefusals = async (): Promise<void> => {
      for (const [{ type }, target] of [
        [operatorShell(copy), ''],
        [operator, '-c ssh://zk5'],
      ] as const) {
        for (const line of ['znode set /app copy --execute', 'ensemble status', 'restart 3 --sudo', 'init --execute']) {
          expect(await type(`zkops ${line} ${target}`, 5)).toContain('its myid is 2, but server.2 is another host, zk2')
        }
        expect(await type(`zkops log dump --sudo ${target}`)).toMatch(/create +\/app/)
      }
    }
    await expectRefusals()
    const withWildcard = `sed -i s/=zk2:/=0.0.0.0:/ ${CONFIG}`
    await copy.must(`cp ${CONFIG} /root; ${withWildcard}`)
    await expectRefusals()
    await copy.must(`cp /root/zoo.cfg ${CONFIG}`)
    await ensemble.stop(2)
    await ensemble.serving(1, 3)
    await expectRefusals()
    const [advice] = /--connect \S+\w/.exec(await operator.type('zkops ensemble status -c ssh://zk5', 5))!
    expect(await operator.type(`zkops znode get /app ${advice}`)).toContain('original')

    // The address of zk2 is now translated to another one, and its host has another name.
    const member = ensemble.host(2)
    await member.must(`set -e; hostname inner; echo quorumListenOnAllIPs=true >>${CONFIG}
      ip address del 192.0.2.2/24 dev eth0; ip address add 192.0.2.12/24 dev eth0
      ip route add local 192.0.2.2 dev lo`)
    const onMember = operatorShell(member)
    const expectMember = async (status: string, exitCode: number): Promise<void> => {
      expect(await onMember.type('zkops ensemble status', exitCode)).toContain(status)
      expect(await operator.type('zkops ensemble status -c ssh://zk12', exitCode)).toContain(status)
      expect(await onMember.type('zkops znode get /app')).toContain('original')
    }
    await expectMember('2 of 3 voters synced', 1)
    await member.must(`${withWildcard}; systemctl start zookeeper`)
    await ensemble.serving()
    await expectMember('3 of 3 voters synced', 0)
  })

  test('a removed member says so, and changes only itself', async () => {
    await using ensemble = await deployEnsemble({ members: 4, reconfig: true, memberZkops: PACKAGE })
    const operator = operatorShell(ensemble.operator)
    await operator.type('zkops znode create /app --execute && rm zkops.yaml')
    const login = '--auth-user super --password-file super.password'
    const removal = await operator.type(`zkops reconfig remove 4 -c ssh://zk4 --sudo ${login} --execute`)

    for (const [{ type }, target] of [
      [operatorShell(ensemble.host(4)), ''],
      [operator, '-c ssh://zk4'],
    ] as const) {
      expect(await type(`zkops ensemble status ${target} || :`)).toMatch(/server 4 .* is not a member: it was removed/)
      expect(await type(`zkops znode rm /app --execute ${target}`, 5)).toContain('--connect ssh://zk1')
      expect(await type(`zkops log dump ${target}`)).toMatch(/create +\/app/)
    }
    const target = '-c ssh://zk4 --sudo'
    await operator.type(`zkops backup create --repo backups ${target}`)
    for (const line of [
      'restart 3',
      'roll config --set maxClientCnxns=7',
      'data repair --member 3 --remedy data.resync --accept-loss',
      'backup restore --repo backups --install --confirm zk4',
    ]) {
      expect(await operator.type(`zkops ${line} --dry-run ${target}`, 5)).toContain('--connect ssh://zk1')
    }
    await operator.undo(removal, '--execute')
    expect(await operator.type(`zkops znode ls / ${target}`)).not.toContain('not a member')
  })

  test('peers whose names only the members resolve', async () => {
    const properties = Object.fromEntries([1, 2, 3].map((id) => [`server.${id}`, `node${id}.internal:2888:3888`]))
    const prepare = async (host: Host) =>
      void (await host.must('for id in 1 2 3; do echo 192.0.2.$id host$id.example node$id.internal; done >>/etc/hosts'))
    await using ensemble = await deployEnsemble({ properties, prepare })
    const { type } = operatorShell(ensemble.operator)
    await type('rm zkops.yaml')
    expect(await type('zkops ensemble status -c ssh://zk1')).toContain('3 of 3 voters synced')
    await type('zkops init ssh://zk1 --sudo --inventory saved.yaml --execute')
    expect(await type('cat saved.yaml')).toContain('ssh 192.0.2.3 sudo')
    expect(await type('zkops restart --all --inventory saved.yaml --settle 1s --execute')).toContain('done: 3 steps')

    await ensemble.operator.write('.ssh/config', 'Host 192.0.2.3\n  Port 23\n', 'admin')
    const refusal = await type('zkops restart --all -c ssh://zk1 --sudo --dry-run', 5)
    expect(refusal).not.toContain('zkops.yaml')
    const [, name, address] = /"(Host \S+)"\s+with\s+"(HostName \S+)"/.exec(refusal)!
    expect(await type('zkops ensemble status -c ssh://zk1 || :')).toContain(name)
    await type(`printf '%s\\n' '${name}' '${address}' >>.ssh/config`)
    await type('zkops restart --all -c ssh://zk1 --sudo --dry-run')
  })

  test('three members on a host are one target', async () => {
    await using ensemble = await deployEnsemble(STANDALONE)
    const host = ensemble.host(1)
    const { type } = operatorShell(host)
    await ensemble.stop(1)
    await host.must('systemctl disable zookeeper && systemctl reset-failed')
    const ids = [1, 2, 3]
    const list = ids.map((id) => `server.${id}=localhost:288${id}:388${id}`).join('\n')
    for (const id of ids) await addInstance(host, `member${id}`, id, `clientPort=218${id}\n${list}`)
    for (const id of ids) await serves(host, `127.0.0.1 218${id}`)

    for (const target of ['', '-c ssh://zk1', '-c local:///etc/zk/member2/zoo.cfg']) {
      expect(await type(`zkops ensemble status ${target}`)).toContain('3 of 3 voters synced')
    }
    for (const target of ['', '-c ssh://zk1']) {
      for (const line of ['data repair --sudo', 'log dump']) {
        expect(await type(`zkops ${line} ${target}`, 2)).toContain('there are 3 servers')
      }
      await type(`zkops restart --sudo ${target}`, 2)
    }
    await type('zkops znode create /app --execute')
    expect(await type('zkops log dump --member 3')).toMatch(/create +\/app/)
    expect(await type('zkops restart --all --sudo --settle 1s --execute')).toContain('done: 3 steps')
    await host.must('systemctl stop zookeeper@member1')
    for (const id of [2, 3]) await serves(host, `127.0.0.1 218${id}`)
    expect(await type('zkops ensemble status', 1)).toContain('2 of 3 voters synced')
    await type('zkops init --sudo --execute')
    expect((await type('cat zkops.yaml')).match(/config: \S+cfg/g)).toEqual(
      ids.map((id) => `config: /etc/zk/member${id}/zoo.cfg`),
    )
  })

  test('one host: hidden facts, other names, a second server and an embedded one', async () => {
    await using ensemble = await deployEnsemble(STANDALONE)
    const host = ensemble.host(1)
    const { type } = operatorShell(host)
    const answers = (port: number) =>
      until(`port ${port} answers`, async () =>
        (await host.run(`echo srvr | nc 127.0.0.1 ${port}`)).stdout.includes('Mode'),
      )
    await type('zkops znode create /who first --execute')

    await host.must('mount -o remount,hidepid=2 /proc')
    expect(await type('zkops znode get /who')).toMatch(/first.*sudo would also show its process/s)
    await host.must(`mount -o remount,hidepid=0 /proc; chmod 600 ${CONFIG}`)
    expect(await type('zkops znode get /who')).toMatch(/first.*sudo would also show its configuration/s)
    expect(await type('zkops data purge --execute', 3)).toContain('run: zkops data purge --execute --sudo')
    await host.must(`chmod 644 ${CONFIG}`)

    for (const line of [
      'zkops znode rm /who --ensemble prdo',
      'ZKOPS_ENSEMBLE=prdo zkops data repair',
      'zkops data purge --ensemble prdo',
      'zkops data purge "" --sudo',
    ]) {
      expect(await type(`${line} --execute`, 2)).not.toContain('Using')
    }
    await host.write(
      'zkops.yaml',
      'ensembles: {other: {servers: [{id: 1, host: zk9}], exec: touch contacted}}',
      'admin',
    )
    expect(await type('zkops snapshot cat /who --sudo')).toContain('first')
    expect(await type('sudo zkops data repair --dry-run')).toContain('Nothing to do')
    await type('test ! -e contacted && rm zkops.yaml')

    await host.write('second/zoo.cfg', 'dataDir=data\nclientPort=2182\nadmin.enableServer=false\n', 'admin')
    const second = (verb: string) =>
      type(`cd second; ZOO_LOG_DIR=. /opt/zookeeper/bin/zkServer.sh ${verb} $PWD/zoo.cfg >/dev/null 2>&1`)
    await second('start')
    await answers(2182)
    for (const target of ['', '-c ssh://zk1']) {
      const listing = await type(`zkops data purge --execute ${target}`, 2)
      const [first, other] = listing.match(/--connect \S+/g)!.sort()
      expect(await type(`zkops snapshot cat /who ${first}`)).toContain('first')
      for (const topic of ['znode', 'snapshot'])
        expect(await type(`zkops ${topic} ls / ${other} 2>/dev/null`)).toBe('zookeeper\n')
    }
    await second('stop')
    expect(await ensemble.starts(1)).toBe(1)

    await ensemble.stop(1)
    await host.write('/tmp/Application.java', EMBEDDING)
    host.spawn("exec java -cp '/opt/zookeeper/lib/*' /tmp/Application.java >/dev/null")
    await answers(2181)
    await host.run('zkops data repair --accept downtime --execute')
    expect(await type('zkops roll restart --sudo --accept downtime --execute || :')).toMatch(/embedded|refused/)
    expect(await ensemble.starts(1)).toBe(1)
    await host.must('rm -r /etc/zookeeper /etc/systemd/system/zookeeper.service; systemctl daemon-reload')
    expect(await type('zkops znode ls /')).toMatch(/^zookeeper\nUsing localhost:2181/)
    await type('zkops data purge --sudo --execute', 2)
  })

  test('peers: names that lead elsewhere, hostile names, a lost disk and a lost host', async () => {
    await using ensemble = await deployEnsemble({ reconfig: true })
    const { type } = operatorShell(ensemble.operator)
    await type('rm zkops.yaml')
    const target = '-c ssh://zk1 --sudo'

    await ensemble.operator.write('.ssh/config', 'Host zk2\n  HostName zk3\n', 'admin')
    expect(await type(`zkops ensemble status ${target} || :`)).toContain('ssh://zk2 is server 3')
    expect(await type(`zkops roll restart --execute ${target}`, 5)).toContain('ssh://zk2 is server 3')
    await type(`zkops data repair --member 2 --remedy data.resync --execute ${target}`, 4)
    await type('zkops init ssh://zk1 --execute', 5)
    await type('test ! -e zkops.yaml && rm .ssh/config')

    for (const name of ['-oProxyCommand=touch\\ marker', '$(touch\\ marker)']) {
      await ensemble.host(1).must(`cp -p ${CONFIG} /root && echo 'server.9=${name}:2888:3888' >>${CONFIG}`)
      expect(await type(`zkops roll restart --execute ${target}`, 3)).toContain('server.9 has an invalid host name')
      await ensemble.host(1).must(`cp -p /root/zoo.cfg ${CONFIG}`)
    }
    await type('test ! -e marker')
    for (const id of ensemble.ids) expect(await ensemble.starts(id)).toBe(1)

    await ensemble.stop(2)
    await ensemble.serving(1, 3)
    await ensemble.host(2).must('rm -r /var/lib/zookeeper/*')
    await type('zkops data repair -c ssh://zk2 --sudo --remedy data.resync --execute')
    expect(await ensemble.mode(2)).toBe('follower')

    await ensemble.network.destroy(ensemble.host(3))
    await until('two members serve', async () =>
      (await type(`zkops ensemble status ${target} || :`)).includes('2 of 3 voters synced'),
    )
    await type(
      `zkops reconfig remove 3 --accept two-voters --auth-user super --password-file super.password --execute ${target}`,
    )
  })

  test('a single server with only a TLS port', async () => {
    using authority = createOpensslCa()
    const netty = 'org.apache.zookeeper.server.NettyServerCnxnFactory'
    const tls = {
      clientPort: undefined,
      secureClientPort: 2281,
      serverCnxnFactory: netty,
      'admin.enableServer': false,
      ...CLIENT_STORES,
    }
    const properties = { ...STANDALONE.properties, ...tls }
    await using ensemble = await deployEnsemble({
      ...STANDALONE,
      properties,
      serving: 0,
      prepare: (host) => installClientStores(host, authority),
    })
    const { type } = operatorShell(ensemble.host(1))
    await until('it listens', async () => (await type('ss -ltn')).includes(':2281'))
    const credentials = Object.entries(INVENTORY_TLS)
      .map(([name, file]) => `--tls-${name} ${file}`)
      .join(' ')
    for (const [i, target] of ['', '-c ssh://zk1'].entries()) {
      expect(await type(`zkops ensemble status ${target}`, 4)).toMatch(/TLS certificate is not trusted/)
      await type(`zkops znode create /app${i} --execute ${credentials} ${target}`)
      expect(await type(`zkops log dump ${target}`)).toContain(`/app${i}`)
      await type(`zkops backup create --repo backups${i} ${target}`)
    }
    await type(`zkops backup restore --repo backups1 --install --confirm zk1 --execute --sudo ${credentials}`)
    expect(await type(`zkops init --sudo --execute ${credentials}`)).toMatch(
      /^ready: health checks, backups, rolling restarts, repairs/m,
    )
    await type('zkops roll restart --accept downtime --settle 1s --execute')
  })
})
