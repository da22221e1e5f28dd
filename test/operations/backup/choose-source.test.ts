/* The sources are mocks; stopped-ensemble.slow.test.ts reads real files through exec. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { chooseSource } from '../../../src/operations/backup/source/choose.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { creates, log, writeOldFile } from '../../helpers/builders/log.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const OLD = { state: 'down', epoch: 1, zxid: 0x100000005n }
const NEW = { ...OLD, zxid: 0x100000009n }
const unknown = (member) => ({ ...member, state: 'unknown' })
const excluded = (member) => ({ ...member, isExcluded: true })

async function choose(members) {
  const warnings = []
  const listener = (text) => warnings.push(text)
  subscribe('zkops.warning', listener)
  onTestFinished(() => unsubscribe('zkops.warning', listener))
  const unclosed = new Set()
  const open = async ({ id, epoch, zxid, logPath, isCutOff }) => {
    unclosed.add(id)
    const files = zxid === undefined ? [] : [{ zxid }]
    return {
      id,
      list: async () => ({ currentEpoch: epoch, logs: files, snapshots: files }),
      open: async () => (isCutOff ? Promise.reject(new ZkopsError('stopped.command', 'cut off')) : logPath),
      close: async () => unclosed.delete(id),
    }
  }
  const all = members.map((member, i) => ({ ...member, id: i + 1 }))
  const states = new Map(all.map(({ id, state }) => [id, state]))
  const servers = all.filter(({ isExcluded }) => !isExcluded)
  const { id } = await chooseSource({ servers, states, open }, new AbortController().signal)
  expect([...unclosed]).toEqual([id])
  return { id, warnings: warnings.join(' ') }
}

test.each([
  ['a serving member before a newer one', [NEW, { ...OLD, state: 'following' }], 2],
  ['the first of the newest stopped members', [OLD, NEW, NEW], 2],
  ['the newest if no state is known', [OLD, NEW, OLD].map(unknown), 2],
  ['a later epoch before an uncommitted tail', [NEW, { ...OLD, epoch: 2 }], 2],
  [
    'the later zxid among members that joined an epoch without writes',
    [
      { ...OLD, epoch: 2 },
      { ...NEW, epoch: 2 },
    ],
    2,
  ],
  ['data before a higher epoch without files', [{ state: 'down', epoch: 7 }, OLD], 2],
  ['a named member of unknown state', [unknown(OLD), excluded(unknown(NEW))], 1],
])('takes %s, without a warning', async (_, members, id) => {
  expect(await choose(members)).toEqual({ id, warnings: '' })
})

test.each([
  ['was not named', [OLD, excluded(NEW)]],
  ['serves, but was not named', [OLD, excluded({ ...NEW, state: 'leading' })]],
  ['is cut off during the transfer', [OLD, { ...NEW, isCutOff: true }]],
])('warns of a stopped source if another member %s', async (_, members) => {
  expect(await choose(members)).toEqual({ id: 1, warnings: expect.stringContaining('server 1 is not serving') })
})

test('counts the transactions after a record that exceeds the default jute.maxbuffer', async () => {
  const withLaterWrites = (count) => {
    const logPath = join(scratchDirectory(), 'log.1')
    writeOldFile(logPath, log([...creates(1), ...creates(1, 2n, 3 << 20), ...creates(count, 3n)]))
    return { ...OLD, zxid: 1n, logPath }
  }
  expect(await choose([withLaterWrites(1), withLaterWrites(2)])).toEqual({ id: 2, warnings: '' })
})
