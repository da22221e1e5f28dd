import { execSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { judgeLogins } from '../../../src/config/security/login.ts'
import { judgePeer } from '../../../src/config/security/peer.ts'
import { tlsPolicy } from '../../../src/config/security/tls-policy.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { SOUND } from '../../helpers/models/security/combination.ts'
import { CombinationFiles } from '../../helpers/models/security/files.ts'
import { judged } from '../../helpers/models/security/judged.ts'

const authority = createOpensslCa()
afterAll(() => authority[Symbol.dispose]())
const NAME_ONLY = [new X509Certificate(authority.issue('*.zk.test', { address: null }))]
const PEER = { host: 'a.zk.test', address: '192.0.2.1', reverseName: 'a.zk.test' }

const configWith = (setting) =>
  loadMember('/nowhere/zoo.cfg', Buffer.from(`dataDir=/data\nsslQuorum=true\n${setting}\n`)).member

test.each([
  ['3.8.6', '', false],
  ['3.9.5', '', false],
  ['3.9.7', '', true],
  ['3.9.7', 'ssl.quorum.allowReverseDnsLookup=true', true],
  ['3.9.7', 'fips-mode=false', false],
  ['3.9.7', 'ssl.quorum.clientHostnameVerification=false', false],
  ['3.9.7', 'ssl.quorum.hostnameVerification=false', false],
  ['3.9.7', 'ssl.quorum.clientAuth=none', false],
  ['3.10.0', '', true],
  ['3.10.0', 'fips-mode=false', true],
  ['3.10.0', 'ssl.quorum.clientHostnameVerification=false', false],
])('%s with "%s" needs an address in the certificate of a peer: %s', (release, setting, expected) => {
  const verifier = { policy: tlsPolicy(configWith(setting), releaseOf(release)), trusted: null, peer: PEER }
  expect(judgePeer(NAME_ONLY, 'server', verifier, Date.now())).toEqual([])
  expect(judgePeer(NAME_ONLY, 'client', verifier, Date.now())).toMatchObject(
    expected ? [{ answer: 'no', fault: 'host' }] : [],
  )
})

test.each([
  ['3.8.6', '', false],
  ['3.9.5', '', true],
  ['3.9.6', '', true],
  ['3.10.0', '', true],
  ['3.9.7', 'fips-mode=false', false],
  ['3.9.7', 'quorum.auth.kerberos.servicePrincipal=zk/_HOST', false],
])('%s with "%s" may refuse the login of a peer: %s', (release, setting, expected) => {
  const config = configWith(`quorum.auth.enableSasl=true\n${setting}`)
  const [{ answer, remedy }] = judgeLogins({ config, release: releaseOf(release), jaas: undefined })
  expect([answer, remedy !== undefined]).toEqual(['unknown', expected])
})

test('a name that does not resolve, or a connection from another address, is unknown', () => {
  const policy = tlsPolicy(configWith(''), releaseOf('3.8.6'))
  const verdicts = (peer) => judgePeer(NAME_ONLY, 'client', { policy, trusted: null, peer }, Date.now())
  expect(verdicts({ host: PEER.host })).toMatchObject([{ answer: 'unknown', remedy: undefined }])
  expect(verdicts({ ...PEER, reverseName: 'other' })).toMatchObject([{ answer: 'unknown', remedy: expect.any(String) }])
})

test.each([
  [{ keyFormat: 'traditional' }, 'not in PKCS8 format'],
  [{ keyFormat: 'other key' }, 'does not belong'],
  [{ keyFormat: 'other key', exec: 'sh -c' }, 'does not belong'],
  [{ password: 'wrong' }, 'is not encrypted'],
  [{ naming: 'neither' }, 'file extension'],
  [{ usage: 'keyUsage=keyEncipherment' }, 'digitalSignature'],
  [{ names: 'DNS:localhost' }, 'lists no IP address'],
  [{ names: 'DNS:127.0.0.1', host: '127.0.0.1', fips: 'false' }, 'DNS:127.0.0.1 instead of IP:127.0.0.1'],
  [{ keyFormat: 'traditional', naming: 'neither' }, /file extension; the EC key is not in PKCS8/],
  [{ kind: 'client login' }, 'fips-mode=false'],
  [{ kind: 'client login', jaas: 'no semicolon' }, 'Java rejects line 1'],
  [{ kind: 'quorum login', fips: 'false', jaas: 'no section' }, 'QuorumServer'],
  [{ kind: 'quorum login', fips: 'false', jaas: 'other password' }, 'no matching password'],
])('%j fails', async (variant, why) => {
  const given = { ...SOUND, ...variant }
  const verdict = await judged(given, new CombinationFiles(scratchDirectory()).write(given), '3.9.7')
  expect(verdict).toMatchObject({ answer: 'no', why: expect.stringMatching(why) })
  expect(verdict.why).not.toMatch(/secret|another|mistake/)
})

test.each([
  ['trust.pem', null, /\n/g, ' \n'],
  ['trust.pem', 'sh -c', /\n/g, ' \n'],
  ['key.pem', null, /\n(?=-----END PRIVATE)/, ' \n'],
  ['key.pem', 'sh -c', /\n(?=-----END PRIVATE)/, ' \n'],
  ['key.pem', 'sh -c', /\n(?=-----END PRIVATE)/, '\n '],
])('%s fails with spaces in a block, through %s', async (name, exec, pattern, replacement) => {
  const directory = new CombinationFiles(scratchDirectory()).write(SOUND)
  const store = `${directory}/1/${name}`
  writeFileSync(store, readFileSync(store, 'utf8').replace(pattern, replacement))
  const verdict = await judged({ ...SOUND, exec }, directory, '3.9.7')
  expect(verdict).toMatchObject({ answer: 'no', why: expect.stringContaining('spaces') })
})

test.each([null, 'sh -c'])('a TRUSTED CERTIFICATE block is a certificate, through %s', async (exec) => {
  const directory = new CombinationFiles(scratchDirectory()).write(SOUND)
  const store = `${directory}/1/trust.pem`
  writeFileSync(store, execSync(`openssl x509 -in ${store} -addtrust serverAuth`))
  expect(await judged({ ...SOUND, exec }, directory, '3.9.7')).toEqual({ answer: 'yes' })
})

test('the printed command converts a key to PKCS8', async () => {
  const given = { ...SOUND, keyFormat: 'traditional', exec: 'sh -c' }
  const directory = new CombinationFiles(scratchDirectory()).write(given)
  const key = execSync((await judged(given, directory, '3.9.7')).remedy.split('"')[1], { encoding: 'utf8' })
  const store = `${directory}/1/key.pem`
  writeFileSync(store, readFileSync(store, 'utf8').replace(/.*END EC PRIVATE KEY-----\n/s, key))
  expect(await judged(given, directory, '3.9.7')).toEqual({ answer: 'yes' })
})
