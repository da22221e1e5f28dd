import { expect, test } from 'vitest'
import { planRepair } from '../../../src/operations/data/repair/repair.ts'
import { READ_OPTIONS, writeMember, writes } from '../../helpers/commands/backup.ts'
import { doctor, temporaryDirectory } from '../../helpers/commands/data-doctor.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'

test.each([
  ['the end of the history', '0x100000005..0x10000000a', undefined],
  ['a gap', '0x100000005..0x100000005', 'refused.loss'],
])('a short log hides that the start drops %s', async (what, range, refusalWithProof) => {
  const member = new DamagedDirectory(writeMember(temporaryDirectory(), { logs: [writes(1, 1, 10)] }))
  const log = member.log()
  if (what === 'a gap') log.drop(4, 5)
  else log.zero(log.record(4).at, log.record(4).end)
  member.write('log.10000000b', '')
  const [remedy] = (await doctor(member.dir)).remedies
  expect(remedy).toMatchObject({ code: 'log.empty', loses: expect.stringMatching(range.replace('..', '.+')) })
  const options = { ...READ_OPTIONS, dir: member.dir, server: '3.8.6', jvmFlags: [], peers: [], acceptLoss: false }
  expect((await planRepair(options)).typed).toBe(range)
  // A mock of other members that have every write. A leader sends the end of a history again, but fills no gap.
  const proof = async () => ({ safe: true, evidence: 'a quorum has the writes' })
  expect((await planRepair({ ...options, proof })).change.refused?.code).toBe(refusalWithProof)
})
