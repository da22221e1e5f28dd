/* The generated install scripts, run as root on hosts in every state that they can meet. No server is started. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ROOT } from '../../helpers/cli/run.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { installCommands } from '../../helpers/hosts/printed.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

const GENERATE = 'zkops config generate --profile small --server 1=zk1 2=zk2 3=zk3 --execute --output'
const JOINER = 'zkops config joiner --id 4 --server zk4 --execute'
const [DATA, LOGS, UNIT] = ['/var/lib/zookeeper', '/var/lib/zookeeper-log', '/etc/systemd/system/zookeeper.service']
const STATE = `find /etc/zookeeper ${DATA} ${LOGS} ${UNIT} -printf '%p %u %g %m\\n' -type f -exec cksum {} \\; | sort`
const FIRST_START = `rm -f ${LOGS}/initialize; echo 1 >${DATA}/version-2/currentEpoch; echo log >${LOGS}/version-2/log.1`

describeOnHosts('install.sh', () => {
  let network: Network
  let generated: Buffer
  beforeAll(async () => {
    network = await startNetwork()
    const host = await network.start('operator')
    await host.must(`${GENERATE} members && ${JOINER} --from members --output joiner`)
    generated = Buffer.from(await host.must('tar -c members joiner | base64'), 'base64')
    await network.destroy(host)
  })
  afterAll(() => network[Symbol.asyncDispose]())

  /** A new host with the generated files in /root, and without the zookeeper user. */
  async function emptyHost(zkops?: string): Promise<Host> {
    const host = await network.start('zk1', zkops === undefined ? {} : { zkops })
    await host.must('tar -x && userdel zookeeper', { input: generated })
    return host
  }

  test.each(['members/1', 'joiner'])('of %s installs the service, and a second run changes nothing', async (path) => {
    const host = await emptyHost()
    expect(await host.must(`umask 077; sh ${path}/install.sh`)).toContain('systemctl enable --now zookeeper.service')
    await host.must(`cmp ${path}/zookeeper.service ${UNIT}`)
    await host.must(`cat /etc/zookeeper/* && cd ${LOGS}/version-2 && test -w .`, { user: 'zookeeper' })
    expect(host.has(`${LOGS}/initialize`)).toBe(path !== 'joiner')
    const state = await host.must(STATE)
    await host.must(`sh ${path}/install.sh`)
    expect(await host.must(STATE)).toBe(state)
    expect((await host.run('cp -r ~/* /tmp && su admin -c "sh /tmp/members/1/install.sh"')).stderr).toContain('as root')
  })

  test('keeps a copy of a unit and a configuration that it replaces', async () => {
    const host = await emptyHost()
    const paths = [UNIT, '/etc/zookeeper/zoo.cfg', '/etc/zookeeper/java.env']
    for (const path of paths) await host.write(path, `# ${path}\n`)
    await host.must('sh members/1/install.sh')
    for (const path of paths) expect(await host.read(`/var/backups/zkops${path}`)).toBe(`# ${path}\n`)
  })

  test('leaves a member with data alone, and never lets one that lost its data vote', async () => {
    const host = await emptyHost()
    await host.must(`sh members/1/install.sh; ${FIRST_START}; echo snapCount=5 >>/etc/zookeeper/zoo.cfg`)
    const state = await host.must(STATE)
    expect(await host.must(`rm ${UNIT}; sh members/1/install.sh`)).toContain('/etc/zookeeper/zoo.cfg differs')
    expect(await host.must(STATE)).toBe(state)

    await host.must(`rm -r ${LOGS}/*; sh members/1/install.sh`)
    expect(host.has(`${LOGS}/version-2`)).toBe(false)
    expect(await host.must(`rm -r ${DATA}; sh members/1/install.sh`)).toContain('has lost its data')
    expect([`${LOGS}/version-2`, `${LOGS}/initialize`].map((path) => host.has(path))).toEqual([true, false])
  })

  test.each(['members/2', 'joiner'])('of %s refuses the host of another member', async (path) => {
    const host = await emptyHost()
    await host.must(`sh members/1/install.sh; ${FIRST_START}`)
    const moveData = `mkdir /srv/zk; mv ${DATA}/* /srv/zk; rm -r ${LOGS}/*; sed -i 's|^dataDir=.*|dataDir=/srv/zk|' /etc/zookeeper/zoo.cfg`
    for (const damage of ['true', `rm ${DATA}/myid`, moveData]) {
      const state = await host.must(`${damage}; ${STATE}`)
      const { exitCode, stderr } = await host.run(`sh ${path}/install.sh`)
      expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/^cannot install/)])
      expect(await host.must(STATE)).toBe(state)
    }
  })

  test.each([
    ['--data-dir', GENERATE, '/1'],
    ['--log-dir', GENERATE, '/1'],
    ['--conf-dir', `${JOINER} --from members --output`, ''],
  ])('does not take over a shared %s, and names a subdirectory that works', async (flag, generate, member) => {
    const host = await emptyHost(PACKAGE)
    await host.must('install -d /srv/shared && install -d -o admin /srv/shared/kafka')
    await host.must(`${generate} shared ${flag} /srv/shared`)
    const state = "find /srv/shared /etc/zookeeper /var/lib/zookeeper* -printf '%p %u %g %m\\n'; id zookeeper; true"
    const before = await host.must(state)
    const { exitCode, stderr } = await host.run(`sh shared${member}/install.sh`)
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('contains /srv/shared/kafka')])
    expect(await host.must(state)).toBe(before)
    await host.must(`${generate} own ${/with (--.*)/.exec(stderr)![1]} && sh own${member}/install.sh`)
    await host.must('touch /srv/shared/kafka/log', { user: 'admin' })
  })

  test("takes a new disk, nested directories and key stores, and keeps the mode of its user's other directory", async () => {
    const host = await emptyHost(PACKAGE)
    await host.must(`set -e; useradd zookeeper; mkdir -p /srv/zk/lost+found /srv/zk/ssd/log /etc/zookeeper
      touch /etc/zookeeper/keystore.jks /srv/zk/ssd/log/notes; chown -R zookeeper /srv/zk/ssd/log; chmod 775 /srv/zk/ssd/log
      ${GENERATE} own --data-dir /srv/zk --log-dir /srv/zk/ssd/log; touch /srv/zk/ssd/kafka`)
    expect((await host.run('sh own/1/install.sh')).stderr).toContain('contains /srv/zk/ssd/kafka')
    await host.must('rm /srv/zk/ssd/kafka && sh own/1/install.sh')
    expect(await host.must("stat -c '%U %a' /etc/zookeeper /srv/zk /srv/zk/ssd/log")).toBe(
      'zookeeper 750\nzookeeper 750\nzookeeper 775\n',
    )
  })

  test('uses an existing group or user, and refuses a disk that is not mounted', async () => {
    const host = await emptyHost()
    await host.must(`groupadd -f zookeeper; umount ${LOGS}; echo 'ssd ${LOGS} tmpfs defaults 0 0' >/etc/fstab`)
    expect((await host.run('sh members/1/install.sh')).stderr).toContain(`Run: mount ${LOGS}`)
    expect(await host.must(`mount ${LOGS}; sh members/1/install.sh >&2; id -gn zookeeper`)).toBe('zookeeper\n')
    await host.must('groupadd hadoop; usermod -g hadoop zookeeper; groupdel zookeeper; sh members/1/install.sh')
    expect(await host.must(`stat -c %G ${DATA}; grep ^Group= ${UNIT} || :`)).toBe('hadoop\n')
  })

  test("passes the unit's variables to the launcher, but to no program as an argument", async () => {
    const host = await emptyHost()
    await host.write('/etc/secret', 'JDK_JAVA_OPTIONS=-Da=b -Dpassword=hunter2\nZOO_LOG_DIR="/srv/out put"\n')
    await host.must("sed -i '/^User=/a EnvironmentFile=/etc/secret' joiner/zookeeper.service")
    await host.write('/etc/zookeeper/zookeeper-env.sh', 'echo "$JDK_JAVA_OPTIONS" >/tmp/received\n')
    for (const program of ['runuser', 'env', 'xargs', 'awk', 'sed']) {
      await host.write(
        `/spies/${program}`,
        `#!/bin/sh\necho "$*" >>/tmp/arguments\nPATH=/usr/sbin:/usr/bin exec ${program} "$@"\n`,
      )
    }
    await host.must(
      'chmod -R 755 /spies; install -m 666 /dev/null /tmp/arguments; PATH=/spies:$PATH sh joiner/install.sh',
    )
    expect(await host.must('cat /tmp/received; stat -c %U "/srv/out put"')).toBe(
      '-Da=b -Dpassword=hunter2\nzookeeper\n',
    )
    expect(await host.read('/tmp/arguments')).toContain('print-cmd')
    expect(await host.read('/tmp/arguments')).not.toContain('hunter2')
  })

  test('of a joiner keeps a unit that the host already has, and removes a first-start marker', async () => {
    const host = await emptyHost()
    await host.write(UNIT, '[Service]\nExecStart=/opt/packaged\n')
    expect(await host.must(`touch ${LOGS}/initialize; sh joiner/install.sh`)).toMatch(/which was kept.*Not checked/s)
    expect(await host.read(UNIT)).toContain('/opt/packaged')
    expect(host.has(`${LOGS}/initialize`)).toBe(false)
  })

  test('of a joiner is installed by the printed command, whatever the paths contain', async () => {
    const [operator, zk4] = [await network.start('operator'), await network.start('zk4')]
    await operator.must('tar -x', { user: 'admin', input: generated })
    const dataDir = "/srv/it's $(id) data"
    const env = { DATA: dataDir, OUTPUT: "-a b:'c" }
    const options = { user: 'admin', env }
    const output = await operator.must(`${JOINER} --from members --data-dir "$DATA" --output="$OUTPUT"`, options)
    await zk4.write('/opt/zookeeper/bin/zkServer.sh', '#!/bin/sh\n')
    await operator.must(installCommands(output)[0]!, options)
    expect(await zk4.read(`${dataDir}/myid`)).toBe('4\n')
    expect(await zk4.must('systemctl is-enabled zookeeper')).toBe('enabled\n')
  })

  test.each([
    ['5b94517', 'ejected-5b94517.tar.gz', 'tar -xz'],
    ['88ee3d32', 'ejected-88ee3d32-install.sh', 'mkdir -p templates/config && cat >templates/config/install.sh'],
  ])('from a template that %s ejected installs the service', async (_release, file, unpack) => {
    const host = await emptyHost(PACKAGE)
    const input = readFileSync(join(ROOT, 'test/operations/config', file))
    await host.must(`useradd zookeeper && mkdir -p .config/zkops && cd .config/zkops && ${unpack}`, { input })
    await host.must(`${GENERATE} own && ! cmp -s own/1/install.sh members/1/install.sh && sh own/1/install.sh`)
    await host.must(`cmp own/1/zookeeper.service ${UNIT}`)
    await host.must(
      `${JOINER} --from own --zookeeper-home /opt/zk --output new && grep =/opt/zk/bin new/zookeeper.service`,
    )
  })
})
