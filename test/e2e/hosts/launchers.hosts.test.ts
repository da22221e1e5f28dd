/* The generated files and lint's advice on JVM flags, against the real zkServer.sh of Apache's archive and Debian's package. */
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { type Network, PACKAGE, startNetwork } from '../../helpers/hosts/network.ts'
import { installCommands } from '../../helpers/hosts/printed.ts'
import { installDebianPackage, logOf, modeOf, serving } from '../../helpers/hosts/server.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { sampled } from '../../helpers/runner/sample.ts'

const GENERATE = 'zkops config generate --profile small --server 1=localhost --output out --execute'
const DEBIAN = '--zookeeper 3.8 --zookeeper-home /usr/share/zookeeper'
const SCRIPT = '/usr/share/zookeeper/bin/zkServer.sh'
const UNIT = '/etc/systemd/system/zookeeper.service'
const PLAIN_UNIT = `[Service]\nUser=zookeeper\nEnvironment=ZOOCFGDIR=/etc/zookeeper\nExecStart=${SCRIPT} start-foreground\n`
/** What Apache's launcher of each release line printed for print-cmd, with these flags in java.env. */
const RECORDED: Record<string, string> = JSON.parse(readFileSync(new URL('print-cmd.json', import.meta.url), 'utf8'))
const RECORDED_FLAGS = 'SERVER_JVMFLAGS="-Xmx512m -Dzookeeper.db.autocreate=false"\n'

describeOnHosts('the launcher', () => {
  let network: Network
  beforeAll(async () => {
    network = await startNetwork()
  })
  afterAll(() => network[Symbol.asyncDispose]())

  const apacheHost = () => network.start('zk1', { zkops: PACKAGE })
  async function debianHost(): Promise<Host> {
    const host = await apacheHost()
    await installDebianPackage(host)
    return host
  }
  async function lint(host: Host, confDir: string): Promise<{ code: string; message: string; remedy: string }[]> {
    return JSON.parse((await host.run(`zkops config lint ${confDir}/zoo.cfg --zookeeper 3.8 --json`)).stdout).findings
  }
  async function refusal(host: Host, flags = '', before = 'true'): Promise<string> {
    await host.must(`${GENERATE} ${flags} && ${before}`)
    const { exitCode, stdout, stderr } = await host.run('sh out/1/install.sh')
    expect([exitCode, stdout.replaceAll(/^.* was replaced\. .*\n/gm, '')]).toEqual([1, ''])
    return stderr
  }

  test.each(FULL ? ['/etc/zookeeper', '/etc/zookeeper/conf'] : ['/etc/zookeeper'])(
    "of Debian's package uses the files in %s",
    async (confDir) => {
      const host = await debianHost()
      // Like the init script of zookeeperd, this unit runs the package's sample configuration.
      await host.write(UNIT, PLAIN_UNIT)
      await host.must('systemctl start zookeeper')
      await serving([host])
      const [install] = installCommands(await host.must(`${GENERATE} ${DEBIAN} --conf-dir ${confDir}`))
      expect((await host.run(install!)).stderr).toContain('run: systemctl stop zookeeper.service')
      await host.must('systemctl stop zookeeper.service')

      expect(await host.must(install!)).toContain('Verified')
      await serving([host])
      expect(await modeOf(host)).toBe('leader')
      expect(await host.must('ps -ww -o args= -C java')).toMatch(/ -Xmx\d+m .*-Dzookeeper\.db\.autocreate=false /)
      expect(await logOf(host)).toContain('LEADING')
      expect(host.has('/var/lib/zookeeper/version-2/currentEpoch')).toBe(true)
      expect((await lint(host, confDir)).filter(({ code }) => /jvm|heap|autocreate/.test(code))).toEqual([])
      await host.must('cat /usr/share/zookeeper/bin/zkEnv.sh', { user: 'admin' })
      // A package upgrade restores this link.
      expect(await host.must('test -L /var/lib/zookeeper/myid && cat /var/lib/zookeeper/myid')).toBe('1\n')
      await network.destroy(host)
    },
  )

  test('is checked by install.sh, which stops with the reason', async () => {
    const debian = await debianHost()
    expect(await refusal(debian)).toMatch(/\/opt\/zookeeper\/bin\/zkServer\.sh is missing.*\/usr\/share\/zookeeper/)
    await debian.must('ln -s /usr/share/zookeeper /opt/zookeeper')
    expect(await refusal(debian)).toContain('with /etc/zookeeper/conf/zoo.cfg instead of /etc/zookeeper/zoo.cfg')
    expect(await refusal(debian, '--conf-dir /etc/zookeeper/conf')).toContain('without -Xms')
    expect(await refusal(debian, DEBIAN, 'rm /usr/bin/java')).toContain('Install Java')

    const apache = await apacheHost()
    await apache.write('/etc/zookeeper/zookeeper-env.sh', 'JVMFLAGS=-Xmx64m\n')
    expect(await refusal(apache)).toContain('-Xmx of /etc/zookeeper/java.env is overridden')
    await apache.must('rm /etc/zookeeper/zookeeper-env.sh')
    expect(await apache.must('sh out/1/install.sh')).toContain('Verified')
    expect(apache.has('/var/lib/zookeeper-log/initialize')).toBe(true)
    expect(await refusal(apache, '', 'rm /usr/bin/java /usr/local/bin/java')).toContain('java could not be found')
  })

  test('of every release line is understood, and other output is not checked (recordings)', async () => {
    const host = await apacheHost()
    await host.must(GENERATE)
    await host.write('/root/out/1/java.env', RECORDED_FLAGS)
    await host.write('/opt/zookeeper/bin/zkServer.sh', '#!/bin/sh\ncat /tmp/printed\n')
    const verdict = async (printed: string): Promise<string> => {
      await host.write('/tmp/printed', printed)
      const { exitCode, stdout, stderr } = await host.run('sh out/1/install.sh')
      return `${exitCode} ${stdout}${stderr}`
    }
    for (const [release, printed] of sampled(Object.entries(RECORDED), 2)) {
      expect(await verdict(printed), release).toMatch(/^0 Verified/)
      expect(await verdict(printed.replace('zoo.cfg', 'other.cfg')), release).toMatch(/^1 .*other\.cfg instead of/)
      expect(await verdict(printed.replace('-Xmx512m', '-Xmx64m')), release).toMatch(/^1 .*-Xmx .* is overridden/)
    }
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
    for (const printed of [
      '',
      `Starting ${main}`,
      `java ${main}`,
      `java -Da=' ${main} /x.cfg`,
      `java \\\n${main} /x.cfg`,
    ]) {
      expect(await verdict(printed), printed).toMatch(/^0 Not checked/)
    }
  })

  test.each([
    ['no unit', 'true'],
    ['a unit that runs zkServer.sh', `printf %s "$TEXT" >${UNIT}; echo 'JAVA_OPTS=-Xmx2g' >>environment`],
  ])("of Debian's package passes the flags that lint advises, with %s", async (_name, setUp) => {
    const host = await debianHost()
    await host.must(`cd /etc/zookeeper/conf; ${setUp}`, { env: { TEXT: PLAIN_UNIT } })
    const { remedy } = (await lint(host, '/etc/zookeeper/conf')).find(({ code }) => code === 'config.no-heap-size')!
    const [, file, line] = /Append this line to (\S+): (.*)/.exec(remedy)!
    await host.must(`printf '%s\\n' "$LINE" >>/etc/zookeeper/conf/${file}`, { env: { LINE: line! } })
    expect(await host.must(`${SCRIPT} print-cmd`)).toContain(' -Xmx1024m ')
    expect((await lint(host, '/etc/zookeeper/conf')).map(({ code }) => code)).not.toContain('config.no-heap-size')
  })

  test("of Debian's package ignores the files of a unit for Apache's, and lint says so", async () => {
    const host = await debianHost()
    await host.must(`${GENERATE} && cp out/1/zoo.cfg* out/1/java.env /etc/zookeeper`)
    await host.write(UNIT, PLAIN_UNIT)
    const ignored = (await lint(host, '/etc/zookeeper')).find(({ code }) => code === 'config.jvm-flag-ignored')
    expect(ignored?.message).toContain("runs Debian's zkServer.sh")
  })
})
