/* The jobs of a TLS-only ensemble whose operator has a personal key store. The servers, systemd and cron files are real. */

import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { CLIENT_STORES, installClientStores } from '../../helpers/hosts/client-tls.ts'
import { deployLayout, type LayoutEnsemble } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

vi.setConfig({ testTimeout: 600_000, hookTimeout: 300_000 })

const CLIENT_PROPERTIES = `zookeeper.client.secure=true
zookeeper.ssl.keyStore.location=/home/admin/tls/own.p12
zookeeper.ssl.keyStore.password=store-password
zookeeper.ssl.trustStore.location = ca.pem
`

describeInFull('an operator with a personal key store', () => {
  const authority = createOpensslCa()
  let ensemble: LayoutEnsemble

  async function type(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await ensemble.operator.run(line, { user: 'admin' })
    expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(0)
    return stdout + stderr
  }

  /** Generates the jobs, and pastes the printed commands. */
  async function install(flags: string): Promise<string> {
    const { next } = JSON.parse(await type(`zkops config generate --with cron ${flags} --execute --json`))
    const commands = next.flatMap((step: string) => /(?<!exec): ((?:sudo|ssh|tar|\{) .*)/.exec(step)?.[1] ?? [])
    let output = ''
    for (const command of commands) output += await type(command)
    return output
  }

  beforeAll(async () => {
    ensemble = await deployLayout('forking', {
      memberZkops: PACKAGE,
      properties: {
        ...CLIENT_STORES,
        secureClientPort: 2281,
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      },
      prepare: (host) => installClientStores(host, authority),
    })
    const { operator } = ensemble
    await installClientStores(operator, authority)
    await operator.write('/etc/client-tls/client.properties', CLIENT_PROPERTIES)
    await operator.must('mv /etc/client-tls ~admin/tls && chown -R admin ~admin/tls && chmod -R go= ~admin/tls')
    await operator.write('/etc/sudoers.d/admin', 'admin ALL=(ALL) NOPASSWD: ALL\n')
    for (const id of ensemble.ids) {
      await ensemble.host(id).must(`sed -i '/^clientPort=/d; s/;[0-9.:]*2181$//' ${ensemble.layout.config}`)
      await ensemble.stop(id)
      await ensemble.start(id)
    }
  })
  afterAll(async () => {
    await ensemble?.[Symbol.asyncDispose]()
    authority[Symbol.dispose]()
  })

  const CREDENTIALS = '--client-config ~/tls/client.properties'

  test('a monitoring host without access to the members gets a health check that works', async () => {
    await type(`for i in $(seq 60); do zkops znode ls / -c zk3:2281 ${CREDENTIALS} && exit; sleep 1; done; false`)
    await type(`zkops init zk1:2281 ${CREDENTIALS} --inventory ports.yaml --execute`)
    expect(await install('--inventory ports.yaml --output checks')).toContain('Installed zkops-health-zookeeper.')
    await type('chmod 0 ~/tls')
    const job = await ensemble.operator.must("grep -o 'zkops health check.* --state' /etc/cron.d/zkops-health-*")
    const { stdout } = await ensemble.operator.run(`sudo -u zkops ${job.trim()} /var/lib/zkops/test.json`)
    await type('chmod 700 ~/tls')
    expect(stdout).toContain('3 of 3 voters synced')
  })

  test('the jobs of the members work without those files', async () => {
    await type(`zkops init ssh://zk1 --sudo ${CREDENTIALS} --inventory hosts.yaml --execute`)
    const output = await install('--inventory hosts.yaml --repo /srv/backups --output jobs')
    for (const job of ['disk', 'backup', 'backup-age-zookeeper', 'backup-host-zookeeper']) {
      expect(output).toContain(`Installed zkops-${job}. Its first run succeeded.`)
    }
    expect(output.match(/Installed zkops-disk. Its first run succeeded/g)).toHaveLength(3)
    expect(await type('grep -r /home/admin jobs || :')).toBe('')
  })

  test('status says that the client certificate has expired', async () => {
    const expired = authority.issue('operator', { address: ensemble.operator.address, expires: Date.now() - 60_000 })
    await ensemble.operator.write('expired.pem', expired, 'admin')
    const flags = '--tls-ca tls/ca.pem --tls-cert expired.pem --tls-key expired.pem'
    expect(await type(`zkops status -c zk1:2281 ${flags} || :`)).toMatch(/client\s+certificate,\s+which\s+expired\s+at/)
  })

  test('a maintenance window names the user of sudo', async () => {
    const start = `sudo zkops maintenance start --for 1m --why test --inventory ports.yaml`
    expect(await type(start)).toContain(' by admin: test')
  })
})
