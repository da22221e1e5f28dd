/* Certificates for quorum TLS with any dates, usages and issuer, created with openssl. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runOpenssl } from './openssl.ts'

export type CertificateDefect = 'expired' | 'not yet valid' | 'no serverAuth' | 'no clientAuth' | 'foreign issuer'

export interface OpensslCa extends Disposable {
  /** The CA certificate in PEM format. */
  readonly trustStore: string
  /** Returns a host's key store in PEM format. `foreign issuer` has no effect on a self-signed certificate. */
  issue(
    name: string,
    options?: { address?: string | null; flaw?: CertificateDefect | undefined; selfSigned?: boolean; expires?: number },
  ): string
}

export const CA_CONFIG = `[ca]
default_ca=own
[own]
database=index
new_certs_dir=.
rand_serial=yes
default_md=sha256
unique_subject=no
policy=policy
[policy]
commonName=supplied
`
const KEY = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
const inDays = (days: number): string =>
  new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '')

export function createOpensslCa(commonName = 'ca', keyType: 'ec' | 'rsa' = 'ec'): OpensslCa {
  const cwd = mkdtempSync(join(tmpdir(), 'zkops-authority-'))
  const openssl = (args: string): unknown => runOpenssl(args.split(' '), cwd)
  const read = (name: string): string => readFileSync(join(cwd, name), 'utf8')
  writeFileSync(join(cwd, 'config'), CA_CONFIG)
  writeFileSync(join(cwd, 'index'), '')
  for (const name of ['ca', 'foreign']) {
    openssl(
      `req -x509 ${KEY} -days 800 -subj /CN=${name === 'ca' ? commonName : name} -keyout ${name}.key -out ${name}.pem`,
    )
  }
  return {
    trustStore: read('ca.pem'),
    issue(name, { address = '127.0.0.1', flaw, selfSigned, expires } = {}) {
      const usages = ['serverAuth', 'clientAuth'].filter((usage) => flaw !== `no ${usage}`)
      const names = address === null ? `DNS:${name}` : `DNS:${name},IP:${address}`
      writeFileSync(join(cwd, 'extensions'), `subjectAltName=${names}\nextendedKeyUsage=${usages}\n`)
      const [from, to] = flaw === 'expired' ? [-9, -1] : [flaw === 'not yet valid' ? 2 : -1, 400]
      const issuer = flaw === 'foreign issuer' ? 'foreign' : 'ca'
      const signer = selfSigned ? '-selfsign -keyfile key' : `-cert ${issuer}.pem -keyfile ${issuer}.key`
      const dates = `-startdate ${inDays(from)} -enddate ${inDays(expires === undefined ? to : (expires - Date.now()) / 86_400_000)}`
      openssl(`req ${keyType === 'rsa' ? '-newkey rsa:2048 -nodes' : KEY} -subj /CN=${name} -keyout key -out request`)
      openssl(`ca -batch -notext -config config ${signer} ${dates} -extfile extensions -in request -out certificate`)
      return read('key') + read('certificate')
    },
    [Symbol.dispose]: () => rmSync(cwd, { recursive: true, force: true }),
  }
}

/** The evidence of a member with quorum TLS whose stores have these certificates. Host names are not verified. */
export function tlsOnDisk(chain: unknown, trusted: unknown, verdict: object = { answer: 'yes' }) {
  const sides = ['server', 'client']
  return {
    sslQuorum: true,
    portUnification: false,
    policy: { clientAuth: 'need', verifiesNames: [] },
    peers: new Map(),
    stores: [
      { role: 'keyStore', sides, location: { value: '/key.pem' }, certificates: chain, verdict },
      {
        role: 'trustStore',
        sides,
        location: { value: '/trust.pem' },
        certificates: trusted,
        verdict: { answer: 'yes' },
      },
    ],
  }
}
