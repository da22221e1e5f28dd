import { expect, test } from 'vitest'
import { loadMember } from '../../src/config/files/load.ts'
import { judgeCipherSuites } from '../../src/config/security/cipher-suites.ts'

const [RSA, ECDSA] = ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256']
const STATIC_RSA = 'TLS_RSA_WITH_AES_256_GCM_SHA384'
const STORE = { prefix: 'ssl.', role: 'keyStore', sides: ['server', 'client'] }

test.each([
  [25, STATIC_RSA, 'no'],
  [25, `${STATIC_RSA},${ECDSA}`, 'no'],
  [25, `${STATIC_RSA},${RSA}`, 'yes'],
  [17, STATIC_RSA, 'unknown'],
  [undefined, STATIC_RSA, 'unknown'],
])('Java %s with the suites %s', (java, suites, answer) => {
  const { member } = loadMember('/zoo.cfg', Buffer.from(`ssl.ciphersuites=${suites}`))
  const verdict = judgeCipherSuites({ ...member, java }, STORE, { publicKey: { asymmetricKeyType: 'rsa' } })
  expect(verdict).toMatchObject(answer === 'yes' ? { answer } : { answer, why: expect.stringContaining(STATIC_RSA) })
})

test.each([
  ['ec', '', 'yes'],
  ['ec', `ssl.ciphersuites=${RSA}`, 'no'],
  ['rsa', `ssl.ciphersuites=${ECDSA}`, 'no'],
  ['rsa', `ssl.ciphersuites=${RSA}`, 'yes'],
  ['ed25519', `ssl.ciphersuites=${ECDSA}`, 'yes'],
  ['ec', `ssl.ciphersuites=${RSA},${ECDSA}`, 'yes'],
  ['ec', `ssl.ciphersuites=${RSA},TLS_AES_128_GCM_SHA256`, 'yes'],
  ['ec', `ssl.quorum.ciphersuites=${RSA}`, 'yes'],
  ['ec', `ssl.ciphersuites=${RSA}\nssl.sslProvider=OPENSSL`, 'yes'],
])('a key of type %s with %j', (asymmetricKeyType, settings, answer) => {
  const { member } = loadMember('/zoo.cfg', Buffer.from(settings))
  expect(judgeCipherSuites(member, STORE, { publicKey: { asymmetricKeyType } }).answer).toBe(answer)
})
