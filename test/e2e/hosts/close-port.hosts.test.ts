/* Closes the plaintext port of an ensemble with reconfig, by the route that "Secure an ensemble" names for it. */
import { expect, test } from 'vitest'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import {
  CLIENT_STORES,
  INVENTORY_TLS,
  installClientStores,
  PLAIN_PORT,
  SECURE_PORT,
} from '../../helpers/hosts/client-tls.ts'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { emptyHost, operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import { startNetwork } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const IDS = [1, 2, 3]
const INVENTORY = `ensembles:
  prod:
    exec: ssh {host} sudo -n sh -c {command}
    ports: {secure: ${SECURE_PORT}}
    tls: ${JSON.stringify(INVENTORY_TLS)}
    servers: [{id: 1, host: zk1}, {id: 2, host: zk2}, {id: 3, host: zk3}]
`
const SETTINGS = { ...CLIENT_STORES, serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory' }

describeInFull('closing the plaintext port', () => {
  test('is refused while zkops uses it, and names its clients', { timeout: 1_200_000 }, async () => {
    using authority = createOpensslCa()
    await using network = await startNetwork()
    const operator = await network.start('operator')
    await installClientStores(operator, authority)
    for (const id of IDS) await installClientStores(await emptyHost(network, id), authority)
    await shareSshConnections({ operator, ids: IDS })
    const { type } = operatorShell(operator)
    await operator.write('zkops.yaml', INVENTORY, 'admin')
    const settings = Object.entries(SETTINGS).map(([key, value]) => `--set ${key}=${value}`)
    await type('umask 077; echo secret >super.password')
    await type(
      `zkops config generate --profile small --inventory zkops.yaml --password-file super.password ${settings.join(' ')} --install --execute`,
    )
    const witness = await startWitness(network, [1], { authority })

    const entries = IDS.map((id) => `'server.${id}=zk${id}:2888:3888;'`)
    await type(`zkops reconfig apply --servers ${entries.join(' ')} --accept no-client-part --execute`)
    await type("grep -v '^    tls: ' zkops.yaml >plain.yaml")
    expect(await type('zkops roll restart --inventory plain.yaml --execute', 5)).toContain('would close port 2181')
    expect(await type('zkops roll restart --dry-run', 5)).toContain(`from ${witness.host.address}`)

    witness.reconnectWith({ 'witness.port': String(SECURE_PORT) })
    await expect.poll(() => type('zkops roll restart --dry-run || :'), { timeout: 120_000 }).not.toContain('refused')
    await type('zkops roll restart --settle 1s --execute')
    expect(await Promise.all(IDS.map((id) => witness.canUse(id, PLAIN_PORT)))).toEqual([false, false, false])
    for (const id of IDS) expect(await witness.read(id)).toEqual({ lost: [], voters: IDS })
  })
})
