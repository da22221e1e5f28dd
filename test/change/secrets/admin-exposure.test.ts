import { expect, test } from 'vitest'
import { adminLeakOf } from '../../../src/change/secrets/admin-exposure.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../../../src/config/super-digest.ts'

const STORE = { 'ssl.keyStore.password': 'hunter2' }
const OFF = { 'admin.enableServer': 'false' }
const LOOPBACK = { 'admin.serverAddress': '127.0.0.1' }
const CERTIFICATES = { 'admin.forceHttps': 'true', 'admin.needClientAuth': 'true' }

const stateOf = ({ release = '3.9', ...settings }) => ({
  release: releaseOf(release),
  properties: new Map(Object.entries(settings).map(([key, value]) => [`zookeeper.${key}`, value])),
})

test.each([
  ['a new secret', {}, STORE, { isLocal: false }],
  ['a new secret on loopback', LOOPBACK, { ...LOOPBACK, ...STORE }, { isLocal: true }],
  ['a new value', STORE, { 'ssl.keyStore.password': 'other' }, {}],
  ['an enabled AdminServer', { ...STORE, ...OFF }, STORE, {}],
  ['a wider address', { ...STORE, ...LOOPBACK }, STORE, {}],
  ['an upgrade from 3.4', { ...STORE, release: '3.4' }, { ...STORE, release: '3.5' }, {}],
  ['certificates that 3.8 does not ask for', { release: '3.8' }, { ...STORE, ...CERTIFICATES, release: '3.8' }, {}],
])('%s is published', (_, before, after, expected) => {
  expect(adminLeakOf(stateOf(before), stateOf(after), null)).toMatchObject({ keys: Object.keys(STORE), ...expected })
})

test.each([
  ['a secret that is shown already', STORE, STORE],
  ['a narrower address', STORE, { ...STORE, ...LOOPBACK }],
  ['a disabled AdminServer', {}, { ...STORE, ...OFF }],
  ['the default of 3.10', { release: '3.10' }, { ...STORE, release: '3.10' }],
  ['required certificates', {}, { ...STORE, ...CERTIFICATES }],
  ['a password file', {}, { 'ssl.keyStore.passwordPath': '/etc/password' }],
])('%s publishes nothing', (_, before, after) => {
  expect(adminLeakOf(stateOf(before), stateOf(after), null)).toBeUndefined()
})

const RANDOM = 'kq3:Zr8vX1mB7tYw0LpC5dHn'

test.each([
  [RANDOM, `super:${RANDOM}`, false],
  [RANDOM, null, true],
  ['short', 'super:short', true],
  ['short', `super:${RANDOM}`, true],
  ['ab'.repeat(20), `super:${'ab'.repeat(20)}`, true],
])('the digest of %s with the login %s is a secret: %s', (password, credentials, isSecret) => {
  const after = stateOf({ [SUPER_DIGEST_KEY]: superDigest('super', password) })
  expect(adminLeakOf(stateOf({}), after, credentials) !== undefined).toBe(isSecret)
})
