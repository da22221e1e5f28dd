import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { completeJoiner, withMembersPorts } from '../../../src/config/joiner/addresses.ts'
import { listingOf } from '../../../src/operations/config/joiner/listing.ts'
import { findTarget } from '../../helpers/cli/target.ts'

const directory = mkdtempSync(join(tmpdir(), 'zkops-listing-'))
afterAll(() => rmSync(directory, { recursive: true }))

test.each([
  ['zk4;2181', '', '{id: 4, host: zk4}'],
  ['zk4;zk4:2181', '', 'clientAddress: zk4:2181'],
  ['zk4;127.0.0.1:2181', '', 'clientAddress: 127.0.0.1:2181'],
  ['zk4', '', 'client: null'],
  [
    'zk4;2181',
    ', {id: 4, host: zk4, clientHost: gateway, ports: {client: 4004}}',
    '4004}, clientAddress: 0.0.0.0:2181',
  ],
])('the inventory yields exactly the entry %s%s', async (entry, listed, written) => {
  const inventory = join(directory, 'zkops.yaml')
  writeFileSync(
    inventory,
    `ensembles:\n  prod:\n    servers: [{id: 1, host: zk1}${listed}]\n    ports: {secure: 2281}\n`,
  )
  const bytes = Buffer.from('secureClientPort=2281\n')
  const own = completeJoiner(4n, entry, loadMember('zoo.cfg', bytes).member)!
  const paths = { confDir: '/conf', dataDir: undefined, logDir: undefined, adminPort: undefined }
  const update = async (write: boolean) =>
    listingOf((await findTarget({ inventory })).target)!.update(
      [{ own, paths, directory, files: [{ name: 'zoo.cfg', bytes }] }],
      write,
    )

  expect(await update(false)).toEqual({ drafts: [], ids: [] })
  const { drafts, ids } = await update(true)
  expect(ids).toEqual([4n])
  expect(String(drafts[0]!.bytes)).toContain(written)
  writeFileSync(inventory, drafts[0]!.bytes)
  expect(await update(true)).toEqual({ drafts: [], ids: [4n] })
})

test.each([
  ['4=zk4 5=[::5];2182 6=zk6:1:2', '4=zk4:2898:3898 5=[::5]:2898:3898;2182 6=zk6:1:2'],
  ['4=zk4 5=zk4', '4=zk4 5=zk4'],
])("with the members' ports, %s becomes %s", (given, expected) => {
  const { member } = loadMember('zoo.cfg', Buffer.from('server.1=zk1:2898:3898\nserver.2=zk2:2898:3898\n'))
  expect(withMembersPorts(given.split(' '), member).join(' ')).toBe(expected)
})
