import { expect, test } from 'vitest'
import { isHealthyResult } from '../../../src/operations/data/doctor/doctor.ts'
import { planPurge } from '../../../src/operations/data/purge.ts'
import { READ_OPTIONS, writeMember, writes } from '../../helpers/commands/backup.ts'
import { doctor, temporaryDirectory } from '../../helpers/commands/data-doctor.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'

const upTo = (counter: number) => [0x1_0000_0000n + BigInt(counter), writes(1, 1, counter)] as const

const DAMAGES = {
  zeros: (log) => log.zero(log.record(4).at, log.record(5).end),
  'a wrong end mark': (log) => log.flip(log.record(4).end - 1),
  'a wrong checksum': (log) => log.flip(log.record(4).end - 3),
}

test.each([
  ['zeros', 'the same records', true, [writes(1, 5, 12)], []],
  ['a wrong end mark', 'the same records in two logs', true, [writes(1, 5, 7), writes(1, 8, 10)], []],
  ['zeros', 'a snapshot sync', true, [writes(1, 21, 22)], [upTo(20)]],
  ['zeros', 'other transactions with the same zxids', false, [writes(1, 5, 12, 1000)], []],
  ['zeros', 'a part of the records', false, [writes(1, 5, 8), writes(2, 1, 9)], []],
  ['zeros', 'a gap', false, [writes(1, 6, 12)], []],
  ['zeros', 'nothing', false, [], []],
  ['a wrong checksum', 'the same records', false, [writes(1, 5, 12)], []],
])(
  'a log with %s, followed by %s, is harmless: %s',
  { tags: ['slow'] },
  async (damage, _, isHarmless, later, synced) => {
    const files = { logs: [writes(1, 1, 10), ...later], snapshots: [[0n, []], upTo(1), ...synced] }
    const directory = writeMember(temporaryDirectory(), files)
    DAMAGES[damage](new DamagedDirectory(directory).log(later.length))
    const result = await doctor(directory, { checkHistory: true })
    expect(isHealthyResult(result), result.findings.map(({ message }) => message).join('\n')).toBe(isHarmless)
    const { refused, plan } = await planPurge({ ...READ_OPTIONS, directory, keep: 1 + synced.length })
    expect([refused?.code, plan.steps.length]).toEqual(isHarmless ? [undefined, 1] : ['refused.damaged', 0])
  },
)

test('a snapshot sync replaces the damage before the next log exists', async () => {
  const directory = writeMember(temporaryDirectory(), { logs: [writes(1, 1, 10)], snapshots: [upTo(20)] })
  DAMAGES.zeros(new DamagedDirectory(directory).log())
  const result = await doctor(directory)
  expect(result.findings).toContainEqual(expect.objectContaining({ code: 'log.zero-hole', severity: 'warning' }))
  expect(isHealthyResult(result)).toBe(true)
})
