/* A member with data of an epoch that it or its ensemble never accepted. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { showEpochs } from '../../../src/operations/data/epoch/inspect.ts'
import { planEpochRepair } from '../../../src/operations/data/epoch/repair.ts'
import { READ_OPTIONS, writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { doctor, temporaryDirectory, withCode } from '../../helpers/commands/data-doctor.ts'

const peer = (epoch: number): string => writeMember(temporaryDirectory(), { logs: [writes(1, 1, 5)], epoch })

/** Its log is from epoch 1, and its newest snapshot from epoch 3. Null removes the file. */
function member(currentEpoch: string, acceptedEpoch: string | null): string {
  const dir = writeMember(temporaryDirectory(), {
    logs: [writes(1, 1, 5)],
    snapshots: [
      [0n, []],
      [zxid(3, 2), writes(3, 1, 2)],
    ],
  })
  for (const [name, text] of Object.entries({ currentEpoch, acceptedEpoch })) {
    if (text === null) rmSync(join(dir, 'version-2', name))
    else writeFileSync(join(dir, 'version-2', name), text)
  }
  return dir
}

test.each([
  ['1', '1', [], true],
  ['1', '1', [4, 4], true],
  ['3', '1', [], true],
  ['1', null, [], true],
  ['1', '', [], true],
  ['1', '3', [2, 2], true],
  ['', '', [2], true],
  ['1', '3', [], false],
  ['1', '3', [1, 3], false],
  ['3', '', [], false],
  ['', '', [], false],
])('current %j, accepted %j and peers in %j: consent is %s', async (current, accepted, peers, needsConsent) => {
  const options = { ...READ_OPTIONS, directories: [member(current, accepted), ...peers.map(peer)] }
  const { refused, plan } = await planEpochRepair(options)
  expect([refused?.code, 'uncounted' in plan.loses]).toEqual([needsConsent ? 'refused.loss' : undefined, needsConsent])
  expect((await planEpochRepair({ ...options, acceptLoss: true })).refused).toBeNull()
})

test('the doctor ranks the epoch repair last, and epoch check does not advise it', async () => {
  const dir = member('1', '1')
  const result = await doctor(dir)
  expect(withCode(result, 'epoch.foreign-data')[0]?.message).toContain('never accepted epoch 3')
  expect(result.remedies.map(({ code }) => code)).toEqual(['epoch.foreign-data', 'data.resync', 'epoch.repair'])
  expect(result.remedies.map(({ loses }) => loses)).not.toContain('nothing')
  const { findings } = await showEpochs({ ...READ_OPTIONS, directories: [dir] })
  expect(findings.map(({ remedy }) => remedy).join()).not.toContain('epoch repair')
})

test('no quarantine is proposed if the member has no data of its own', async () => {
  const dir = member('1', '1')
  rmSync(join(dir, 'version-2/snapshot.0'))
  expect((await doctor(dir)).remedies.map(({ code }) => code)).toEqual(['data.resync', 'epoch.repair'])
})

test.each([
  [[2, 2], 'suspicious'],
  [[2, 3], 'consistent'],
  [[2], 'consistent'],
])('raised epoch files beside peers in %j are %s', { tags: ['slow'] }, async (epochs, verdict) => {
  const [dir, peers] = [member('3', '3'), epochs.map(peer)]
  const { directories } = await showEpochs({ ...READ_OPTIONS, directories: [dir, ...peers] })
  expect(directories[0]!.verdict).toBe(verdict)
  expect(isHealthyResult(await doctor(dir, { peers }))).toBe(verdict === 'consistent')
})

test.each([
  [1, 'Do not restart the leader'],
  [4, 'Otherwise restart the leader'],
])(
  'an election is advised only if the member loses it: peers in epoch %i',
  { tags: ['slow'] },
  async (epoch, advice) => {
    const result = await showEpochs({ ...READ_OPTIONS, directories: [member('3', '9'), peer(epoch), peer(epoch)] })
    expect(withCode(result, 'epoch.accepted-ahead')[0]?.remedy).toContain(advice)
  },
)
