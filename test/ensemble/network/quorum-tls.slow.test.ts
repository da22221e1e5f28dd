import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { afterAll, expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { relayedChain } from '../../../src/ensemble/network/election-port.ts'
import { readStores } from '../../../src/ensemble/security/stores.ts'
import { type MemberHost, memberHost } from '../../../src/hosts/member-host.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'

const authority = createOpensslCa()
const directory = mkdtempSync(join(tmpdir(), 'zkops-quorum stores-'))
afterAll(() => {
  authority[Symbol.dispose]()
  rmSync(directory, { recursive: true })
})

const { signal } = new AbortController()
const pem = authority.issue('zk1')
const own = { fingerprint256: new X509Certificate(pem).fingerprint256 }
writeFileSync(join(directory, 'key.pem'), pem + authority.trustStore)

const shell = memberHost(
  'sh -c',
  { id: 1, host: 'zk1', zone: null, dataDir: null, dataLogDir: null, config: null },
  signal,
)
const host: MemberHost = {
  read: () => Promise.reject(new Error('a key store must not be copied')),
  async run(script, input) {
    const result = await shell.run(script, input)
    expect(`${script}${result.stdout}`).not.toMatch(/PRIVATE KEY|s3cret/)
    for (const line of pem.split('\n').slice(1, 3)) expect(String(result.stdout)).not.toContain(line)
    return result
  },
}

async function read(name: string, password = '', through: MemberHost | null = host) {
  const text = `ssl.quorum.keyStore.location=${join(directory, name)}\nssl.quorum.keyStore.password=${password}\n`
  return (await readStores(loadMember('zoo.cfg', Buffer.from(text)).member, undefined, through))[0]
}

test('the chain of a PEM store is read without its key', async () => {
  for (const through of [host, null]) {
    expect(await read('key.pem', '', through)).toMatchObject({ certificates: [own, { subject: 'CN=ca' }] })
    expect(await read('absent.pem', '', through)).toMatchObject({ verdict: { answer: 'no' } })
  }
  expect(await read('elsewhere/key.pem')).toMatchObject({ verdict: { answer: 'unknown' } })
})

test('keytool reads a PKCS12 store on its host', async () => {
  execFileSync('openssl', 'pkcs12 -export -in key.pem -passout pass:s3cret -out key.p12'.split(' '), { cwd: directory })
  expect(await read('key.p12', 's3cret')).toMatchObject({ certificates: [own, { subject: 'CN=ca' }] })
  expect(await read('key.p12', 'incorrect')).toMatchObject({ verdict: { answer: 'no' } })
})

test.for(['TLSv1.2', 'TLSv1.3'] as const)('a member relays a handshake of %s', async (maxVersion) => {
  // Like a JVM, this mock accepts the client's first curve. Node 26 would ask for its own in a second round trip.
  const options = { key: pem, cert: pem, requestCert: true, maxVersion, ecdhCurve: 'P-256:X25519' }
  const server = createServer(options).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const place = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const served = await relayedChain(place, shell, { timeoutMs: 30_000, signal }).finally(() => server.close())
  expect(served).toMatchObject({ state: 'tls', chain: [own] })
})
