import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readMember } from '../../../src/config/files/read-member.ts'
import { serverOf } from '../../../src/config/inventory/inventory.ts'
import { listsMember } from '../../../src/operations/config/live.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const SERVERS = [1, 2].map((id) => serverOf({ id, host: `zk${id}` }, {}))

test.each([
  ['the same address', 'server.2=zk2:2888:3888', 2, true],
  ['no server list', '', 2, true],
  ['another host', 'server.2=staging2:2888:3888', 2, false],
  ['another port', 'server.2=zk2:2889:3889', 2, false],
  ['an id that the inventory lacks', 'server.3=zk3:2888:3888', 3, false],
])('whether --live ID means the member of a found inventory, for a file with %s', (_, entry, id, expected) => {
  const file = join(scratchDirectory(), 'zoo.cfg')
  writeFileSync(file, `dataDir=/data\nclientPort=2181\n${entry}\n`)
  expect(listsMember(SERVERS, readMember(file).member, id)).toBe(expected)
})
