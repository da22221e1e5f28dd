/*
 * Ensembles of one deployment from the table, side by side, and an operator without an inventory. Containers have the same
 * names in every ensemble: only the context of the stand-in for kubectl and docker (files/container-client) differs.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { quoted } from '../../../../src/support/shell-words.ts'
import { createOpensslCa } from '../../certificates/quorum-tls.ts'
import { type CliResult, ROOT } from '../../cli/run.ts'
import { INVENTORY_TLS, installCredentials, JAAS_FILE } from '../client-tls.ts'
import { shareSshConnections } from '../containers.ts'
import type { Host } from '../host.ts'
import { PACKAGE, startNetwork } from '../network.ts'
import { FORGET_LOG } from '../server.ts'
import { until } from '../until.ts'
import { ENTRY_POINT, installMember, PROMETHEUS_DIR } from './install.ts'
import type { Deployment } from './model.ts'
import { prometheusJars } from './prometheus.ts'

export interface DeployedEnsemble {
  /** The hosts of servers 1 to 3. Without containers, they have zkops too. */
  readonly hosts: readonly Host[]
  /** The unit on each host that runs the member, for `systemctl` and `journalctl`. */
  readonly unit: string
  /** The arguments with which a new user creates the inventory. */
  readonly init: string
  /** Runs zkops as an ordinary login, in a directory of this ensemble. The arguments are shell text. */
  zkops(args: string): Promise<CliResult>
  /** Waits until all members serve. */
  serving(): Promise<void>
}

export interface Site extends AsyncDisposable {
  readonly operator: Host
  readonly ensembles: readonly DeployedEnsemble[]
}

const IDS = [1, 2, 3]

/** Starts one ensemble for each name, which is its directory and its context, and waits until all members serve. */
export async function deploySite(deployment: Deployment, names: readonly string[] = ['prod']): Promise<Site> {
  const { container, settings } = deployment
  const mounts = 'metricsProvider.className' in settings ? { [PROMETHEUS_DIR]: await prometheusJars() } : {}
  const zkops = container === undefined ? { zkops: PACKAGE } : {}
  const network = await startNetwork()
  try {
    const operator = await network.start('operator')
    const stores = settings.sslQuorum ? await createStores(operator, IDS.map(deployment.host)) : undefined
    using authority = deployment.isSecured ? createOpensslCa() : undefined
    const ensembles: DeployedEnsemble[] = []
    for (const [i, name] of names.entries()) {
      const hosts = await Promise.all(IDS.map((id) => network.start(`zk${i * IDS.length + id}`, { mounts, ...zkops })))
      if (authority) for (const host of [operator, ...hosts]) await installCredentials(host, authority)
      ensembles.push(await deploy(deployment, name, operator, hosts, stores))
    }
    if (container !== undefined) {
      const client = readFileSync(join(ROOT, 'test/helpers/hosts/files/container-client'))
      await operator.must(`cd /usr/local/bin && cat >${container.platform} && chmod 755 ${container.platform}`, {
        input: client,
      })
    }
    await shareSshConnections({ operator, ids: ensembles.flatMap(({ hosts }) => hosts).map((_, i) => i + 1) })
    return { operator, ensembles, [Symbol.asyncDispose]: () => network[Symbol.asyncDispose]() }
  } catch (error) {
    await network[Symbol.asyncDispose]()
    throw error
  }
}

async function deploy(
  deployment: Deployment,
  context: string,
  operator: Host,
  hosts: readonly Host[],
  stores: string | undefined,
): Promise<DeployedEnsemble> {
  const { container, clientPort, user, isSecured } = deployment
  const names = hosts.map((host, i) => (container === undefined ? host.name : deployment.host(i + 1)))
  const labels = (name: string, count: number): string => name.split('.').slice(0, count).join('.')
  const resolved = hosts.map(({ address }, i) => `${address} ${[9, 2, 1].map((n) => labels(names[i]!, n)).join(' ')}\n`)
  let unit = ''
  for (const [i, host] of hosts.entries()) {
    // The first name of an address is its canonical one.
    await host.write('/etc/hosts', resolved.join('') + (await host.read('/etc/hosts')))
    if (stores !== undefined)
      await host.must(`base64 -d | tar -xC /tmp && chown -R ${user.uid} /tmp/zookeeper`, { input: stores })
    unit = await installMember(host, deployment, i + 1, names)
  }
  const { ca, cert, key } = INVENTORY_TLS
  const credentials = isSecured ? `--tls-ca ${ca} --tls-cert ${cert} --tls-key ${key} --jaas ${JAAS_FILE}` : ''
  const srvr = isSecured
    ? `echo srvr | timeout 30 openssl s_client -quiet -cert ${cert} -connect $(hostname):${clientPort}`
    : `bash -c 'exec 3<>/dev/tcp/127.0.0.1/${clientPort}; echo srvr >&3; timeout 5 cat <&3'`
  const serving = async (selected: readonly Host[]): Promise<void> => {
    for (const host of selected) {
      await until(
        async () => `${host.name} serves:\n${(await host.must(`journalctl -u ${unit}`)).slice(-3000)}`,
        async () => (await host.run(srvr)).stdout.includes('Mode:'),
      )
    }
  }
  const start = (host: Host): Promise<string> => {
    if (!deployment.daemonizes) return host.must(`systemctl start ${unit}`)
    return host.must(ENTRY_POINT, { user: user.name === 'admin' ? 'admin' : 'root' })
  }
  // No member can connect to a committed wildcard. That server must therefore not lead, and starts last. The others log
  // their failed connections until then, so their logs start afresh, as on an ensemble that has run for a while.
  const hasUnreachable = deployment.ownHost !== undefined && deployment.settings.reconfigEnabled === true
  for (const group of hasUnreachable ? [hosts.slice(0, -1), hosts.slice(-1)] : [hosts]) {
    await Promise.all(group.map((host) => start(host)))
    await serving(group)
  }
  if (hasUnreachable) for (const host of hosts) await host.must(FORGET_LOG)
  const listed = hosts.map((host, i) => `${context} ${labels(names[i]!, 1)} ${host.name}\n`)
  await operator.must(`cat >>/etc/containers && install -d -o admin /home/admin/${context}`, { input: listed.join('') })
  const inContext = (command: string): string =>
    quoted(command.replace(/^(kubectl|docker) /, `$&--context ${context} `))
  const route = container === undefined ? '' : '--via exec'
  return {
    hosts,
    unit,
    init: `config inventory init --connect ${labels(names[0]!, 2)}:${clientPort} ${route} ${credentials} --exec ${inContext(deployment.exec)} --restart ${inContext(deployment.restart)} --execute`,
    zkops: (args) => operator.run(`cd ${context} && exec zkops ${args}`, { user: 'admin' }),
    serving: () => serving(hosts),
  }
}

/** Returns a tar file in base64, with zookeeper/cluster.keystore.p12 for all these names and the trust store of its CA. */
function createStores(host: Host, names: readonly string[]): Promise<string> {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 365'
  return host.must(`set -e; cd "$(mktemp -d)"; mkdir zookeeper
    openssl req -x509 ${key} -subj /CN=cluster-ca -keyout ca.key -out ca.pem
    openssl req -x509 ${key} -subj /CN=zookeeper -keyout own.key -out own.pem -CA ca.pem -CAkey ca.key \\
      -addext basicConstraints=CA:false -addext subjectAltName=${names.map((name) => `DNS:${name}`).join(',')}
    openssl pkcs12 -export -in own.pem -inkey own.key -certfile ca.pem -passout pass:test-password -out zookeeper/cluster.keystore.p12
    /opt/java/bin/keytool -importcert -noprompt -file ca.pem -storepass test-password -keystore zookeeper/cluster.truststore.p12 >&2
    tar -c zookeeper | base64`)
}
