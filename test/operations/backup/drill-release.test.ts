/* Which ZooKeeper a drill runs without host access. The targets and the installations are MOCKS. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { drillRelease } from '../../../src/operations/backup/drill-release.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

/** `zookeeper` is the release in the inventory of an ensemble that is lost. Undefined stands for no ensemble. */
function choose(zookeeper, { cached = [], home = undefined } = {}) {
  const root = scratchDirectory()
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv('ZKOPS_CACHE', root)
  vi.stubEnv('ZOOKEEPER_HOME', home && root)
  for (const version of cached) mkdirSync(join(root, 'zookeeper', version, 'lib'), { recursive: true })
  if (home) writeFileSync(join(root, `zookeeper-${home}.jar`), '')
  const target = {
    hosts: async () => (zookeeper === undefined ? undefined : { servers: [], zookeeper }),
    live: () => Promise.reject(new ZkopsError('server.refused', 'no member answers')),
  }
  return drillRelease({ target }, root, { progress: noProgress, signal: new AbortController().signal })
}

test.each([
  ['3.8.4', { cached: ['3.8.4', '3.9.7'], home: '3.9.7' }, '3.8.4'],
  ['3.7', { cached: ['3.7.1', '3.7.2', '3.9.7'] }, '3.7.2'],
  [undefined, { cached: ['3.9.7'], home: '3.8.4' }, '3.8.4'],
])('for the release %s, this machine with %j runs %s', async (wanted, installed, version) => {
  expect((await choose(wanted, installed)).installation.version).toBe(version)
})

test.each([
  ['3.7.1', 'this machine lacks ZooKeeper 3.7.1', '--zookeeper 3.7.1 to download'],
  [null, 'the release of the members is unknown', '--zookeeper RELEASE'],
  [undefined, 'the release of the members is unknown', '--zookeeper RELEASE'],
])('for the release %s, nothing is downloaded, and no other one runs', async (wanted, message, hint) => {
  await expect(choose(wanted, { cached: ['3.7.2', '3.9.7'] })).rejects.toMatchObject({
    code: 'usage',
    message: expect.stringContaining(message),
    hint: expect.stringContaining(hint),
  })
})
