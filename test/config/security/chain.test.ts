import { X509Certificate } from 'node:crypto'
import * as fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { matchesHost } from '../../../src/config/security/certificate-names.ts'
import { readDetails } from '../../../src/formats/keystore/extensions.ts'
import { authority, CHAIN_CASES, Issuer, JUDGED_AT, leaf, ROOT_CA } from '../../helpers/certificates/chains.ts'
import { judgedChain } from '../../helpers/models/security/judged.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const issuer = new Issuer()
afterAll(() => issuer[Symbol.dispose]())

test.each(CHAIN_CASES)('%s', (_name, chain, trusted, answer, why = '') => {
  const verdict = judgedChain(issuer.pem(...chain), issuer.pem(...trusted), JUDGED_AT)
  expect({ why: '', ...verdict }).toMatchObject({ answer, why: expect.stringContaining(why) })
  // A hidden trust store never turns a chain that works into a failure.
  if (answer === 'yes') expect(judgedChain(issuer.pem(...chain), null, JUDGED_AT).answer).not.toBe('no')
})

test('a broken link is a warning without a trust store', () => {
  const [, chain] = CHAIN_CASES.find(([name]) => name === 'an outdated intermediate')
  const verdict = judgedChain(issuer.pem(...chain), null, JUDGED_AT)
  expect(verdict).toMatchObject({ answer: 'unknown', remedy: expect.stringContaining('Replace') })
})

test.each([
  ['IP:192.0.2.1', true, true],
  ['DNS:192.0.2.1', false, false],
  ['DNS:zk1', false, false],
  ['', false, true],
])('CN=192.0.2.1 with the names "%s" matches the address for HTTPS: %s, for ZooKeeper: %s', (names, https, own) => {
  const extensions = [names ? `subjectAltName=${names}` : 'basicConstraints=CA:FALSE']
  const certificate = new X509Certificate(issuer.pem({ name: '192.0.2.1', issuer: ROOT_CA, extensions }))
  expect([true, false].map((asHttps) => matchesHost(certificate, '192.0.2.1', asHttps))).toEqual([https, own])
})

test('a damaged certificate is decoded or rejected with RangeError', async () => {
  const spec = authority(
    ROOT_CA,
    'nameConstraints=permitted;DNS:a,excluded;IP:10.0.0.0/255.0.0.0',
    'keyUsage=keyCertSign',
  )
  const samples = [spec, leaf(spec, 'nsCertType=server')].map((sample) => new X509Certificate(issuer.pem(sample)).raw)
  expect(readDetails(samples[0])).toMatchObject({
    keyUsage: 0x04,
    nameConstraints: { permitted: [{ type: 'DNS' }], excluded: [{ type: 'IP' }] },
  })
  const damage = fc.property(fc.constantFrom(...samples), fc.nat(), fc.nat(255), (sample, at, byte) => {
    const damaged = Buffer.from(sample)
    damaged[at % damaged.length] = byte
    try {
      return readDetails(damaged).extensions instanceof Map
    } catch (error) {
      return error instanceof RangeError
    }
  })
  await fc.assert(damage, { seed: SEED, numRuns: 500 })
})
