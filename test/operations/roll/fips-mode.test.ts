import { expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { mayRefuseLogin } from '../../../src/operations/roll/quorum-sasl.ts'
import { verifiesAddressOnly } from '../../../src/operations/roll/tls-stores.ts'

const configWith = (setting) => loadMember('/nowhere/zoo.cfg', Buffer.from(`dataDir=/data\n${setting}\n`)).member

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
  expect(verifiesAddressOnly(configWith(setting), releaseOf(release))).toBe(expected)
})

test.each([
  ['3.9.5', '', false],
  ['3.9.6', '', true],
  ['3.10.0', '', true],
  ['3.9.7', 'fips-mode=false', false],
  ['3.9.7', 'quorum.auth.kerberos.servicePrincipal=zk/_HOST', false],
])('%s with "%s" may refuse the login of a peer: %s', (release, setting, expected) => {
  expect(mayRefuseLogin(configWith(setting), releaseOf(release))).toBe(expected)
})
