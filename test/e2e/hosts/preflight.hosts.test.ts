/* Faults of a member's host that only matter to the next start or to a membership change. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

describeOnHosts('the preflight', () => {
  let ensemble: HostEnsemble
  beforeAll(async () => {
    ensemble = await deployEnsemble({ reconfig: true })
  })
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  async function run(args: string, exitCode: number): Promise<string> {
    const { stdout, stderr, ...result } = await ensemble.zkops(args)
    expect(result.exitCode, `${stdout}${stderr}`).toBe(exitCode)
    return `${stdout}${stderr}`
  }

  test.runIf(FULL)('a member whose data disk is full is not restarted', async () => {
    const [host, data] = [ensemble.host(1), '/var/lib/zookeeper']
    await ensemble.stop(1)
    await host.must(`cp -a ${data} /tmp/data && mount -t tmpfs -o size=8m none ${data} && cp -a /tmp/data/. ${data}`)
    await ensemble.start(1)
    await ensemble.serving()
    await run('roll restart --dry-run', 0)
    await host.must(`cat /dev/zero >${data}/filler || true`)
    expect(await run('roll restart --execute', 5)).toMatch(
      /server 1 cannot write a snapshot .* to \/var\/lib\/zookeeper\/version-2: the disk is full.*refused\.disk/s,
    )
    expect(await run('health check --only next-start', 1)).toContain('is full')
    // The election after a restart of the leader would need the full disk.
    const [leader, follower] = (await ensemble.leader()) === 2 ? [2, 3] : [3, 2]
    await run(`roll restart --member ${follower} --dry-run`, 0)
    await run(`roll restart --member ${leader} --dry-run`, 5)
    await run('roll restart --accept disk --dry-run', 0)
    await host.must(`rm ${data}/filler`)
  })

  test.runIf(FULL)('a new zoo.cfg is refused until the server can open the files that it names', async () => {
    const netty = 'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory'
    const args = `roll config --set secureClientPort=2281 --set ${netty} --set ssl.keyStore.location=/etc/own.p12 --set ssl.keyStore.password=secret --set admin.enableServer=false --dry-run`
    const onAll = (line: string) => Promise.all(ensemble.ids.map((id) => ensemble.host(id).must(line)))
    expect(await run(args, 5)).toContain('/etc/own.p12 does not exist on server')
    await onAll('install -m 600 /dev/null /etc/own.p12')
    expect(await run(args, 5)).toContain('cannot read /etc/own.p12')
    await onAll('chown zookeeper /etc/own.p12')
    expect(await run(args, 5)).toContain('the store is corrupt')
    await onAll(`cd /tmp && openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=zk -keyout key -out certificate &&
      openssl pkcs12 -export -in certificate -inkey key -passout pass:secret >/etc/own.p12`)
    await run(args, 0)
  })

  test('a zoo.cfg that an operator builds from its template is not edited', async () => {
    await ensemble.host(2).must('mkdir -p /conf && touch /conf/zoo.cfg /conf/env.sh')
    const text = await run('roll config --set jvm.pause.monitor=true --execute', 5)
    expect(text).toMatch(/regenerated from \/conf\/zoo.cfg.*refused\.regenerated/s)
    await ensemble.host(2).must('rm /conf/zoo.cfg /conf/env.sh')
  })

  test.runIf(FULL)('a membership that a member cannot store is refused, and otherwise verified on disk', async () => {
    await ensemble.startJoiner(4)
    await ensemble.serving(4)
    await ensemble.host(1).must('chmod a-w /etc/zookeeper')
    expect(await run('health check --only next-start', 1)).toContain('cannot store the membership')
    expect(await run('reconfig add server.4 --execute', 5)).toContain('refused.config-read-only')
    expect(await run('reconfig enable --execute', 5)).toContain('refused.config-read-only')
    await run('roll restart --dry-run', 0)
    const forced = await run('reconfig add server.4 --accept config-read-only --execute', 1)
    expect(forced).toMatch(/FAILED: files on disk.*was not stored by server 1,/)

    await ensemble.host(1).must('chmod u+w /etc/zookeeper')
    const leader = await ensemble.leader(1, 2, 3, 4)
    const removed = await run(`reconfig remove ${leader === 4 ? 3 : 4} --execute --verbose`, 0)
    expect(removed).toMatch(/verified: POST6 files on disk.*is stored by servers 1, 2, \d/)
  })
})
