/* From flags, client properties and the inventory to the material that connections use. */

import { execFileSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { LiveOptions, Target } from '../../src/config/inventory/target.ts'
import { selectingFlags } from '../../src/config/inventory/target.ts'
import { type Access, accessOf } from '../../src/ensemble/access.ts'
import { sessionEndpoint } from '../../src/net/observe/source.ts'
import { onWarning } from '../../src/support/warn.ts'
import { createCertificates } from '../helpers/certificates/client-tls.ts'
import { findTarget } from '../helpers/cli/target.ts'

const directory = mkdtempSync(join(tmpdir(), 'zkops-credentials-'))
const path = (name: string): string => join(directory, name)
const warnings: string[] = []
onWarning((text) => warnings.push(text))
beforeAll(async () => void (await createCertificates(directory)))
afterAll(() => rmSync(directory, { recursive: true }))

let count = 0
function write(content: string | Buffer, name = `file-${++count}`): string {
  writeFileSync(path(name), content)
  return path(name)
}
const openssl = (args: string): Buffer => execFileSync('openssl', args.split(' '), { cwd: directory, stdio: 'pipe' })
const properties = (...lines: readonly string[]): string => write(lines.map((line) => `zookeeper.${line}\n`).join(''))
const find = async (options: LiveOptions): Promise<Target> =>
  (await findTarget(options, { directory, home: directory, environment: {} })).target
const targetOf = (...lines: readonly string[]): Promise<Target> =>
  find({ connect: 'zk1', clientConfig: properties(...lines) })
const load = async (...lines: readonly string[]): Promise<Access> => accessOf(await targetOf(...lines))

describe('key stores', () => {
  const pkcs12 = (options: string) => () =>
    openssl(`pkcs12 -export -in client.crt -inkey client.key -certfile ca.pem -passout pass:hunter2${options}`)
  const pem = (command: string) => () =>
    Buffer.concat([
      readFileSync(path('client.crt')),
      openssl(`${command} -in client.key -passout pass:hunter2`),
      readFileSync(path('ca.pem')),
    ])

  test.each([
    ['PKCS12', pkcs12('')],
    ["PKCS12 with Java 8's ciphers", pkcs12(' -legacy')],
    ['PKCS12 without encryption', pkcs12(' -keypbe NONE -certpbe NONE')],
    ['encrypted PKCS8 in PEM', pem('pkcs8 -topk8')],
    ['traditional encrypted PEM', pem('ec -aes256')],
  ])('%s is opened whatever its name is', async (_, make) => {
    const location = `ssl.keyStore.location=${write(make(), 'store.jks')}`
    const { tls } = await load(location, 'ssl.keyStore.password=hunter2 ')
    const certificate = new X509Certificate(tls!.cert!)
    expect(certificate.subject).toBe('CN=client')
    expect(certificate.checkPrivateKey(createPrivateKey(tls!.key!))).toBe(true)
    expect(String(tls!.cert).match(/BEGIN CERTIFICATE/g)).toHaveLength(2)
    const fromFile = await load(
      location,
      'ssl.keyStore.password=other',
      `ssl.keyStore.passwordPath=${write('hunter2\n')}`,
    )
    expect(fromFile.tls).toEqual(tls)
    await expect(load(location, 'ssl.keyStore.password=hunter3')).rejects.toMatchObject({
      code: 'input.tls',
      message: `cannot use the key store ${path('store.jks')}: the password is incorrect`,
    })
    await expect(load(location)).rejects.toThrow('it needs a password')
    expect(JSON.stringify(await targetOf(location, 'ssl.keyStore.password=hunter2'))).not.toContain('hunter2')
  })

  test.each(['pkcs8 -topk8', 'ec -aes256'])(
    'a wrong password with valid padding is incorrect: %s',
    { tags: ['slow'] },
    async (command) => {
      const key = pem(command)()
      // About one in 256 wrong passwords passes the padding check and then fails in the decoder.
      const password = Array.from({ length: 10_000 }, (_, i) => `wrong${i}`).find((passphrase) => {
        try {
          return !createPrivateKey({ key, passphrase })
        } catch (error) {
          return !/decrypt/.test((error as Error).message)
        }
      })
      expect(password).toBeDefined()
      await expect(load(`ssl.keyStore.location=${write(key)}`, `ssl.keyStore.password=${password}`)).rejects.toThrow(
        'the password is incorrect',
      )
    },
  )

  test.each([
    ['ssl.keyStore.location=ca.pem', 'contains no private key'],
    ['ssl.keyStore.location=client.key', 'contains no certificate for its private key'],
    ['ssl.trustStore.location=client.key', 'contains no certificate'],
    ['ssl.keyStore.location=client.ext', 'unsupported store type'],
    ['ssl.trustStore.location=absent.jks', 'cannot read the trust store: absent.jks does not exist'],
  ])('%s is an input error', async (line, message) => {
    await expect(load(line)).rejects.toThrow(message)
  })
})

describe('client properties', () => {
  test.each([
    [['client.secure=true'], { verifyHostname: true }],
    [['ssl.client.enable = TRUE ', 'ssl.endpoint.identification.algorithm=HTTPS'], { verifyHostname: true }],
    [['ssl.client.enable=true', 'ssl.endpoint.identification.algorithm='], { verifyHostname: false }],
    [['client.secure=true', 'ssl.hostnameVerification=false'], { verifyHostname: false }],
    [['ssl.truststore.location=ca.pem'], { ca: expect.stringContaining('BEGIN CERTIFICATE') }],
    [['client.secure=true', 'ssl.protocol=TLSv1.2'], { minVersion: 'TLSv1.2', maxVersion: undefined }],
    [
      ['client.secure=true', 'ssl.protocol=TLSv1.2', 'ssl.enabled.protocols=TLSv1.3, TLSv1.2'],
      { maxVersion: 'TLSv1.3' },
    ],
    [
      [
        'client.secure=true',
        'ssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_128_CBC_SHA,X',
      ],
      { ciphers: 'ECDHE-RSA-AES256-GCM-SHA384:TLS_AES_128_GCM_SHA256:AES128-SHA' },
    ],
  ])('%j enables TLS', async (lines, expected) => {
    expect((await load(...lines)).tls).toMatchObject(expected)
  })

  test.each([
    ['utf8', 'byte order mark'],
    ['utf16le', 'not UTF-16'],
  ])('a file in %s with a mark, which hides its keys from Java, is rejected', async (encoding, cause) => {
    const clientConfig = write(Buffer.from('\ufeffzookeeper.client.secure=true\r\n', encoding))
    await expect(find({ connect: 'zk1', clientConfig })).rejects.toThrow(cause)
  })

  test.each([
    ['ssl.keystore.location=a\nsecurity.protocol=SSL', 'expected Java properties that start with "zookeeper."'],
    ['zookeeper.client.secure=yes', 'must be true or false'],
    ['zookeeper.client.secure=true\nzookeeper.ssl.client.enable=false', 'contradict each other'],
    ['zookeeper.ssl.protocol=SSLv3', 'no supported TLS protocol'],
    ['zookeeper.server.principal=zookeeper', 'must be SERVICE/HOST'],
    ['zookeeper.a=\\u12', 'line 1 has a malformed'],
  ])('%j is rejected', async (text, message) => {
    await expect(find({ connect: 'zk1', clientConfig: write(text) })).rejects.toThrow(message)
  })

  test('SASL settings select the section and the service principal', async () => {
    const sasl = async (...lines: readonly string[]): Promise<Target['sasl']> =>
      (await find({ connect: 'zk1', jaas: 'a', clientConfig: properties(...lines) })).sasl
    expect(await sasl('sasl.clientconfig=Ops', 'sasl.client.username=zk')).toMatchObject({
      section: 'Ops',
      service: 'zk',
    })
    expect(await sasl('server.principal=zk/all@A.B')).toMatchObject({
      service: 'zk',
      serviceHost: 'all',
      serviceRealm: 'A.B',
    })
    expect(await sasl('sasl.client=false')).toBeUndefined()
    expect(warnings.at(-1)).toContain('does not log in with SASL')
  })

  test('settings without effect are reported', async () => {
    expect((await targetOf('client.secure=false', 'ssl.trustStore.location=ca.pem')).tls).toBeNull()
    expect(warnings.at(-1)).toContain('switches TLS off')
    await targetOf('client.secure=true', 'ssl.trustStore.locaton=ca.pem')
    expect(warnings.at(-1)).toContain('zookeeper.ssl.trustStore.locaton')
  })
})

test('the inventory holds all settings, and flags replace them and are repeated in printed commands', async () => {
  write('zookeeper.ssl.trustStore.location=ca.pem', 'client.properties')
  const admin = { tls: { ca: 'other.pem' }, auth: { user: 'web', passwordFile: write('hunter2\n') } }
  const servers = [{ id: 1, host: 'zk1', ports: { secure: 2281 } }]
  const prod = { servers, jaas: 'ops.jaas', clientConfig: 'client.properties', admin }
  const inventory = write(JSON.stringify({ ensembles: { prod } }))
  expect(await find({ inventory })).toMatchObject({
    connect: [{ host: 'zk1', port: 2281 }],
    sasl: { file: path('ops.jaas') },
    admin: { tls: { ca: path('other.pem') } },
  })
  const jaas = write('Client { a.B required username=a password=b; };', 'my login')
  const clientConfig = properties('client.secure=false')
  const target = await find({ inventory, jaas, clientConfig, admin: { tlsServername: 'web' } })
  expect(target).toMatchObject({ connect: [{ port: 2181 }], tls: null })
  expect(selectingFlags(target)).toContain(
    `--client-config ${clientConfig} --jaas '${jaas}' --admin-tls-servername web`,
  )
  expect(await accessOf(target)).toMatchObject({
    sasl: { name: 'DIGEST-MD5' },
    admin: { tls: { servername: 'web' }, auth: { scheme: 'digest', credentials: 'web:hunter2' } },
  })
})

test('an AdminServer login needs a user and a password, unless the connection identifies the client', async () => {
  const adminOf = async (options: LiveOptions): Promise<Access['admin']> => (await accessOf(await find(options))).admin
  const inventory = (scheme: string): string =>
    write(JSON.stringify({ ensembles: { a: { connect: 'zk1', admin: { auth: { scheme } } } } }))
  expect(await adminOf({ inventory: inventory('x509') })).toMatchObject({ auth: { scheme: 'x509', credentials: null } })
  expect(await adminOf({ connect: 'zk1', admin: { authScheme: 'ip' } })).toMatchObject({ auth: { scheme: 'ip' } })
  await expect(adminOf({ inventory: inventory('digest') })).rejects.toThrow('needs --admin-auth-user')
  await expect(adminOf({ connect: 'zk1', admin: { authUser: 'web' } })).rejects.toThrow(
    'password of the AdminServer user',
  )
})

test('a zoo.cfg with only a secureClientPort implies TLS', async () => {
  const config = write('dataDir=/d\nsecureClientPort=2281\nsecureClientPortAddress=10.0.0.1\n', 'zoo.cfg')
  expect((await find({ config, tlsCa: 'ca.pem' })).connect).toEqual([{ host: '10.0.0.1', port: 2281 }])
  expect(await find({ config })).toMatchObject({ connect: [{ port: 2281 }], tls: { ca: null } })
})

test('with TLS settings, a session never uses plaintext', () => {
  const address = { id: 1, host: 'zk1', clientPort: 2181, securePort: 2281, admin: null, role: null }
  expect(sessionEndpoint({ address }, null)).toEqual({ port: 2181, tls: null })
  expect(sessionEndpoint({ address }, {})).toEqual({ port: 2281, tls: {} })
  expect(sessionEndpoint({ address: { ...address, securePort: null } }, {})).toEqual({ port: 2181, tls: {} })
})

test('printed commands leave out a password that was typed after the user', async () => {
  const flags = async (options: object) => selectingFlags(await find({ connect: 'a:1', ...options }))
  expect(await flags({ authUser: 'ops:hunter2', admin: { authUser: 'web:hunter2' } })).toBe(
    ' --connect a:1 --auth-user ops --admin-auth-user web',
  )
  expect(await flags({ authUser: 'urn:ops', authScheme: 'custom' })).toContain('--auth-user urn:ops')
})
