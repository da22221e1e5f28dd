/* `data compare` and `epoch repair` judge a member by the doctor's prediction. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import { compareData } from '../../../src/operations/data/compare.ts'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { planEpochRepair } from '../../../src/operations/data/epoch/repair.ts'
import { text, txn } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { READ_OPTIONS, writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { doctor, repair, temporaryDirectory } from '../../helpers/commands/data-doctor.ts'

/** A member whose snapshot has /a with this ACL id. Only id 1 is defined. */
function member(id: number, aclRef: bigint, path: string): string {
  const set = txn(zxid(1, 2), OP.setData, { kind: 'setData', path: text(path), data: text('y'), version: 1 })
  const dir = writeMember(temporaryDirectory(), { logs: [[set]], snapshots: [] })
  const nodes = [...BASE, node('/a', { aclRef }), node('/b')]
  writeFileSync(
    join(dir, 'version-2/snapshot.100000001'),
    snapshot(nodes, { blocks: { digest: { zxid: 0n, version: 2, value: 0n } } }),
  )
  writeFileSync(join(dir, 'myid'), `${id}`)
  return dir
}

test('a member whose start breaks a znode is not intact', async () => {
  const directories = [member(1, 7n, '/b'), member(2, 7n, '/b')]
  const { directories: rows, truth, findings } = await compareData({ ...READ_OPTIONS, directories, trees: false })
  expect([rows.map(({ sound }) => sound), truth]).toEqual([[false, false], null])
  expect(findings).toContainEqual(
    expect.objectContaining({
      code: 'data.acl-undefined',
      path: '/a',
      remedy: `Run: zkops data doctor ${directories[0]}`,
    }),
  )
})

test('a member that does not start wins no election and is not recommended', async () => {
  const directories = [member(1, 1n, '/a'), member(2, 1n, '/a'), member(3, 7n, '/a')]
  expect((await doctor(directories[2]!, { server: undefined })).prediction.reason).toBe('data.acl-missing')
  const result = await compareData({ ...READ_OPTIONS, directories, trees: false })
  expect([result.directories[2]!.sound, result.wouldWin, result.truth], result.why).toEqual([
    false,
    directories[1],
    directories[1],
  ])
  expect(result.findings.map(({ code }) => code)).toContain('data.acl-missing')
})

const all = writes(1, 1, 30)

/** It logged 1 to 5, received the snapshot at `syncedAt`, and logged 21 and 22. Its currentEpoch is empty. */
function synced(syncedAt: number, last = all.slice(20, 22)): string {
  const dir = writeMember(temporaryDirectory(), {
    logs: [[...all.slice(0, 5), ...last]],
    snapshots: [
      [0n, []],
      [zxid(1, syncedAt), all.slice(0, syncedAt)],
    ],
  })
  writeFileSync(join(dir, 'version-2/currentEpoch'), '')
  return dir
}

test('a gap that the loaded snapshot covers does not prevent an epoch repair', async () => {
  const [dir, options] = [synced(20), { server: '3.5.10' }]
  expect((await doctor(dir, options)).remedies[0]!.code).toBe('epoch.repair')
  await repair(dir, options)
  expect(isHealthyResult(await doctor(dir, options))).toBe(true)
})

test('the doctor offers no epoch repair that would be refused', async () => {
  const mismatched = synced(20, [{ ...all[20]!, digest: { version: 2, value: 1n } }])
  writeFileSync(
    join(mismatched, 'version-2/snapshot.100000014'),
    snapshot(BASE, { blocks: { digest: { zxid: 0n, version: 2, value: 0n }, lastZxid: null } }),
  )
  for (const dir of [synced(15), mismatched]) {
    expect((await planEpochRepair({ ...READ_OPTIONS, directories: [dir] })).refused?.code).toBe('refused.unproven')
    const { remedies } = await doctor(dir, { server: undefined })
    expect(remedies.map(({ code }) => code)).not.toContain('epoch.repair')
  }
})
