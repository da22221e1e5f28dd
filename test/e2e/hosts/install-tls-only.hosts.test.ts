/* --install on real servers that accept only TLS and require SASL. */

import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import {
  CLIENT_STORES,
  INVENTORY_TLS,
  installCredentials,
  JAAS_FILE,
  REQUIRED_SASL,
} from '../../helpers/hosts/client-tls.ts'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { emptyHost, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { installZooKeeper } from '../../helpers/hosts/server.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const SETTINGS = Object.entries({ ...CLIENT_STORES, ...REQUIRED_SASL, 'java.security.auth.login.config': JAAS_FILE })
const GENERATE = `zkops config generate --profile dev --password-file password --execute --set ${SETTINGS.map((pair) => pair.join('=')).join(' ')}`

describeInFull('a TLS-only ensemble', () => {
  test.each(['3.9', '3.10'])('of %s never gets a plaintext port', { timeout: 1_500_000 }, async (release) => {
    using authority = createOpensslCa()
    await using network = await startNetwork()
    const operator = await network.start('operator')
    const { type, servers } = operatorShell(operator)
    const ids = [1, 2, 3, 4]
    const zk: Host[] = [operator]
    for (const id of ids) zk[id] = await emptyHost(network, id, (host) => installZooKeeper(host, release))
    for (const host of zk) await installCredentials(host, authority)
    await shareSshConnections({ operator, ids })
    const expectTlsOnly = async (...running: number[]): Promise<void> => {
      for (const id of running) expect((await zk[id].must('ss -ltnH')).match(/:2[12]81\b/g)).toEqual([':2281'])
      expect(await type('cat zkops.yaml')).not.toContain('2181')
      expect(await type('zkops znode get /app')).toBe('good')
    }
    const list = (ports: object, listed: readonly number[]): Promise<void> => {
      const prod = {
        exec: 'ssh {host} sudo -n sh -c {command}',
        restart: 'systemctl restart zookeeper',
        stop: 'systemctl stop zookeeper',
        start: 'systemctl start zookeeper',
        auth: { user: 'super', passwordFile: 'password' },
        tls: INVENTORY_TLS,
        jaas: JAAS_FILE,
        timeout: '30s',
        ports,
        servers: listed.map((id) => ({ id, host: `zk${id}` })),
      }
      return operator.write('zkops.yaml', JSON.stringify({ ensembles: { prod } }), 'admin')
    }
    await type('umask 077; echo secret >password')
    await list({ client: null, secure: 2281 }, [1])
    if (release === '3.9') await type(`${GENERATE} --inventory zkops.yaml --install`)
    else {
      const steps = await type(`${GENERATE} --zookeeper 3.10 --server '1=zk1;;2281' --output new`)
      await type(/(?<=: )(scp|ssh) .*/.exec(steps)![0])
      await until('zk1 serves', async () => (await operator.run('zkops znode ls /', { user: 'admin' })).exitCode === 0)
    }
    await type('zkops znode create /app good --execute && zkops backup create --ensemble prod --repo backups')
    await expectTlsOnly(1)

    await type('zkops reconfig add server.2=zk2 --install --execute')
    // This inventory has the default plaintext port.
    await list({ secure: 2281 }, [1, 2, 3])
    await type('zkops reconfig scale 3 --install --execute')
    await expectTlsOnly(2, 3)
    const tlsFlags = `--tls-ca ${INVENTORY_TLS.ca} --tls-cert ${INVENTORY_TLS.cert} --tls-key ${INVENTORY_TLS.key}`
    const certs = await operator.run(`zkops health certs -c zk2:2281 ${tlsFlags} --jaas ${JAAS_FILE}`, {
      user: 'admin',
    })
    expect(certs.stdout).toContain('3 of 3 ports present certificates')
    await type('zkops reconfig replace 3 --with server.4=zk4 --install --stop --execute')

    await type('zkops znode set /app bad --execute')
    await type('zkops backup restore --repo backups --ensemble prod --install --confirm prod --execute')
    await expectTlsOnly(1, 2, 4)
    await type('zkops data doctor --member 2')

    for (const id of [1, 2, 4]) await zk[id].must('systemctl stop zookeeper')
    await type('zkops recover apply --member 1 --server 11=zk1 --install --confirm prod --execute')
    expect(await servers()).toEqual(['11=zk1'])
    await expectTlsOnly(1)
  })
})
