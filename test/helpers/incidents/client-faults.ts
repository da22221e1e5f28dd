import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openSession, openSocket } from './client.ts'
import type { Cluster, Launch } from './cluster.ts'
import type { Incident } from './incident.ts'

const DIGEST_LOGIN = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

function jaas(cluster: Cluster, id: number, text: string): string {
  writeFileSync(cluster.path(id, 'jaas.conf'), text)
  return `-Djava.security.auth.login.config=${cluster.path(id, 'jaas.conf')}`
}

export function quorumSasl(cluster: Cluster, id: number, password: string): Launch {
  const sections = `QuorumServer { ${DIGEST_LOGIN} user_zk="${password}"; };\nQuorumLearner { ${DIGEST_LOGIN} username="zk" password="${password}"; };`
  return {
    settings: Object.fromEntries(
      ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map((key) => [`quorum.auth.${key}`, 'true']),
    ),
    flags: [jaas(cluster, id, sections), '-Dzookeeper.fips-mode=false'],
  }
}

/** A self-signed certificate with its key, and the same certificate as the only trusted one. */
export function stores(cluster: Cluster, name: string, prefix: string): Record<string, string> {
  const [key, certificate, both] = ['key', 'crt', 'pem'].map((extension) =>
    join(cluster.root, `${name}.${extension}`),
  ) as [string, string, string]
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
  const subject = ['-subj', `/CN=${name}`, '-addext', 'subjectAltName=IP:127.0.0.1']
  execFileSync('openssl', ['req', '-x509', ...curve, ...subject, '-keyout', key, '-out', certificate], {
    stdio: 'ignore',
  })
  writeFileSync(both, readFileSync(key, 'utf8') + readFileSync(certificate, 'utf8'))
  return {
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
    [`${prefix}.keyStore.location`]: both,
    [`${prefix}.keyStore.type`]: 'PEM',
    [`${prefix}.trustStore.location`]: certificate,
    [`${prefix}.trustStore.type`]: 'PEM',
  }
}

export const securePort = (cluster: Cluster): Record<string, string | number> => ({
  secureClientPort: cluster.port(1, 'spare'),
  secureClientPortAddress: '127.0.0.1',
})

export const CLIENT_FAULTS: readonly Incident[] = [
  {
    name: 'connection-limit',
    code: 'diagnose.connection-limit',
    members: 1,
    async provoke(cluster) {
      await cluster.start([1], { settings: { maxClientCnxns: 3 } })
      for (let n = 0; n < 8; n++) await openSession(cluster.port(1)).catch(() => {})
      await cluster.logged(1, /Too many connections/)
    },
  },
  {
    name: 'oversized-request',
    code: 'diagnose.oversized-packet',
    members: 1,
    async provoke(cluster) {
      await cluster.start()
      await cluster.write(1, 'large', 1, 2_000_000)
      await cluster.logged(1, /Len error/)
    },
  },
  {
    name: 'client-ahead',
    code: 'diagnose.client-ahead',
    members: 1,
    async provoke(cluster) {
      await cluster.start()
      for (let n = 0; n < 3; n++) await openSession(cluster.port(1), { lastZxid: 0x900000001n })
      await cluster.logged(1, /has seen zxid/, 3)
    },
  },
  {
    name: 'session-expiry',
    code: 'diagnose.session-expiry',
    members: 1,
    async provoke(cluster) {
      await cluster.start()
      await Promise.all(Array.from({ length: 30 }, () => openSession(cluster.port(1), { timeoutMs: 2000 })))
      await cluster.logged(1, /Expiring session/, 30)
    },
  },
  {
    name: 'plaintext-client',
    code: 'diagnose.tls',
    members: 1,
    since: 5,
    async provoke(cluster) {
      await cluster.start([1], { settings: { ...stores(cluster, 'zk', 'ssl'), ...securePort(cluster) } })
      for (let n = 0; n < 3; n++) await openSession(cluster.port(1, 'spare'))
      ;(await openSocket(cluster.port(1, 'spare'))).end()
      await cluster.logged(1, /not an SSL\/TLS record/)
    },
  },
  {
    name: 'untrusted-peer',
    code: 'diagnose.tls',
    members: 3,
    since: 5,
    async provoke(cluster) {
      await cluster.start([2, 3], { settings: { sslQuorum: 'true', ...stores(cluster, 'zk', 'ssl.quorum') } })
      cluster.launch(1, { settings: { sslQuorum: 'true', ...stores(cluster, 'other', 'ssl.quorum') } })
      await cluster.logged(1, /SSLHandshakeException/, 4)
    },
  },
  {
    name: 'client-sasl',
    code: 'diagnose.sasl',
    members: 1,
    async provoke(cluster) {
      await cluster.start([1], {
        flags: [jaas(cluster, 1, `Server { ${DIGEST_LOGIN} user_app="right"; };`), '-Dzookeeper.fips-mode=false'],
      })
      const client = await openSession(cluster.port(1))
      await client.sasl('')
      await client.sasl('username="app",realm="zk-sasl-md5",nonce="stale",response=00')
      await cluster.logged(1, /failed to SASL authenticate/)
    },
  },
  {
    name: 'quorum-sasl',
    code: 'diagnose.sasl',
    members: 3,
    async provoke(cluster) {
      await cluster.start([2, 3], quorumSasl(cluster, 2, 'right'))
      cluster.launch(1, quorumSasl(cluster, 1, 'wrong'))
      await cluster.logged(cluster.ids, /Failed to authenticate using SASL/, 3)
    },
  },
]
