/* Deployed files that a running server outlasts, with default settings: what a roll refuses, and what it rolls out. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { deploy, loadCertificate } from '../../faults/deployment.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'

const CONFIG = '/etc/zookeeper/zoo.cfg'
const JAVA_ENV = '/etc/zookeeper/java.env'
const NO_ADMIN = { 'admin.enableServer': false }

async function run(ensemble: HostEnsemble, args: string, exitCode: number): Promise<string> {
  const { stdout, stderr, ...result } = await ensemble.zkops(args)
  expect(result.exitCode, `${stdout}${stderr}`).toBe(exitCode)
  return `${stdout}${stderr}`
}

describeOnHosts('a static ensemble', () => {
  let ensemble: HostEnsemble
  beforeAll(async () => {
    // The fourth host takes over the id of the third.
    const takeOver = `echo 3 >/var/lib/zookeeper/myid; sed -i '/^server.3/d; s/^server.4/server.3/' ${CONFIG}`
    ensemble = await deployEnsemble({
      prepare: async (host) => void (host.name === 'zk4' && (await host.must(takeOver))),
    })
  })
  afterAll(() => ensemble?.[Symbol.asyncDispose]())
  const follower = async (): Promise<number> => ((await ensemble.leader()) === 1 ? 2 : 1)

  test('passes every check while it is healthy', async () => {
    const plan = await run(ensemble, 'roll restart --dry-run --verbose', 0)
    expect(plan).toContain('the server can read its configuration')
    expect(plan).not.toMatch(/not checked|warning/)
  })

  test.each([
    ['chmod 555 /var/lib/zookeeper/version-2', 'chmod 755 /var/lib/zookeeper/version-2', 'disk'],
    [`chown root: ${CONFIG}; chmod 640 ${CONFIG}`, `chown zookeeper: ${CONFIG}`, 'config'],
  ])('is not rolled after %s', async (fault, repair, code) => {
    await ensemble.host(1).must(fault)
    const text = await run(ensemble, 'roll restart --dry-run', 5).finally(() => ensemble.host(1).must(repair))
    expect(text).toMatch(new RegExp(`server 1 cannot (write to|read) .*refused\\.${code}\\)`, 's'))
  })

  test.runIf(FULL)('explains a failed start long before the wait times out', async () => {
    const id = await follower()
    const roll = `roll restart --member ${id} --wait 1h --execute`
    await ensemble.host(id).must(`echo SERVER_JVMFLAGS=-Xmx4gb >${JAVA_ENV}`)
    expect(await run(ensemble, roll, 5)).toContain('--accept config.jvm-flag-invalid\n  (refused.config)')
    await ensemble.host(id).must(`echo SERVER_JVMFLAGS=-XX:+NoSuchOption >${JAVA_ENV}`)
    expect(await run(ensemble, roll, 5)).toMatch(/Unrecognized\s+VM\s+option\s+'NoSuchOption'/)
    const text = await run(ensemble, `${roll} --accept config.jvm-flag-invalid`, 6)
    expect(text).toMatch(/exited during startup.*Likely cause: .*NoSuchOption/s)
    await ensemble.host(id).must(`rm ${JAVA_ENV}`)
    await run(ensemble, 'roll resume --execute', 0)
  })

  test.runIf(FULL)('rolls out another name for a host, if that name resolves', async () => {
    const hosts = ensemble.ids.map(ensemble.host)
    for (const host of hosts) await host.must(`sed -i s/=zk2:/=renamed:/ ${CONFIG}`)
    expect(await run(ensemble, 'roll restart --dry-run', 5)).toMatch(/renamed.*refused\.blocked-path/s)
    for (const host of hosts) await host.must(`echo ${ensemble.host(2).address} renamed >>/etc/hosts`)
    expect(await run(ensemble, 'roll restart --settle 1ms --execute', 0)).toContain('→ renamed:2888:3888')
    for (const host of hosts) await host.must(`sed -i s/=renamed:/=zk2:/ ${CONFIG}`)
  })

  test.runIf(FULL)('restarts a member whose server list differs, with --accept membership', async () => {
    const id = await follower()
    const leader = await ensemble.leader()
    const other = ensemble.ids.find((one) => one !== id && one !== leader)
    await ensemble.host(id).must(`sed -i s/=zk${other}:2888/=zk${other}:2889/ ${CONFIG}`)
    expect(await run(ensemble, 'roll restart --dry-run', 5)).toContain('--accept membership')
    const text = await run(ensemble, `roll restart --member ${id} --accept membership --execute`, 1)
    expect(text).toContain(`server ${id} has a different server list`)
    await ensemble.host(id).must(`sed -i s/:2889/:2888/ ${CONFIG}`)
    await run(ensemble, `roll restart --member ${id} --execute`, 0)
  })

  test.runIf(FULL)('lets a new host take over the id of a dead member', async () => {
    await ensemble.stop(3)
    await ensemble.serving(1, 2)
    await ensemble.startJoiner(4)
    await ensemble.serving(4)
    for (const id of [1, 2]) await ensemble.host(id).must(`sed -i s/=zk3:/=zk4:/ ${CONFIG}`)
    await ensemble.writeInventory({ servers: ['zk1', 'zk2', 'zk4'].map((host, i) => ({ id: i + 1, host })) })
    await run(ensemble, 'roll restart --settle 1ms --execute', 0)
  })
})

describeInFull('other ensembles', () => {
  test('without the AdminServer, hosts may be spelled differently, and a moved dataLogDir is refused', async () => {
    await using ensemble = await deployEnsemble({ properties: NO_ADMIN })
    await ensemble.host(1).must(`sed -i s/=zk2:/=${ensemble.host(2).address}:/ ${CONFIG}; systemctl restart zookeeper`)
    await ensemble.serving()
    await run(ensemble, 'health check --only config-differs', 0)
    await run(ensemble, 'roll config --set snapCount=50000 --settle 1ms --execute', 0)
    await ensemble.host(1).must(`install -d -o zookeeper /srv/empty; echo dataLogDir=/srv/empty >>${CONFIG}`)
    expect(await run(ensemble, 'roll restart --dry-run', 5)).toContain('refused.forgetful')
  })

  test('a member whose file lists only itself is not restarted', async () => {
    await using ensemble = await deployEnsemble({ reconfig: true })
    await ensemble.host(3).must(`sed -i 's/^dynamicConfigFile=.*/server.3=zk3:2888:3888;2181/' ${CONFIG}`)
    expect(await run(ensemble, 'roll restart --dry-run', 5)).toMatch(
      /server 3 could elect a leader.*refused\.membership/s,
    )
  })

  test('the certificate of a joiner that has adopted the membership is examined', async () => {
    using authority = createOpensslCa()
    await using ensemble = await deploy({ reconfig: true }, authority)
    await ensemble.startJoiner(4)
    await ensemble.serving(4)
    const replace = "reconfig replace 3 --with 'server.4=zk4:2888:3888;2181' --accept leader --dry-run"
    expect(await run(ensemble, `${replace} --verbose`, 0)).toMatch(/quorum TLS.*checked on servers 1, 2, 4/)
    await loadCertificate(ensemble.host(4), authority, 'no serverAuth')
    expect(await run(ensemble, replace, 5)).toMatch(/serverAuth.*refused\.quorum-tls/s)
    await loadCertificate(ensemble.host(4), { ...authority, issue: () => authority.issue('zk9') })
    expect(await run(ensemble, replace, 5)).toMatch(/not valid for zk4.*refused\.quorum-tls/s)
  })

  test('a remote 3.4 member without a snapshot is not upgraded', async () => {
    await using ensemble = await deployEnsemble({ zookeeper: '3.4' })
    await run(ensemble, 'znode create /written --execute', 0)
    await ensemble.host(1).must('rm -f /var/lib/zookeeper/version-2/snapshot.*')
    await run(ensemble, 'roll restart --dry-run', 0)
    expect(await run(ensemble, 'roll upgrade --to 3.5.10 --dry-run', 5)).toMatch(/has no snapshot.*refused\.data\)/s)
  })
})
