import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, expect, test, vi } from 'vitest'
import { tlsKind } from '../../../src/operations/roll/tls/tls.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { fakeHosts } from '../../helpers/mocks/fake-hosts.ts'

vi.setConfig({ testTimeout: 120_000 })

const authority = createOpensslCa()
afterAll(() => authority[Symbol.dispose]())

test.each([
  [undefined, 'expired', 'expired'],
  ['sh -c', 'expired', 'server 3 would load a certificate'],
  ['sh -c', 'foreign issuer', 'without the issuer CN=foreign'],
  ['sh -c', 'missing', 'cannot find'],
  ['sh -c', undefined, undefined],
])('before the first phase, with exec %s and a key store that is %s', async (exec, flaw, why) => {
  await using hosts = await fakeHosts()
  const [keyStore, trustStore] = [`${hosts.dir}/{id}/key.pem`, `${hosts.dir}/ca.pem`]
  writeFileSync(trustStore, authority.trustStore)
  for (const id of flaw === 'missing' ? [1, 2] : [1, 2, 3]) {
    writeFileSync(hosts.path(id, 'key.pem'), authority.issue('zk', { flaw: id === 3 ? flaw : undefined }))
  }
  const { refused } = await hosts.plan(
    tlsKind({ off: false, keyStore, trustStore }, () => {}),
    { exec },
  )
  expect(refused ?? undefined).toEqual(
    why && expect.objectContaining({ code: 'refused.stores', why: expect.stringContaining(why) }),
  )
})

test.each([
  ['', 'lists no IP address'],
  ['ssl.quorum.clientHostnameVerification=false', undefined],
])('with "%s", a certificate that has only a host name', async (setting, why) => {
  await using hosts = await fakeHosts(['3.9.7', '3.9.7', '3.9.7'])
  const [keyStore, trustStore] = [`${hosts.dir}/{id}/key.pem`, `${hosts.dir}/ca.pem`]
  writeFileSync(trustStore, authority.trustStore)
  for (const id of [1, 2, 3]) {
    writeFileSync(hosts.path(id, 'key.pem'), authority.issue('localhost', { address: null }))
    writeFileSync(
      hosts.path(id),
      readFileSync(hosts.path(id), 'utf8').replaceAll('=127.0.0.1:', '=localhost:') + setting,
    )
  }
  const kind = tlsKind({ off: false, keyStore, trustStore }, () => {})
  const { refused } = await hosts.plan(kind, { exec: 'sh -c' })
  expect(refused?.why).toEqual(why && expect.stringContaining(why))
})
