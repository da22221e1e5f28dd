import { join } from 'node:path'
import { expect, test } from 'vitest'
import { planRepair } from '../../../src/operations/data/repair/repair.ts'
import { planText } from '../../../src/render/common/plan.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import type { Change } from '../../../src/support/change.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { isolatedCopy } from '../../helpers/fixtures/volumes.ts'

test('a resync suggests --connect for verification, and reports no zxid for the empty member', async () => {
  const root = isolatedCopy(join(FIXTURES, '3.8.6/ensemble/server.3'))
  const work = { juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }
  const given = { ...work, dir: join(root, 'data'), logDir: join(root, 'datalog'), jvmFlags: [], peers: [] }
  const plan = async (acceptLoss: boolean): Promise<Change> =>
    (await planRepair({ ...given, server: undefined, role: 'quorum', remedy: 'data.resync', acceptLoss })).change
  const refused = await plan(false)
  expect(refused.refused?.why).toContain('add --connect HOST:PORT')
  // The printed command can be copied to the end of its line.
  expect(planText(refused, createStyle({ color: false, unicode: false }))).toContain(
    ' --confirm 0x0..0x20000002c\n  (refused.loss)\n',
  )
  const { verified } = await (await plan(true)).apply()
  expect(verified[0]!.detail).toBe('quorum, starts without data and waits for a full copy from the leader')
})

test('a resync needs consent only for the unverified writes, and stops if more become unverified', async () => {
  const root = isolatedCopy(join(FIXTURES, '3.8.6/ensemble/server.3'))
  const given = { dir: join(root, 'data'), logDir: join(root, 'datalog'), jvmFlags: [], peers: [], server: undefined }
  const item = { path: '/queue/item', zxid: 0x200000020n }
  // The proof is a mock; histories.server.test.ts has a real one.
  const lacking = [item, item]
  const proof = async () => ({ safe: false, evidence: 'in doubt', lacking: [...lacking] })
  const work = { signal: new AbortController().signal, progress: noProgress }
  const { change, typed } = await planRepair({
    ...given,
    ...work,
    role: 'quorum',
    remedy: 'data.resync',
    acceptLoss: true,
    proof,
  })
  expect([typed, change.plan.loses]).toMatchObject(['0x200000020..0x200000020', { txns: 1, znodes: [item.path] }])
  lacking.push({ path: '/other', zxid: 0x200000021n })
  await expect(change.apply()).rejects.toMatchObject({ code: 'refused.loss' })
  lacking.pop()
  expect((await change.apply()).verified[0]!.ok).toBe(true)
})
