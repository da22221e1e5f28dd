import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { openKey } from '../../src/config/files/open-key.ts'
import { openStore } from '../../src/config/files/open-store.ts'
import { octetsOf, readAll } from '../../src/formats/keystore/der.ts'
import { ROOT, zkops } from '../helpers/cli/run.ts'
import { FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import { scratch } from '../helpers/servers/secured-ensemble.ts'

const PASSWORD = 'store-password'
const fixture = (name: string): Buffer => readFileSync(`${ROOT}/test/fixtures/keystores/${name}`)
const { fingerprint256 } = new X509Certificate(fixture('certificate.pem'))

// NSS derives each key with 600,000 iterations.
test.each(['bouncy-castle.p12', ...(FULL ? ['nss.p12'] : [])])('opens the BER-encoded key store %s', (name) => {
  expect(fixture(name).toString('hex', 0, 2)).toBe('3080')
  const opened = openKey(fixture(name), PASSWORD, null)
  expect(opened.state === 'opened' ? opened.chain[0]!.fingerprint256 : opened).toBe(fingerprint256)
})

test('a trust store of Bouncy Castle opens, and only with its password', () => {
  const bytes = fixture('bouncy-castle-trust.p12')
  const opened = openStore(bytes, PASSWORD)
  expect(opened.state === 'opened' ? opened.trusted[0]!.fingerprint256 : opened).toBe(fingerprint256)
  expect(openStore(bytes, 'wrong').state).toBe('password')
  for (let length = 1; length < bytes.length; length++)
    expect(openStore(bytes.subarray(0, length), PASSWORD).state).toBe('damaged')
})

test('an OCTET STRING has the same content however it is split and nested', () => {
  const random = seeded(5)
  const encode = (bytes: Buffer, depth: number): Buffer => {
    const definite = (tag: number, content: Buffer): Buffer =>
      Buffer.concat([Buffer.of(tag, 0x85, 0, 0, 0, content.length >> 8, content.length & 0xff), content])
    if (depth === 0 || random() < 0.2) return definite(0x04, bytes)
    const at = Math.floor(random() * (bytes.length + 1))
    const pieces = Buffer.concat([encode(bytes.subarray(0, at), depth - 1), encode(bytes.subarray(at), depth - 1)])
    return random() < 0.5 ? definite(0x24, pieces) : Buffer.concat([Buffer.of(0x24, 0x80), pieces, Buffer.of(0, 0)])
  }
  for (let run = 0; run < 200; run++) {
    const bytes = Buffer.from(Array.from({ length: run }, () => (random() < 0.5 ? 0 : Math.floor(random() * 256))))
    expect(Buffer.from(octetsOf(readAll(encode(bytes, 4))[0])).equals(bytes)).toBe(true)
  }
})

test.each([Buffer.alloc(1 << 20, '3080', 'hex'), Buffer.from('04800000', 'hex')])(
  'invalid BER is rejected (%#)',
  (bytes) => {
    expect(() => readAll(bytes)).toThrow('invalid indefinite length')
  },
)

test.each([
  ['PBE-MD5-DES', ['pkcs8', '-topk8', '-v1', 'PBE-MD5-DES']],
  ['DES-CBC', ['pkcs8', '-topk8', '-v2', 'des-cbc']],
  ['DES-CBC', ['pkey', '-traditional', '-des']],
])('reports a PEM key with %s and suggests a working conversion (%#)', async (cipher, command) => {
  const files = scratch()
  const openssl = (...args: string[]): string =>
    execFileSync('openssl', args, { cwd: files.path, encoding: 'utf8', stdio: 'pipe' })
  const ec = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1']
  const certificate = openssl('req', '-x509', ...ec, '-nodes', '-subj', '/CN=ops', '-keyout', 'key.pem')
  const providers = ['-provider', 'legacy', '-provider', 'default']
  const key = openssl(...command, ...providers, '-in', 'key.pem', '-passout', `pass:${PASSWORD}`)
  const store = files.write('store.pem', certificate + key)
  const properties = `zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location=${store}\nzookeeper.ssl.keyStore.password=${PASSWORD}\n`
  const config = files.write('client.properties', properties)
  const { exitCode, stdout } = await zkops([
    'znode',
    'ls',
    '--connect',
    'zk.invalid:2281',
    '--client-config',
    config,
    '--json',
  ])
  const { message, hint } = JSON.parse(stdout).error
  expect({ exitCode, message }).toEqual({ exitCode: 3, message: expect.stringContaining(`legacy cipher ${cipher},`) })
  const passwords = ['-passin', `pass:${PASSWORD}`, '-passout', `pass:${PASSWORD}`]
  const converted = openssl(...hint.split(': openssl ')[1].split(' '), ...passwords)
  expect(openKey(Buffer.from(certificate + converted), PASSWORD, null).state).toBe('opened')
})
