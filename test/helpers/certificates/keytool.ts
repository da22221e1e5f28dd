import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The subject alternative names, `-startdate` and days of validity, in keytool's syntax. */
export interface CertificateSpec {
  readonly names?: string
  readonly start?: string
  readonly days?: number
}

export interface KeytoolCa {
  readonly pem: string
  /** Trust stores that contain the CA certificate. */
  readonly trust: Readonly<Record<'jks' | 'p12' | 'pem', string>>
  /** Returns the key and its certificate chain as a key store of each type. */
  issue(name: string, spec?: CertificateSpec): Readonly<Record<'jks' | 'p12' | 'pem', string>>
}

export const STORE_PASSWORD = 'changeit-zk'
const LOCAL_NAMES = 'dns:localhost,ip:127.0.0.1'

/** Creates a CA with Java's keytool, which can sign certificates for any validity period. */
export function createKeytoolCa(directory: string): KeytoolCa {
  const file = (name: string) => join(directory, name)
  const run = (program: string, ...args: readonly string[]) =>
    execFileSync(program, args, { cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] })
  const keytool = (...args: readonly string[]) =>
    run('keytool', '-J-XX:TieredStopAtLevel=1', ...args, '-storepass', STORE_PASSWORD)
  const store = (name: string) => ['-keystore', file(name), '-storetype', name.endsWith('jks') ? 'JKS' : 'PKCS12']
  const key = ['-keyalg', 'EC', '-groupname', 'secp256r1', '-validity', '3000']
  keytool('-genkeypair', '-alias', 'ca', ...key, '-dname', 'CN=zk authority', '-ext', 'bc:c', ...store('ca.p12'))
  keytool('-exportcert', '-rfc', '-alias', 'ca', '-file', file('ca.pem'), ...store('ca.p12'))
  for (const name of ['trust.jks', 'trust.p12']) {
    keytool('-importcert', '-noprompt', '-alias', 'ca', '-file', file('ca.pem'), ...store(name))
  }
  return {
    pem: file('ca.pem'),
    trust: { jks: file('trust.jks'), p12: file('trust.p12'), pem: file('ca.pem') },
    issue(name, { names = LOCAL_NAMES, start = '-1d', days = 365 } = {}) {
      const [privateKey, request, certificate] = ['key', 'csr', 'crt'].map((extension) =>
        file(`${name}.${extension}`),
      ) as [string, string, string]
      const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
      run('openssl', 'req', ...curve, '-subj', `/CN=${name}`, '-keyout', privateKey, '-out', request)
      const dates = ['-startdate', start, '-validity', String(days)]
      const files = ['-infile', request, '-outfile', certificate]
      const uses = ['-ext', 'eku=serverAuth,clientAuth', '-ext', `san=${names}`]
      keytool('-gencert', '-rfc', '-alias', 'ca', ...dates, ...uses, ...files, ...store('ca.p12'))
      const chain = [certificate, file('ca.pem')].map((one) => readFileSync(one, 'utf8')).join('')
      writeFileSync(file(`${name}.pem`), readFileSync(privateKey, 'utf8') + chain)
      const [p12, jks] = [file(`${name}.p12`), file(`${name}.jks`)]
      const exportArgs = [
        'pkcs12',
        '-export',
        '-in',
        file(`${name}.pem`),
        '-name',
        'zk',
        '-passout',
        `pass:${STORE_PASSWORD}`,
      ]
      run('openssl', ...exportArgs, '-out', p12)
      run(
        'keytool',
        '-importkeystore',
        '-noprompt',
        '-srckeystore',
        p12,
        '-srcstorepass',
        STORE_PASSWORD,
        '-destkeystore',
        jks,
        '-deststoretype',
        'JKS',
        '-deststorepass',
        STORE_PASSWORD,
      )
      return { jks, p12, pem: file(`${name}.pem`) }
    },
  }
}
