/* Production on zk1 to zk3, beside a staging ensemble with the same ids and ports on zk12 and zk13. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { installZooKeeper, serving } from '../../helpers/hosts/server.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const CONFIG = '/etc/zookeeper/zoo.cfg'
const UNIT = '/etc/systemd/system/zookeeper.service'
const TO_STAGING = `sed -i 's/=zk2:/=zk12:/; s/=zk3:/=zk13:/' ${CONFIG}`

describeOnHosts('a roll beside another ensemble', () => {
  let ensemble: HostEnsemble
  beforeAll(async () => {
    ensemble = await deployEnsemble({ inventory: { timeout: '10s' } })
    const [config, unit] = [await ensemble.host(1).read(CONFIG), await ensemble.host(1).read(UNIT)]
    const staging = [await ensemble.addHost(12), await ensemble.addHost(13)]
    for (const host of staging) {
      await installZooKeeper(host, '3.9')
      await host.write(CONFIG, config.replaceAll('=zk', '=zk1'))
      await host.write(UNIT, unit)
      await host.must(`mkdir -p /var/lib/zookeeper; echo ${host.name.slice(3)} >/var/lib/zookeeper/myid
        chown -R zookeeper: /var/lib/zookeeper*; systemctl start zookeeper`)
    }
    await serving(staging)
    await ensemble.host(1).must(`cp -p ${CONFIG} /etc/hosts /root`)
  })
  afterEach(async () => {
    await ensemble.host(1).must(`cp -p /root/zoo.cfg ${CONFIG}; cat /root/hosts >/etc/hosts`)
  })
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  async function run(args: string, exitCode: number): Promise<string> {
    const result = await ensemble.zkops(args)
    expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode)
    return result.stdout
  }

  test("is refused if a member's file has the hosts of the other ensemble", async () => {
    await ensemble.host(1).must(TO_STAGING)
    const text = await run('roll restart --accept blocked-path --execute', 5)
    expect(text).toMatch(/server 1 would use zk12:3888 \(192\.0\.2\.12\) for server 2.*zk13.*refused\.membership/s)
    expect(await ensemble.starts(1)).toBe(1)
    await until(
      'the traces have ended',
      async () => (await ensemble.host(1).run('pgrep -f "[/]dev/tcp/.0"')).exitCode === 1,
    )
  })

  test.runIf(FULL)('is refused if an unchanged name resolves to the other ensemble', async () => {
    await ensemble.host(1).must(`sed 's/^192.0.2.3 /192.0.2.13 /' /root/hosts >/etc/hosts`)
    expect(await run('roll restart --dry-run', 5)).toMatch(/zk3:3888 \(192\.0\.2\.13\).*refused\.membership/s)
  })

  test('shows new hosts that lead to their servers: a translated address, an alias and the wildcard', async () => {
    await ensemble.host(1).must(`set -e; echo 192.0.2.3 alias3 >>/etc/hosts
      nft 'add table ip service; add chain ip service out { type nat hook output priority -100; }'
      nft 'add rule ip service out ip daddr 192.0.2.202 dnat to 192.0.2.2'
      sed -i 's/=zk1:/=0.0.0.0:/; s/=zk2:/=192.0.2.202:/; s/=zk3:/=alias3:/' ${CONFIG}`)
    const text = await run('roll restart --dry-run', 0)
    for (const [id, host] of ['0.0.0.0', '192.0.2.202', 'alias3'].entries()) {
      expect(text).toContain(`server.${id + 1} zk${id + 1}:2888:3888 → ${host}:2888:3888`)
    }
    expect(text).not.toMatch(/warning|not checked/)
  })

  test.runIf(FULL)('points to a name that resolves differently before the port that it makes unreachable', async () => {
    await ensemble.host(1).must(`sed 's/^192.0.2.3 /192.0.2.100 /' /root/hosts >/etc/hosts`)
    expect(await run('health network', 1)).toMatch(/network\.names-differ.*network\.election-blocked/s)
  })

  test.runIf(FULL)('does not start a stopped member with the hosts of the other ensemble', async () => {
    await ensemble.stop(1)
    await ensemble.serving(2, 3)
    await ensemble.host(1).must(TO_STAGING)
    expect(await run('roll restart --member 1 --execute', 5)).toContain('refused.membership')
    expect(await ensemble.mode(1)).toBeUndefined()
  })

  test.runIf(FULL)('waits for a member whose restart command loses its connection', async () => {
    // The script stands in for a reboot: it ends the ssh session first, and starts the server after a pause.
    const boot = 'sleep 1; systemctl stop zookeeper; sleep 2; systemctl start zookeeper'
    const script = `setsid sh -c '${boot}' >/dev/null 2>&1 </dev/null &
      kill -9 $(ps -eo pid,args | awk '/sshd.*[ ]admin@/ { print $1 }'); sleep 60`
    await ensemble.start(1)
    await ensemble.serving()
    const id = (await ensemble.leader()) === 2 ? 3 : 2
    await ensemble.host(id).write('/root/patch', script)
    const text = await run(`roll restart --member ${id} --exec 'ssh {host} sudo sh /root/patch' --execute`, 0)
    expect(text).toMatch(/^done: 1 step\nverified: \d+ checks passed \(/m)
    expect(await ensemble.starts(id)).toBe(2)
  })
})

describeInFull('an ensemble whose entries have no client address', () => {
  test('moves a member to its second name', async () => {
    const entries = Object.fromEntries([1, 2, 3].map((id) => [`server.${id}`, `zk${id}:2888:3888`]))
    await using ensemble = await deployEnsemble({ reconfig: true, properties: { clientPort: 2181, ...entries } })
    const id = (await ensemble.leader()) === 2 ? 3 : 2
    for (const member of ensemble.ids) await ensemble.host(member).must(`echo 192.0.2.${id} second >>/etc/hosts`)
    const { exitCode, stdout, stderr } = await ensemble.zkops(
      `reconfig address ${id} --spec second:2888:3888 --execute`,
    )
    expect(exitCode, stdout + stderr).toBe(0)
    expect(stdout).not.toMatch(/FAILED|\b(PRE|POST)\d/)
  })
})
