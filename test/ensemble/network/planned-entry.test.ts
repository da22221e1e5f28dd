/* A joiner that has adopted the membership is in no server list, so only its planned entry names its host. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { judgeStoresOnDisk } from '../../../src/ensemble/network/quorum-tls.ts'
import { createOpensslCa } from '../../helpers/certificates/quorum-tls.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

test("a joiner's certificate is compared with the host of its planned entry", async () => {
  using authority = createOpensslCa()
  const directory = scratchDirectory()
  const [key, ca, file] = ['key.pem', 'ca.pem', 'zoo.cfg'].map((name) => join(directory, name))
  writeFileSync(key, authority.issue('zk', { address: '127.0.0.1' }))
  writeFileSync(ca, authority.trustStore)
  const stores = [`ssl.quorum.keyStore.location=${key}`, `ssl.quorum.trustStore.location=${ca}`]
  writeFileSync(file, ['sslQuorum=true', ...stores, 'server.1=127.0.0.1:2888:3888'].join('\n'))
  const member = { id: 1, release: releaseOf('3.9.7'), config: loadMember(file).member, election: null, executor: null }
  const withJoinerAt = (host) => {
    const joiner = { ...member, id: 2, entry: { id: 2n, addresses: [{ host }] } }
    return judgeStoresOnDisk([member, joiner], new AbortController().signal)
  }
  expect(await withJoinerAt('127.0.0.1')).toMatchObject({ passed: 2, faults: [] })
  expect((await withJoinerAt('127.0.0.2')).faults).toMatchObject([
    { member: 2, message: expect.stringContaining('is not valid for 127.0.0.2') },
  ])
})
