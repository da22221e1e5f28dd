/* Changes a generated ensemble on hosts with only the steps that config generate prints. */
import { expect, test } from 'vitest'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper, serving } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

const GENERATE = 'zkops config generate --profile small --output members --execute --json --set preAllocSize=1024'
const RECORD = `zkops config inventory init --config members --ensemble prod --execute \
  --exec 'ssh {host} sudo -n sh -c {command}' --restart 'systemctl restart zookeeper' --member-config /etc/zookeeper/zoo.cfg`
const CONF = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf conf >&3; cat <&3'"

describeInFull('regenerated files', () => {
  test('deploy a setting, a JVM flag, a unit and a fourth member', {
    timeout: 1_200_000,
  }, async () => {
    await using network = await startNetwork()
    const operator = await network.start('operator')
    const hosts: Host[] = []
    for (const id of [1, 2, 3, 4]) hosts.push(await network.start(`zk${id}`))
    for (const host of hosts) {
      await installZooKeeper(host, '3.9')
      // The roll verifies the generated heap, which the test hosts' wrapper around Java would override.
      await host.must("sed -i 's/-Xms32m -Xmx128m //' /usr/local/bin/java /usr/bin/java")
    }
    const type = (line: string): Promise<string> => operator.must(line, { user: 'admin' })
    const follow = async (flags: string, members: readonly Host[]): Promise<void> => {
      const { next } = JSON.parse(await type(`${GENERATE} ${flags} --server ${members.map(({ name }) => name)}`))
      await type(RECORD)
      for (const command of (next as string[]).flatMap((step) => /: (.*)/.exec(step)?.[1] ?? [])) {
        await type(command.startsWith('zkops') ? `${command} --settle 100ms --execute` : command)
        if (command.includes('4/install.sh')) await serving([hosts[3]!])
      }
      await serving(members)
    }
    const three = hosts.slice(0, 3)
    const changed = '--set syncLimit=6 jute.maxbuffer=2000000 --sessions 20000'

    await follow('', three)
    await follow(changed, three)
    for (const [i, host] of three.entries()) {
      expect(await host.must(CONF)).toContain('syncLimit=6')
      expect(await host.must('ps -ww -o args= -C java')).toContain('-Djute.maxbuffer=2000000')
      expect(await host.read('/etc/systemd/system/zookeeper.service')).toBe(
        await type(`cat members/${i + 1}/zookeeper.service`),
      )
    }
    await follow(changed, hosts)
    for (const host of hosts) expect(await host.must(CONF)).toContain('server.4=zk4')
  })
})
