import { expect, test } from 'vitest'
import { releaseOfFile } from '../../../src/operations/ensemble/settings.ts'

const MEMBER_2 = { file: 'zk2:/etc/zookeeper/conf/zoo.cfg', myid: { state: 'id', id: 2n } }
const reported = (...versions) => versions.map((version, i) => ({ id: i + 1, version }))

test.each([
  ['its own release during an upgrade', reported('3.9.5', '3.8.4'), '3.9', '3.8.4'],
  ["the inventory's release while it is stopped", reported('3.9.5', null), '3.7', '3.7'],
  ["a peer's release without an inventory", reported('3.4.14', null), null, '3.4.14'],
])('the settings of a member are read with %s', (_, servers, inventoryVersion, expected) => {
  expect(releaseOfFile(MEMBER_2, servers, inventoryVersion)).toEqual({ zookeeper: expected, findings: [] })
})

test.each([
  ['no server reports one', reported(null, null), 'config.release-inferred'],
  ['it is newer than the known ones', reported(null, '4.1.0'), 'config.newer-release'],
])('an assumed release is reported if %s', (_, servers, code) => {
  expect(releaseOfFile(MEMBER_2, servers, null).findings).toMatchObject([{ code, severity: 'info' }])
})
