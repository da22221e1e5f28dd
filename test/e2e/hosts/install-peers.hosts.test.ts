/* `--install` on layouts that others wrote, with an inventory of only hosts and `exec`. */
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { SITE_FLAG } from '../../helpers/hosts/deployments/layouts.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { modeOf, serving } from '../../helpers/hosts/server.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'

const LIMIT = { timeout: 600_000 }
const ADD = 'zkops reconfig add server.2=zk2 --install --execute'
const GENERATE =
  'zkops config generate --profile dev --inventory zkops.yaml --password-file password --install --execute'
const ONE_MEMBER = { members: 1, reconfig: true }

/** The user, the group and the JVM flags of the server. The name of its log file includes that of the host. */
async function launchOn(host: Host): Promise<readonly string[]> {
  const line = await host.must('ps -ww -o user:20=,group:20=,args= -C java')
  const [user, group, , ...words] = line.trim().split(/\s+/)
  return [user!, group!, ...words.filter((word) => /^-[DX]/.test(word) && !word.includes('log.file')).sort()]
}

/** Everything that an installation may write. */
const stateOf = (host: Host): Promise<string> =>
  host.must(
    "cksum /etc/passwd /etc/group; find /etc /srv /var/lib/zoo* /var/log -xdev -path /var/log/journal -prune -o -printf '%p %u %m\\n' | sort",
  )

async function expectLikePeer(ensemble: LayoutEnsemble, unit: string): Promise<void> {
  const [peer, joiner] = [1, 2].map(ensemble.host) as [Host, Host]
  expect(await launchOn(joiner)).toEqual(await launchOn(peer))
  expect(await launchOn(joiner)).toContain(SITE_FLAG)
  expect(await joiner.must(`systemctl is-active ${unit}; systemctl is-enabled ${unit} 2>/dev/null`)).toBe(
    'active\nenabled\n',
  )
  expect(await operatorShell(ensemble.operator).type('cat zkops.yaml')).not.toMatch(/start|stop/)
  await joiner.must(`systemctl restart ${unit}`)
  await serving([peer, joiner])
}

describeOnHosts('a joiner is installed like its peer', () => {
  test.each(FULL ? (['forking', 'debian', 'ansible', 'confluent'] as const) : (['ansible'] as const))(
    '%s',
    LIMIT,
    async (name) => {
      await using ensemble = await deployLayout(name, ONE_MEMBER)
      const { layout } = ensemble
      const joiner = await ensemble.addHost(2)
      await operatorShell(ensemble.operator).type(ADD)
      await expectLikePeer(ensemble, layout.unit!)
      const files = Object.keys(layout.files).filter((path) => !path.includes('confluent-kafka'))
      const service = `systemctl cat ${layout.unit}; cat ${files.join(' ')}; stat -L -c '%n %U %G %a' ${files.join(' ')}; stat -L -c '%U %a' $(dirname ${layout.config})`
      expect(await joiner.must(service)).toBe(await ensemble.host(1).must(service))
      expect(await joiner.read(layout.config)).toContain('db.autocreate=false')
    },
  )

  test('that was started by hand, and gets a unit', LIMIT, async () => {
    await using ensemble = await deployLayout('manual', ONE_MEMBER)
    await ensemble.addHost(2)
    const output = await operatorShell(ensemble.operator).type(ADD)
    expect(output).toContain('gets the unit zookeeper.service')
    await expectLikePeer(ensemble, 'zookeeper.service')
    expect(await ensemble.host(2).must('stat -c %a /srv/*/conf/java.env')).toBe('640\n')
  })
})

describeInFull('--install on a host that others have prepared', () => {
  test('names a private file, an agent, Java and a disk before it writes anything', LIMIT, async () => {
    const prepare = (host: Host) =>
      host.must(`echo JDK_JAVA_OPTIONS=-Dsite.file=/etc/site.txt | install -m 600 /dev/stdin /etc/private; touch /etc/site.txt
        echo EnvironmentFile=-/etc/private >>/etc/systemd/system/zookeeper.service.d/10-site.conf`)
    await using ensemble = await deployLayout('ansible', { ...ONE_MEMBER, prepare })
    const joiner = await ensemble.addHost(2)
    const { type } = operatorShell(ensemble.operator)
    await joiner.must("umount /var/lib/zookeeper-log; echo 'ssd /var/lib/zookeeper-log tmpfs defaults' >/etc/fstab")
    await joiner.must('mount -t tmpfs none /opt/java')
    for (const [reason, repair] of [
      ['has no Java at /opt/java/bin/java', 'umount /opt/java'],
      [
        'lacks /etc/site.txt, /etc/private,',
        'touch /etc/site.txt; echo JDK_JAVA_OPTIONS=-Dsite.file=/etc/site.txt >/etc/private',
      ],
      ['has not mounted /var/lib/zookeeper-log', ': >/etc/fstab'],
    ]) {
      const before = await stateOf(joiner)
      expect(await type(ADD, 5)).toContain(reason)
      expect(await stateOf(joiner)).toBe(before)
      await joiner.must(repair!)
    }
    expect(await type(ADD)).toContain('joiner.log-device')
    await expectLikePeer(ensemble, 'zookeeper.service')
  })

  test(
    "keeps the host's environment file and shared directories, and requires the unit's programs",
    LIMIT,
    async () => {
      const prepare = (host: Host) =>
        host.must(`cp /bin/true /opt/prepare; echo AGENT=zk1 >/etc/default/agent
        printf '%s\\n' ExecStartPre=/opt/prepare EnvironmentFile=/etc/default/agent >>/etc/systemd/system/zookeeper.service.d/10-site.conf`)
      await using ensemble = await deployLayout('ansible', { ...ONE_MEMBER, prepare })
      const joiner = await ensemble.addHost(2)
      const { type } = operatorShell(ensemble.operator)
      await joiner.must(`echo AGENT=zk2 >/etc/default/agent; groupadd broker
      install -d -g broker -m 750 /etc/zookeeper; install -d -g broker -m 777 /var/log/zookeeper`)
      expect(await type(ADD, 5)).toContain('lacks /opt/prepare,')
      await joiner.must('cp /bin/true /opt/prepare')
      const output = (await type(ADD)).replace(/\s+/g, ' ')
      expect(output).toContain('keeps the existing /etc/default/agent')
      expect(output).toContain('makes zksvc the owner of /etc/zookeeper')
      expect(await joiner.must("cat /etc/default/agent; stat -c '%U %G %a' /etc/zookeeper /var/log/zookeeper")).toBe(
        'AGENT=zk2\nzksvc broker 750\nroot broker 777\n',
      )
    },
  )

  test.each([
    ['confluent', '/etc/kafka'],
    ['forking', '/opt/apache-zookeeper-bin'],
  ] as const)("%s: keeps other users from a zoo.cfg that the member's %s hides", LIMIT, async (name, directory) => {
    const prepare = (host: Host) => host.must(`chmod o-rwx ${directory}`)
    await using ensemble = await deployLayout(name, { ...ONE_MEMBER, prepare })
    const joiner = await ensemble.addHost(2)
    expect(await operatorShell(ensemble.operator).type(ADD)).toMatch(/closes \S+ on server 2/)
    await expectLikePeer(ensemble, ensemble.layout.unit!)
    const { stderr } = await joiner.run(`cat ${ensemble.layout.config}`, { user: 'admin' })
    expect(stderr).toContain('Permission denied')
  })

  test("stops Debian's unused sample server, and keeps the files that it replaces", LIMIT, async () => {
    await using ensemble = await deployLayout('debian', ONE_MEMBER)
    const joiner = await ensemble.addHost(2)
    const packaged = await joiner.read('/etc/default/zookeeper')
    await joiner.must('systemctl start zookeeper')
    await serving([joiner])
    expect(await operatorShell(ensemble.operator).type(ADD)).toMatch(
      /replaces .*\/etc\/default\/zookeeper.*stops the standalone/s,
    )
    await expectLikePeer(ensemble, 'zookeeper.service')
    expect(await joiner.read('/var/backups/zkops/etc/default/zookeeper')).toBe(packaged)
    await joiner.must('cat /etc/zookeeper/conf/environment', { user: 'admin' })
  })

  test('starts a joiner like its peer if the host has no systemd', LIMIT, async () => {
    await using ensemble = await deployLayout('manual', ONE_MEMBER)
    const joiner = await ensemble.addHost(2)
    await joiner.must('mv /run/systemd/system /run/systemd/hidden')
    expect(await operatorShell(ensemble.operator).type(ADD)).toContain('is started in the same way')
    expect(await launchOn(joiner)).toEqual(await launchOn(ensemble.host(1)))
    expect(joiner.has('/etc/systemd/system/zookeeper.service')).toBe(false)
  })

  test('installs a joiner again when the failed command is repeated', LIMIT, async () => {
    await using ensemble = await deployLayout('forking', ONE_MEMBER)
    const joiner = await ensemble.addHost(2)
    const { type } = operatorShell(ensemble.operator)
    await joiner.write('/etc/systemd/system/zk.service.d/fail.conf', '[Service]\nExecStartPre=/bin/false\n')
    await type(ADD, 6)
    expect(await type(ADD.replace('server.2', 'server.3'), 5)).toContain('is unfinished')
    await joiner.must('rm -r /etc/systemd/system/zk.service.d /data/zookeeper /opt/zookeeper/logs')
    await type(ADD)
    await expectLikePeer(ensemble, 'zk.service')
  })

  test('recovers an ensemble with the service of its survivor', LIMIT, async () => {
    await using ensemble = await deployLayout('confluent', { members: 2 })
    const { type } = operatorShell(ensemble.operator)
    await type('zkops znode create /app kept --execute')
    const before = await launchOn(ensemble.host(1))
    await ensemble.stop(1, 2)
    const added = await ensemble.addHost(3)
    const sample = await added.read(ensemble.layout.config)
    await type('zkops recover apply --member 1 --server 11=zk1 13=zk3 --install --confirm prod --execute')
    expect(await added.read(`/var/backups/zkops${ensemble.layout.config}`)).toBe(sample)
    for (const id of [1, 3]) expect(await launchOn(ensemble.host(id))).toEqual(before)
    expect(await type('zkops znode get /app --connect zk3:2181')).toContain('kept')
  })

  test('creates no ensemble beside a stopped one', LIMIT, async () => {
    await using ensemble = await deployLayout('forking', ONE_MEMBER)
    const { type } = operatorShell(ensemble.operator)
    await type('(umask 077; echo secret >password); zkops znode create /app kept --execute')
    await ensemble.stop(1)
    expect(await type(GENERATE, 5)).toContain(
      'has the data of a stopped server: /opt/zookeeper/conf/zoo.cfg has the port',
    )
    await ensemble.host(1).must('systemctl disable zk; mv /opt/zookeeper/conf/zoo.cfg /opt/zookeeper/conf/retired')
    await type(GENERATE)
  })

  test("creates and grows an ensemble on hosts that have only Kafka's launcher", LIMIT, async () => {
    await using ensemble = await deployLayout('confluent', { members: 1 })
    const hosts = [await ensemble.addHost(2), await ensemble.addHost(3)]
    await ensemble.writeInventory({}, [2])
    const { type } = operatorShell(ensemble.operator)
    await type(`(umask 077; echo secret >password); ${GENERATE} --jute-maxbuffer 4MiB`)
    await type('zkops reconfig add server.3=zk3 --install --execute')
    for (const host of hosts) expect(await launchOn(host)).toContain(SITE_FLAG)
  })

  test("creates an ensemble with the login's Java, and installs again after a failed start", LIMIT, async () => {
    await using ensemble = await deployLayout('ansible', { members: 1 })
    const host = await ensemble.addHost(2)
    await ensemble.writeInventory({}, [2])
    const { type, undo } = operatorShell(ensemble.operator)
    await type('umask 077; echo secret >password')
    const generate = `${GENERATE} --wait 20s`
    expect(await type(generate, 5)).toContain('has no Java')
    await host.write('/etc/profile.d/java.sh', 'export JAVA_HOME=/opt/java\n')
    await host.write('/etc/systemd/system/zookeeper.service.d/fail.conf', '[Service]\nExecStartPre=/bin/false\n')
    await host.write('/etc/systemd/system/zookeeper.service', '[Service]\nExecStart=/bin/true\n')
    const output = await type(generate, 6)
    expect(output).toMatch(/replaces\s+\/etc\/systemd\/system\/zookeeper\.service/)
    await undo(output)
    await host.must('rm -r /etc/systemd/system/zookeeper.service.d')
    await type(generate)
    expect(await modeOf(host)).toBe('leader')
  })
})
