/* TLS on the client ports of test hosts. */
import type { OpensslCa } from '../certificates/quorum-tls.ts'
import type { Host } from './host.ts'

export const PLAIN_PORT = 2181
export const SECURE_PORT = 2281
export const CLIENT_PORTS = { plaintext: [PLAIN_PORT], both: [PLAIN_PORT, SECURE_PORT], TLS: [SECURE_PORT] } as const
export type ClientPorts = keyof typeof CLIENT_PORTS

const DIRECTORY = '/etc/client-tls'
const PASSWORD = 'store-password'

/** Servers and Java clients use the same settings. */
export const CLIENT_STORES = {
  'ssl.keyStore.location': `${DIRECTORY}/own.p12`,
  'ssl.keyStore.password': PASSWORD,
  'ssl.trustStore.location': `${DIRECTORY}/ca.pem`,
}

/** The `tls` field of an inventory. */
export const INVENTORY_TLS = { ca: `${DIRECTORY}/ca.pem`, cert: `${DIRECTORY}/own.pem`, key: `${DIRECTORY}/own.pem` }

/** Issues a certificate for a host, and replaces its key store atomically. */
export async function installClientStores(
  host: Host,
  authority: OpensslCa,
  password: string = PASSWORD,
): Promise<void> {
  const env = { CA: authority.trustStore, OWN: authority.issue(host.name, { address: host.address }) }
  const script = `set -e; mkdir -p ${DIRECTORY}; cd ${DIRECTORY}
    [ -e ca.pem ] || printf %s "$CA" >ca.pem
    printf %s "$OWN" >own.pem
    openssl pkcs12 -export -in own.pem -passout pass:${password} >new.p12
    mv new.p12 own.p12`
  await host.must(script, { env })
}

export const JAAS_FILE = `${DIRECTORY}/jaas.conf`
export const REQUIRED_SASL = {
  'authProvider.sasl': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'enforce.auth.enabled': true,
  'enforce.auth.schemes': 'sasl',
  'fips-mode': false,
}

/** Installs the stores, and a JAAS file in which servers and clients find the user ops. */
export async function installCredentials(host: Host, authority: OpensslCa): Promise<void> {
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
  await installClientStores(host, authority)
  await host.write(
    JAAS_FILE,
    `Server { ${module} user_ops="secret"; };\nClient { ${module} username="ops" password="secret"; };\n`,
  )
}
