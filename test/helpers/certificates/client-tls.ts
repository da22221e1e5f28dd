import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../cli/run.ts'

/** The paths of CA certificates, certificates and keys in PEM format, created with openssl. */
export interface TestCertificates {
  readonly ca: string
  /** A CA that is not in any trust store. */
  readonly otherCa: string
  /** The key and certificate of the servers, for localhost, 127.0.0.1 and zk.example.org. */
  readonly server: string
  readonly clientCert: string
  readonly clientKey: string
}

export async function createCertificates(directory: string): Promise<TestCertificates> {
  const file = (name: string) => join(directory, name)
  const openssl = async (...args: string[]) => {
    const { exitCode, stderr } = await run('openssl', args)
    if (exitCode !== 0) throw new Error(`openssl ${args.join(' ')}: ${stderr}`)
  }
  const EC = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
  const createCa = async (name: string) => {
    const out = ['-keyout', file(`${name}.key`), '-out', file(`${name}.pem`)]
    await openssl('req', '-x509', ...EC, '-days', '2', '-subj', `/CN=${name}`, ...out)
  }
  const issue = async (name: string, names: string) => {
    const [key, request, certificate] = [`${name}.key`, `${name}.csr`, `${name}.crt`].map(file)
    await openssl('req', ...EC, '-subj', `/CN=${name}`, '-keyout', key!, '-out', request!)
    writeFileSync(file(`${name}.ext`), `subjectAltName=${names}\nextendedKeyUsage=serverAuth,clientAuth\n`)
    const signer = ['-CA', file('ca.pem'), '-CAkey', file('ca.key'), '-CAcreateserial', '-days', '2']
    await openssl('x509', '-req', '-in', request!, ...signer, '-extfile', file(`${name}.ext`), '-out', certificate!)
  }
  await createCa('ca')
  await createCa('other')
  await issue('server', 'DNS:localhost,DNS:zk.example.org,IP:127.0.0.1')
  await issue('client', 'DNS:client.example.org')
  const { stdout } = await run('cat', [file('server.key'), file('server.crt')])
  writeFileSync(file('server.pem'), stdout)
  return {
    ca: file('ca.pem'),
    otherCa: file('other.pem'),
    server: file('server.pem'),
    clientCert: file('client.crt'),
    clientKey: file('client.key'),
  }
}

/** The zoo.cfg settings that enable client TLS, from 3.5.5 on. */
export function tlsProperties({ ca, server }: TestCertificates, securePort: number): Record<string, string | number> {
  return {
    secureClientPort: securePort,
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
    'ssl.keyStore.location': server,
    'ssl.trustStore.location': ca,
  }
}
