import { expect, test } from 'vitest'
import { compareRunning } from '../../src/config/compare-running.ts'
import { loadMember } from '../../src/config/files/load.ts'
import { releaseOf } from '../../src/config/release.ts'

test.each([
  ['data/zookeeper', '/pulsar/data/zookeeper', '/pulsar', true],
  ['data/zookeeper/', '/pulsar/data/zookeeper', undefined, true],
  ['./data', '/opt/zk/./data', '/opt/zk', true],
  ['../data', '/opt/zk/bin/../data', undefined, true],
  ['data', '/data', '/', true],
  ['data', 'data', '/opt/zk', true],
  ['zookeeper', '/pulsar/data/zookeeper', '/pulsar', false],
  ['data', '/opt/metadata', undefined, false],
  ['/data', '/opt/data', '/opt', false],
])('dataDir=%s, reported as %s in %s, is in effect: %s', (configured, reported, cwd, isInEffect) => {
  const { member } = loadMember('/nowhere/zoo.cfg', Buffer.from(`dataDir=${configured}\nclientPort=2181\n`))
  const keys = ['dataDir', 'dataLogDir']
  const settings = new Map(keys.map((key) => [key, `${reported}/version-2`]))
  const differences = compareRunning(member, { name: 'a', id: 1, settings, membership: null, cwd }, releaseOf('3.9')!)
  expect(differences.map(({ key }) => key)).toEqual(isInEffect ? [] : keys)
})
