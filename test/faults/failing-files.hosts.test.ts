/* `zkops doctor` begins with the correction of a file that fails, and applies that file to no other member. */

import { expect, test } from 'vitest'
import { PROMETHEUS_PROVIDER } from '../../src/config/prometheus.ts'
import type { DiagnoseResult } from '../../src/operations/diagnose/result.ts'
import { createOpensslCa } from '../helpers/certificates/quorum-tls.ts'
import { deployEnsemble, type HostEnsemble } from '../helpers/hosts/ensemble.ts'
import { PACKAGE } from '../helpers/hosts/network.ts'
import { describeInFull } from '../helpers/hosts/suite.ts'
import { until } from '../helpers/hosts/until.ts'

const OPTIONS = { timeout: 600_000 }
const CONFIG = '/etc/zookeeper/zoo.cfg'
const STORE = '/etc/zookeeper/key.pem'

async function doctor(ensemble: HostEnsemble): Promise<DiagnoseResult> {
  return JSON.parse((await ensemble.zkops('doctor --json')).stdout)
}

async function runCommands({ operator }: HostEnsemble, { recovery }: DiagnoseResult): Promise<void> {
  for (const { command } of recovery.slice(0, -1)) {
    if (command !== undefined) await operator.must(`${command} --execute`, { user: 'admin' })
  }
}

describeInFull('doctor corrects the files first', () => {
  test('a metrics provider that is not on the class path', OPTIONS, async () => {
    await using ensemble = await deployEnsemble({
      memberZkops: PACKAGE,
      // The release is shared with other tests, so each host gets a copy without the jar.
      prepare: async (host) => {
        await host.must(`lib=$(readlink -f /opt/zookeeper/lib); cp -rL "$lib" /srv/lib
          rm /srv/lib/zookeeper-prometheus*; mount --bind /srv/lib "$lib"`)
      },
    })
    for (const id of ensemble.ids) {
      await ensemble
        .host(id)
        .must(`printf 'metricsProvider.className=${PROMETHEUS_PROVIDER}\\nmaxClientCnxns=77\\n' >>${CONFIG}`)
    }
    await ensemble.host(3).run('systemctl restart zookeeper; sleep 6')

    const result = await doctor(ensemble)
    expect(result.recovery[0]).toMatchObject({ member: '3', manual: expect.stringMatching(/^Add the jar/) })
    expect(JSON.stringify(result)).not.toContain('roll restart')
    const { stdout: everyMember } = await ensemble.zkops('config lint --ensemble prod --json')
    expect(everyMember.match(/no zookeeper-prometheus-metrics jar/g)).toHaveLength(3)
    const { stdout: onHost } = await ensemble.host(3).run(`zkops config lint ${CONFIG} --check-files`)
    expect(onHost).toContain('no zookeeper-prometheus-metrics jar')

    for (const id of ensemble.ids) await ensemble.host(id).must(`sed -i /^metricsProvider/d ${CONFIG}`)
    await runCommands(ensemble, result)
    await ensemble.serving()
  })

  test('a key store that the server may not read, and cipher suites that it cannot use', OPTIONS, async () => {
    using authority = createOpensslCa('ca', 'rsa')
    await using ensemble = await deployEnsemble({
      memberZkops: PACKAGE,
      properties: {
        secureClientPort: 2281,
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
        'ssl.keyStore.location': STORE,
        'ssl.trustStore.location': '/etc/zookeeper/ca.pem',
        'admin.enableServer': false,
      },
      inventory: {
        ports: { client: null, secure: 2281 },
        tls: { ca: 'ca.pem', cert: 'key.pem', key: 'key.pem' },
      },
      async prepare(host) {
        await host.write(STORE, authority.issue(host.name, { address: host.address }))
        await host.write('/etc/zookeeper/ca.pem', authority.trustStore)
      },
    })
    const { operator } = ensemble
    await operator.write('ca.pem', authority.trustStore, 'admin')
    await operator.write('key.pem', authority.issue('operator', { address: operator.address }), 'admin')
    await ensemble.host(1).must(`chown root: ${STORE}; chmod 600 ${STORE}; systemctl restart zookeeper`)
    await ensemble.serving()
    await until('server 1 has logged the fault', async () => (await ensemble.zkops('doctor')).stdout.includes('store'))

    const result = await doctor(ensemble)
    expect(result.cause).toBe('diagnose.tls')
    expect(JSON.stringify(result.recovery)).not.toContain('firewall')
    await ensemble.host(1).must(`chown zookeeper: ${STORE}`)
    await runCommands(ensemble, result)
    expect((await ensemble.zkops('health check --only client-port')).exitCode).toBe(0)

    const suites = 'ssl.ciphersuites=TLS_RSA_WITH_AES_256_GCM_SHA384'
    const { stdout } = await ensemble.zkops(`roll config --set ${suites} --dry-run`)
    const lint = `sed '$a ${suites}' ${CONFIG} >/srv/zoo.cfg
      JAVA_HOME=/opt/java zkops config lint /srv/zoo.cfg --check-files --detect`
    expect((await ensemble.host(1).run(lint)).stdout).toMatch(/error.*Java 24 and later disable/i)
    expect(stdout).toMatch(/refused: .*Java 24 and later disable .*TLS_RSA_WITH/)
  })
})
