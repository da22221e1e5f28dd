/* Operates an ensemble whose firewalls let the operator use nothing but ssh. Clients use TLS, and the AdminServer is on loopback. */
import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { NO_LOAD_THRESHOLDS } from '../../helpers/commands/health-check.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const PORTS = [2181, 2281, 2888, 3888, 8080]
const REACHABILITY = '--only member-down --only member-unreachable --only no-answer --only no-quorum'

describeOnHosts('with only ssh', () => {
  test('an ensemble with client TLS is operated through exec', { timeout: 1_200_000 }, async () => {
    using authority = createOpensslCa()
    await using ensemble = await deployEnsemble({
      reconfig: true,
      properties: {
        secureClientPort: 2281,
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
        'ssl.keyStore.location': '/etc/zookeeper/key.pem',
        'ssl.trustStore.location': '/etc/zookeeper/ca.pem',
        'admin.serverAddress': '127.0.0.1',
      },
      inventory: {
        ports: { secure: 2281 },
        tls: { ca: 'ca.pem', cert: 'key.pem', key: 'key.pem' },
        via: 'exec',
        thresholds: NO_LOAD_THRESHOLDS,
      },
      async prepare(host) {
        await host.write('/etc/zookeeper/key.pem', authority.issue(host.name, { address: host.address }))
        await host.write('/etc/zookeeper/ca.pem', authority.trustStore)
      },
    })
    const { operator } = ensemble
    const seal = (host: Host) =>
      host.block({ from: operator, ports: PORTS, verdict: 'reject with icmpx admin-prohibited' })
    await operator.write('ca.pem', authority.trustStore, 'admin')
    await operator.write('key.pem', authority.issue('operator', { address: operator.address }), 'admin')
    for (const id of ensemble.ids) await seal(ensemble.host(id))
    const succeed = async (args: string): Promise<string> => {
      const { exitCode, stdout, stderr } = await ensemble.zkops(args)
      expect(exitCode, `${args}\n${stdout}${stderr}`).toBe(0)
      return stdout
    }

    await ensemble.writeInventory({ via: undefined })
    expect((await ensemble.zkops(`health check ${REACHABILITY}`)).exitCode, 'a blocked port is reported').not.toBe(0)
    await ensemble.writeInventory()
    const { members } = JSON.parse(await succeed(`health check ${REACHABILITY} --json`))
    expect(members.map(({ via, relayed }) => [via, relayed])).toEqual(ensemble.ids.map(() => ['admin', true]))
    expect(await succeed('znode ls /')).toContain('zookeeper')

    if (FULL) {
      const witness = await startWitness(ensemble.network, ensemble.ids)
      await succeed('roll restart --execute')
      for (const id of ensemble.ids) expect(await ensemble.starts(id)).toBe(2)
      await seal(await ensemble.addHost(4))
      await ensemble.startJoiner(4)
      await ensemble.serving(4)
      await succeed('reconfig add server.4 --execute')
      expect(JSON.parse(await succeed('diagnose --collect --json')).cause).toBeNull()
      for (const id of [1, 2, 3, 4]) expect(await witness.read(id)).toEqual({ lost: [], voters: [1, 2, 3, 4] })
    }
    for (const id of ensemble.ids) {
      await until(
        'no relay is left',
        async () => (await ensemble.host(id).run('pgrep -f "relay zkop[s]"')).exitCode === 1,
      )
    }
  })
})
