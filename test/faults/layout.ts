/* The deployments of the agreement test, each with a witness that writes through every member. */
import { createOpensslCa, type OpensslCa } from '../helpers/certificates/quorum-tls.ts'
import {
  CLIENT_PORTS,
  CLIENT_STORES,
  type ClientPorts,
  INVENTORY_TLS,
  installClientStores,
  PLAIN_PORT,
  SECURE_PORT,
} from '../helpers/hosts/client-tls.ts'
import type { EnsembleOptions, HostEnsemble } from '../helpers/hosts/ensemble.ts'
import { WITHOUT_PLAIN_PORT } from '../helpers/hosts/server.ts'
import { until } from '../helpers/hosts/until.ts'
import { startWitness, type Witness } from '../helpers/hosts/witness.ts'
import { deploy } from './deployment.ts'

export interface Layout {
  readonly zookeeper: string
  /** A standalone server has no myid. */
  readonly topology: 'standalone' | 'one voter' | 'three voters' | 'weights' | 'an observer' | 'an observer master'
  readonly reconfig: boolean
  readonly quorumTls: boolean
  readonly clientPorts: ClientPorts
  /** Whether the inventory has `tls`. The servers reject a TLS client without a certificate. */
  readonly operatorTls: boolean
  readonly dataLogDir: boolean
  /** All four-letter commands are allowed in place of the AdminServer, which halves the CPU time of a start. */
  readonly withoutAdminServer?: boolean
  readonly snapCount?: number | undefined
  /** The inventory has `zookeeper`, as after `config inventory init`. */
  readonly namesRelease?: boolean
}

export const PLAIN_LAYOUT: Layout = {
  zookeeper: '3.9',
  topology: 'three voters',
  reconfig: false,
  quorumTls: false,
  clientPorts: 'plaintext',
  operatorTls: false,
  dataLogDir: true,
}

export interface Testbed extends AsyncDisposable {
  readonly layout: Layout
  readonly ensemble: HostEnsemble
  readonly witness: Witness
  readonly authority: OpensslCa
  readonly ports: readonly number[]
}

export const isSingle = ({ topology }: Pick<Layout, 'topology'>): boolean =>
  topology === 'standalone' || topology === 'one voter'

/** The flags for what the inventory says beyond the target. */
export function connectionFlagsOf({ operatorTls }: Pick<Layout, 'operatorTls'>): string {
  const tlsFlags = Object.entries(INVENTORY_TLS).map(([name, file]) => `--tls-${name} ${file}`)
  return ['--timeout 20s', ...(operatorTls ? tlsFlags : [])].join(' ')
}

function optionsOf(layout: Layout, authority: OpensslCa): EnsembleOptions {
  const { zookeeper, topology, reconfig, clientPorts, operatorTls, dataLogDir } = layout
  const members = isSingle(layout) ? 1 : topology.startsWith('an observer') ? 4 : 3
  const servers = [1, 2, 3, 4]
    .slice(0, members)
    .map((id) => ({ id, host: `zk${id}`, role: id === 4 ? 'observer' : 'participant' }))
  const [hasPlain, hasSecure] = [clientPorts !== 'TLS', clientPorts !== 'plaintext']
  const client = reconfig && hasPlain ? `;${PLAIN_PORT}` : ''
  const netty = 'org.apache.zookeeper.server.NettyServerCnxnFactory'
  return {
    zookeeper,
    reconfig,
    members,
    properties: {
      snapCount: layout.snapCount,
      ...(layout.withoutAdminServer && { 'admin.enableServer': false, '4lw.commands.whitelist': '*' }),
      ...Object.fromEntries(
        servers.map(({ id, host, role }) => [`server.${id}`, `${host}:2888:3888:${role}${client}`]),
      ),
      ...(topology === 'standalone' && { 'server.1': undefined }),
      ...(topology === 'one voter' && { standaloneEnabled: false }),
      ...(topology === 'weights' && { 'group.1': '1:2:3', 'weight.1': 2, 'weight.2': 2, 'weight.3': 3 }),
      ...(topology === 'an observer master' && { observerMasterPort: 2191 }),
      ...(hasSecure && { secureClientPort: SECURE_PORT, serverCnxnFactory: netty, ...CLIENT_STORES }),
      ...(!hasPlain && { clientPort: undefined }),
      ...(!dataLogDir && { dataLogDir: undefined }),
    },
    inventory: {
      timeout: '20s',
      ...(layout.namesRelease && { zookeeper }),
      servers,
      ...(hasSecure && { ports: { client: hasPlain ? PLAIN_PORT : null, secure: SECURE_PORT } }),
      ...(operatorTls && { tls: INVENTORY_TLS }),
    },
    async prepare(host) {
      if (topology === 'standalone') await host.must('rm /var/lib/zookeeper/myid')
      if (hasSecure) await installClientStores(host, authority)
      if (!hasPlain) await host.write(WITHOUT_PLAIN_PORT, '')
    },
  }
}

/** `zkops` is the package directory of the build under test. */
export async function deployLayout(layout: Layout, zkops?: string, install = deploy): Promise<Testbed> {
  const authority = createOpensslCa()
  let ensemble: HostEnsemble | undefined
  const dispose = async (): Promise<void> => {
    await ensemble?.[Symbol.asyncDispose]()
    authority[Symbol.dispose]()
  }
  try {
    const options = { ...optionsOf(layout, authority), ...(zkops !== undefined && { zkops }) }
    ensemble = await install(options, layout.quorumTls ? authority : undefined)
    if (layout.operatorTls) await installClientStores(ensemble.operator, authority)
    const ports = CLIENT_PORTS[layout.clientPorts]
    const witness = await startWitness(ensemble.network, ensemble.ids, { authority, port: ports[0] })
    const testbed = { layout, ensemble, witness, authority, ports, [Symbol.asyncDispose]: dispose }
    await allPortsWork(testbed)
    return testbed
  } catch (error) {
    await dispose()
    throw error
  }
}

/** Waits until a new client has written through every client port, and the witness's own sessions write again. */
export async function allPortsWork({ ensemble, witness, ports }: Testbed): Promise<void> {
  const works = async (id: number): Promise<void> => {
    for (const port of ports) await until(`a client can use zk${id}:${port}`, () => witness.canUse(id, port))
    await until(`server ${id} accepts writes`, () => witness.writes(5000, id))
  }
  await Promise.all(ensemble.ids.map(works))
}
