/*
 * Log discovery on a host without a JVM, where exec has only BusyBox. The layouts are recreated from the packages, and
 * kubectl, docker, journalctl and the wrong clock are mocks.
 */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { stringify } from 'yaml'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, startNetwork } from '../../helpers/hosts/network.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { testWith } from '../../helpers/programs/required.ts'

const EXEC = 'ssh {host} sudo -n env PATH=/run/mocks:/run/busybox sh -c {command}'
const CONFIG = 'tickTime=2000\nclientPort=2181\ndataDir=/srv/data\n'
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'

function record(message: string, ageMs = 0): string {
  const clock = new Date(Date.now() - ageMs).toISOString().slice(0, 23).replace('T', ' ').replace('.', ',')
  return `${clock} [myid:1] - ERROR [main:QuorumPeerMain@1] - ${message}\n`
}

const failure = (ageMs = 0): string =>
  `${record('Unexpected exception, exiting abnormally', ageMs)}java.net.BindException: Address already in use\n`

describeOnHosts('diagnose --collect', () => {
  const onBusybox = testWith('busybox')
  let network: Network
  let operator: Host
  let member: Host
  beforeAll(async () => {
    network = await startNetwork()
    ;[operator, member] = [await network.start('operator'), await network.start('zk1')]
    // BusyBox prefers its own applets to the PATH, so the shell is the machine's.
    await member.must('mkdir /run/busybox; busybox --install -s /run/busybox; ln -sf /bin/sh /run/busybox/sh; true')
  }, 120_000)
  afterAll(() => network?.[Symbol.asyncDispose]())
  beforeEach(async () => {
    const files = '/srv/* /etc/zookeeper /opt/zookeeper/conf /opt/zookeeper/logs /var/log/zookeeper /run/mocks'
    await member.must(
      `rm -rf ${files} /etc/systemd/system/zk.service; mkdir -p /run/mocks /srv/data; echo 1 >/srv/data/myid`,
    )
  })

  async function install(files: Readonly<Record<string, string>>, then = 'true'): Promise<void> {
    for (const [file, content] of Object.entries(files)) await member.write(file, content)
    await member.must(`chmod -R +x /run/mocks; ${then}`)
  }

  async function zkops(args: string, fields: object = {}) {
    const prod = { servers: [{ id: 1, host: 'zk1' }], exec: EXEC, ...fields }
    await operator.write('zkops.yaml', stringify({ ensembles: { prod } }, { lineWidth: 0 }), 'admin')
    return operator.run(`PATH=$HOME/mocks:$PATH zkops diagnose ${args}`, { user: 'admin' })
  }

  async function collect(fields: object = {}, args = '') {
    const result: DiagnoseResult = JSON.parse((await zkops(`--collect --json ${args}`, fields)).stdout)
    const collected = result.collections![0]!.members[0]!
    return { ...result, collected, sources: collected.logs.map(({ source }) => source).sort() }
  }

  async function mockOnOperator(name: string, script: string): Promise<void> {
    await operator.write(`mocks/${name}`, `#!/bin/sh\n${script}\n`, 'admin')
    await operator.must(`chmod +x /home/admin/mocks/${name}`)
  }

  onBusybox('finds the rotated logs and the output of a stopped zkServer.sh', async () => {
    const logs = '/opt/zookeeper/logs'
    const files = {
      '/opt/zookeeper/conf/zoo.cfg': CONFIG,
      [`${logs}/zookeeper-zk-server-zk1.out`]: failure(),
      [`${logs}/zookeeper.log.1`]: record('rotated', 60_000),
      [`${logs}/zookeeper.log.2`]: record('outdated', 187 * 60_000),
      [`${logs}/zookeeper_audit.log`]: record('audit'),
      [`${logs}/gc.log.0`]: record('gc'),
    }
    await install(files, `gzip ${logs}/zookeeper.log.1`)
    const { cause, sources, collected } = await collect({}, '--since 2h')
    expect(sources).toEqual([`${logs}/zookeeper-zk-server-zk1.out`, `${logs}/zookeeper.log.1.gz`])
    expect([cause, collected.process, collected.problems]).toEqual(['diagnose.port-in-use', 'absent', []])
  })

  onBusybox("finds the last lines of Debian's package, which failed before the period", async () => {
    const files = {
      '/etc/zookeeper/conf/zoo.cfg': CONFIG,
      '/etc/zookeeper/conf/environment': 'ZOO_LOG_DIR=/var/log/$NAME\nJAVA_OPTS="-Xmx2g -Dssl.password=sesame"\n',
      '/var/log/zookeeper/zookeeper.log': failure(72 * 3_600_000),
    }
    await install(files, "touch -d '72 hours ago' /var/log/zookeeper/zookeeper.log")
    const { cause, collected } = await collect()
    expect(cause).toBe('diagnose.port-in-use')
    expect(collected).toMatchObject({ logs: [{ older: true }], jvmFlags: ['-Xmx2g', '-Dssl.password=[redacted]'] })
  })

  onBusybox('follows the appenders of logback and log4j, and the unit of the journal (mock)', async () => {
    await install({
      '/etc/systemd/system/zk.service': '[Service]\nExecStart=/srv/bin/zkServer.sh start-foreground /srv/etc/zk.cfg\n',
      '/srv/etc/zk.cfg': CONFIG,
      '/srv/etc/zookeeper-env.sh': 'BASE=/srv\nexport ZOO_LOG_DIR="$BASE/out"\n',
      '/srv/etc/logback.xml': `<property name="zookeeper.log.dir" value="." /><File>\${zookeeper.log.dir}/current.txt</File>
        <FileNamePattern>/srv/old logs/%d{yyyy-MM-dd}.%i.txt</FileNamePattern>`,
      '/srv/etc/log4j.properties': `dir=/srv/4j\nlog4j.appender.FILE.File=\${dir}/server\n`,
      '/srv/out/current.txt': record('a'),
      '/srv/old logs/2026-01-02.0.txt': record('b'),
      '/srv/4j/server.1': record('c'),
      '/srv/journal': failure().replace(
        /^(?=.)/gm,
        `${new Date().toISOString().replace('Z', '+0000')} zk1 zkServer.sh[7]: `,
      ),
      '/run/mocks/journalctl': '#!/bin/sh\ncase "$*" in *"-u zk.service") cat /srv/journal ;; esac\n',
    })
    await member.must('ln -s /usr/bin/systemctl /run/mocks; systemctl daemon-reload')
    const { cause, sources } = await collect()
    expect(sources).toEqual([
      '/srv/4j/server.1',
      '/srv/old logs/2026-01-02.0.txt',
      '/srv/out/current.txt',
      'journalctl -u zk.service',
    ])
    expect(cause).toBe('diagnose.port-in-use')
  })

  onBusybox('reads the open log, the zone and the flags of a process, and corrects a wrong clock (mock)', async () => {
    const aheadMs = 600_000
    await install({
      '/srv/my conf/zoo.cfg': CONFIG,
      '/srv/console': `${record('rejected "open sesame"', -aheadMs)}${failure(-aheadMs - 8 * 3_600_000)}`,
      '/run/mocks/date': '#!/bin/sh\nexec /bin/date -d "+600 seconds" "$@"\n',
    })
    const java = `exec -a java bash -c "echo up >&2; read _" "-Dkey.password=open sesame" ${MAIN} "my conf/zoo.cfg"`
    const process = member.spawn(`cd /srv; sleep 600 | TZ=Asia/Shanghai bash -c '${java}' >>console`)
    try {
      await process.printed(/up/)
      const { collected, sources, findings } = await collect({}, '--save process.tar.gz')
      expect([sources, collected.process, collected.timeZone]).toEqual([['/srv/console'], 'running', 'Asia/Shanghai'])
      expect(collected.clockOffsetMs! / aheadMs).toBeCloseTo(1, 1)
      expect(Math.abs(Date.parse(findings[0]!.time!) - Date.now())).toBeLessThan(aheadMs / 2)
      expect(await operator.must('tar xzOf /home/admin/process.tar.gz')).not.toContain('sesame')
    } finally {
      process.kill()
    }
  })

  onBusybox('reports that it found no log, takes the logs of the inventory, and bounds their size', async () => {
    await install({ '/etc/zookeeper/zoo.cfg': CONFIG, '/srv/1/end': failure() })
    expect((await collect()).collected.problems).toEqual(['no log was found'])
    await member.must(`cd /srv/1; { yes "$(printf %1000s x)" | head -n 17000; cat end; } >large; rm end`)
    const { cause, collected } = await collect({ logs: '/srv/{id}' })
    expect([cause, collected.logs]).toMatchObject([
      'diagnose.port-in-use',
      [{ source: '/srv/1/large', truncated: true }],
    ])
  })

  onBusybox('saves neither the log of another program nor a password in exec', async () => {
    const backup = `${new Date().toISOString()} ERROR cannot post to https://hooks.example.org/T1/sesame\n`
    const logs = { '/var/log/zookeeper/zookeeper.log': failure(), '/var/log/zookeeper/upload.log': backup }
    await install(
      { '/etc/zookeeper/zoo.cfg': CONFIG, ...logs },
      'chown admin /srv/data /var/log/zookeeper/zookeeper.log',
    )
    await mockOnOperator('reject', 'echo "invalid credential $2" >&2; exit 1')
    const servers = [
      { id: 1, host: 'zk1' },
      { id: 2, host: 'zk1', ports: { client: 2182 }, exec: 'reject --token sesame' },
    ]
    const { sources, collected } = await collect({ servers }, '--save foreign.tar.gz')
    expect([sources, collected.problems]).toEqual([['/var/log/zookeeper/zookeeper.log'], []])
    expect(await operator.must('tar xzOf /home/admin/foreign.tar.gz')).not.toContain('sesame')
  })

  testWith('journalctl')('reports a journal and a directory that the user may not read', async () => {
    const journal = '/var/log/journal/$(cat /etc/machine-id)'
    await install(
      { '/etc/zookeeper/zoo.cfg': CONFIG, '/var/log/zookeeper/zookeeper.log': failure() },
      `echo ${'5'.repeat(32)} >/etc/machine-id; mkdir -p ${journal}; head -c 4096 /dev/zero >${journal}/system.journal
      chmod 600 ${journal}/system.journal; chmod 700 /var/log/zookeeper`,
    )
    const { findings } = await collect({ exec: 'ssh {host} env PATH=/usr/bin:/bin sh -c {command}' })
    expect(findings.filter(({ code }) => code === 'diagnose.not-collected')).toMatchObject(
      ['the journal of *zookeeper*', '/var/log/zookeeper'].map((source) => ({
        message: expect.stringContaining(`cannot read ${source}: permission denied`),
        remedy: expect.stringContaining('sudo'),
      })),
    )
  })

  onBusybox('reports a log that cannot be decompressed', async () => {
    const logs = { '/var/log/zookeeper/zookeeper.log': failure(), '/var/log/zookeeper/zookeeper.log.1.gz': 'damaged' }
    await install({ '/etc/zookeeper/zoo.cfg': CONFIG, ...logs })
    const { cause, collected } = await collect()
    expect([cause, collected.problems]).toEqual([
      'diagnose.port-in-use',
      [expect.stringMatching(/^cannot read all of \S+zookeeper.log.1.gz: gzip: /)],
    ])
  })

  test('reads the previous container of a pod in a crash loop (mock kubectl)', async () => {
    const lines = failure().replace(/^(?=.)/gm, `${new Date().toISOString()} `)
    await mockOnOperator(
      'kubectl',
      `case "$*" in "logs prod-0 "*" --previous -n db") echo '${lines}' ;; logs*) ;; *) echo 'container not found' >&2; exit 1 ;; esac`,
    )
    const { cause, sources, collected } = await collect({ exec: 'kubectl exec -i {pod} -n db -- sh -c' })
    expect([cause, sources]).toEqual(['diagnose.port-in-use', ['kubectl logs --previous']])
    expect(collected.problems).toEqual(['exec failed: container not found'])
  })

  test('reads the standard error of a stopped container (mock docker)', async () => {
    await mockOnOperator('docker', `case "$*" in "logs "*" zk1") echo '${failure()}' >&2 ;; *) exit 1 ;; esac`)
    expect((await collect({ exec: 'docker exec -i zk{id} sh -c' })).cause).toBe('diagnose.port-in-use')
  })

  test('reports members that hang, refuse or are listed twice, and diagnoses the others', async () => {
    await install({ '/etc/zookeeper/zoo.cfg': CONFIG, '/var/log/zookeeper/zookeeper.log': failure() })
    await mockOnOperator('hang', 'exec sleep 600')
    const servers = [
      { id: 1, host: 'zk1' },
      { id: 2, host: 'zk1', ports: { client: 2182 } },
      { id: 3, host: 'zk1', ports: { client: 2183 }, exec: 'ssh -p 2 {host}' },
    ]
    const { cause, findings } = await collect({ servers, exec: 'ssh -tt {host} sudo -n sh -c {command}' })
    expect(cause).toBe('diagnose.port-in-use')
    expect(findings.filter(({ code }) => code === 'diagnose.not-collected')).toMatchObject([
      { member: '2', message: expect.stringContaining('the same server as those of server 1') },
      { member: '3', message: expect.stringContaining('Connection refused') },
    ])
    const hanging = await collect({ exec: 'hang' }, '--timeout 300ms')
    expect(hanging.collected.problems).toEqual(['exec did not finish within 0.3 s'])
  })

  test.each([
    ['--collect', { exec: undefined }, 2, 'Set "exec: ssh'],
    ['--collect --save bundle.zip', {}, 2, 'ends in .tar.gz'],
    ['--ensemble prod --since 1h', {}, 2, '--collect'],
    ['--collect --save /home/admin/taken.tar.gz', {}, 5, 'already exists'],
  ])('rejects %s', async (args, fields, exitCode, message) => {
    await operator.write('taken.tar.gz', 'other', 'admin')
    expect(await zkops(args, fields)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) })
  })
})
