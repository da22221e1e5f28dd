/* Faults of a secured ensemble that show only at the next election, restart or login. The servers and systemd are real. */

import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'

vi.setConfig({ testTimeout: 600_000, hookTimeout: 300_000 })

const CONF = '/opt/zookeeper/conf'
const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const serverJaas = (password: string) => `Server { ${DIGEST} user_ops="${password}"; };\n`
const PORTS = '--connect zk1:2181,zk2:2181,zk3:2181'
const DAY_MS = 86_400_000

describeOnHosts('an ensemble with quorum TLS and SASL', () => {
  const authority = createOpensslCa()
  let ensemble: LayoutEnsemble

  beforeAll(async () => {
    ensemble = await deployLayout('forking', {
      reconfig: true,
      properties: {
        '4lw.commands.whitelist': 'srvr,ruok,mntr',
        'admin.enableServer': false,
        'authProvider.sasl': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
        'fips-mode': false,
        sslQuorum: true,
        'ssl.quorum.keyStore.location': `${CONF}/own.pem`,
        'ssl.quorum.trustStore.location': `${CONF}/ca.pem`,
      },
      async prepare(host) {
        const expires = Date.now() + 3 * DAY_MS
        await host.write(`${CONF}/own.pem`, authority.issue(host.name, { address: host.address, expires }))
        await host.write(`${CONF}/ca.pem`, authority.trustStore)
        await host.write(`${CONF}/jaas.conf`, serverJaas('secret'))
        await host.write(
          `${CONF}/zookeeper-env.sh`,
          `SERVER_JVMFLAGS=-Djava.security.auth.login.config=${CONF}/jaas.conf\nCLIENT_JVMFLAGS=-Dzookeeper.fips-mode=false\n`,
        )
      },
    })
    await ensemble.operator.write('ops.jaas', `Client { ${DIGEST} username="ops" password="secret"; };\n`, 'admin')
    await ensemble.operator.write('wrong.jaas', `Client { ${DIGEST} username="ops" password="wrong"; };\n`, 'admin')
  })
  afterAll(async () => {
    await ensemble?.[Symbol.asyncDispose]()
    authority[Symbol.dispose]()
  })

  async function json(command: string, timeout = '--timeout 20s') {
    const { exitCode, stdout, stderr } = await ensemble.zkops(`${command} ${timeout} --json`)
    expect(stdout, stderr).toMatch(/^\{/)
    return { exitCode, ...JSON.parse(stdout) }
  }

  async function membersWith(code: string, command: string) {
    const result = await json(command)
    expect(result.findings, JSON.stringify(result)).toBeDefined()
    const faults = result.findings.filter((finding) => finding.code === code && finding.severity !== 'info')
    return faults.map(({ member }) => member).sort()
  }

  async function restart(id: number) {
    await ensemble.host(id).must('systemctl restart zk')
    await ensemble.serving()
  }

  test('a quorum store that was renewed without a restart is reported', async () => {
    expect(await membersWith('health.stale-store', 'health check --jaas ops.jaas')).toEqual([])
    const host = ensemble.host(3)
    await host.write(`${CONF}/own.pem`, authority.issue(host.name, { address: host.address }))
    expect(await membersWith('health.stale-store', 'health check')).toEqual(['3'])
  })

  test('a client address leads to the certificates of the election ports', async () => {
    const command = 'health certs --quorum-tls --connect zk1:2181'
    expect(await membersWith('certs.expires', command)).toEqual(['1', '2', '3'])
  })

  test("the operator's certificate causes no error in the logs of the members", async () => {
    await ensemble.operator.write('ops.pem', authority.issue('ops', { address: null }), 'admin')
    await ensemble.operator.write('ca.pem', authority.trustStore, 'admin')
    const { ports } = await json('health certs --tls-ca ca.pem --tls-cert ops.pem --tls-key ops.pem')
    expect(ports.filter(({ kind }) => kind === 'election').map(({ refusedUs }) => refusedUs)).toEqual([
      true,
      true,
      true,
    ])
    expect(await ensemble.host(1).must('cat /opt/zookeeper/logs/*')).not.toContain('Failed to verify host')
  })

  test('without host access, the generated jobs check the election ports', async () => {
    const { operator } = ensemble
    const prod = { servers: ensemble.ids.map((id) => ({ id, host: `zk${id}` })) }
    await operator.write('ports.yaml', JSON.stringify({ ensembles: { prod } }), 'admin')
    const generate = 'config generate --inventory ports.yaml --with cron timer --jobs health --output jobs --execute'
    const { next } = await json(generate, '')
    const [, step] = /: (sudo .*zkops-certs-\w+)$/m.exec(next.join('\n'))!
    const { exitCode, stdout, stderr } = await operator.run(`cd ~admin && ${step}`)
    expect([exitCode, stdout], stderr).toEqual([0, expect.stringMatching(/certs.expires.*election port zk3:3888/)])

    const service = await operator.must('sed -n s/^ExecStart=//p ~admin/jobs/timer/zkops-certs-*.service')
    const relaxed = await operator.run(`${service.trim()} --warn-before 1d --critical-before 0d`)
    expect([relaxed.exitCode, relaxed.stdout + relaxed.stderr]).toEqual([0, ''])
  })

  test('lint applies the rules of the exact release', async () => {
    const { members } = await json('ensemble status')
    expect((await json('config lint --ensemble prod')).zookeeper).toBe(members[0].version)
  })

  test("a flag of zkCli.sh does not count as the server's", async () => {
    await ensemble.host(1).must(`sed -i /fips-mode/d ${CONF}/zoo.cfg`)
    expect(await membersWith('health.next-start', 'health check')).toEqual(['1'])
  })

  test('a member that rejects the login is a finding, unless all do', async () => {
    await restart(1)
    for (const target of ['', PORTS, '--connect zk1:2181', '--connect ssh://zk1 --sudo']) {
      expect(await membersWith('health.login-rejected', `health check --jaas ops.jaas ${target}`), target).toEqual([
        '1',
      ])
    }
    expect(await membersWith('health.login-rejected', 'ensemble status --jaas ops.jaas')).toEqual(['1'])
    expect(await json('health check --jaas wrong.jaas')).toMatchObject({ exitCode: 4 })
    expect(await json('roll restart --member 1 --jaas wrong.jaas --dry-run')).toMatchObject({ exitCode: 4 })
  })

  test.runIf(FULL)('the printed remedies work while that member rejects the login', async () => {
    const { findings } = await json('health check --jaas ops.jaas')
    const { remedy } = findings.find(({ code }) => code === 'health.login-rejected')
    const [, command] = /"zkops (roll config [^"]*)"/.exec(remedy)!
    const { exitCode, stdout, stderr } = await ensemble.zkops(`${command} --settle 1s --execute`)
    expect(exitCode, stdout + stderr).toBe(0)
    expect(await membersWith('health.login-rejected', 'health check --jaas ops.jaas')).toEqual([])

    await ensemble.host(2).write(`${CONF}/jaas.conf`, serverJaas('another'))
    await restart(2)
    expect(await membersWith('health.login-rejected', `health check --jaas ops.jaas ${PORTS}`)).toEqual(['2'])
    await ensemble.host(2).write(`${CONF}/jaas.conf`, serverJaas('secret'))
    for (const id of [2, 3]) {
      const restarted = await ensemble.zkops(`roll restart --member ${id} --jaas ops.jaas --settle 1s --execute`)
      expect(restarted.exitCode, restarted.stdout + restarted.stderr).toBe(0)
    }
    expect(await membersWith('health.login-rejected', 'health check --jaas ops.jaas')).toEqual([])
    expect(await membersWith('health.stale-store', 'health check')).toEqual([])
  })
})
