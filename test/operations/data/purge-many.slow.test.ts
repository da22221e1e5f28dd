import { expect, test, vi } from 'vitest'
import { findOpenFile } from '../../../src/io/open-files.ts'
import { planPurge } from '../../../src/operations/data/purge.ts'
import { planText } from '../../../src/render/common/plan.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { clock } from '../../../src/support/clock.ts'
import { READ_OPTIONS, writeMember, writes } from '../../helpers/commands/backup.ts'
import { temporaryDirectory } from '../../helpers/commands/data-doctor.ts'

vi.mock('../../../src/io/open-files.ts', { spy: true })

test('a purge of many files has a short plan, and scans the open files once a second', async () => {
  const all = writes(0, 1, 13)
  const snapshots = all.slice(0, 12).map(({ header }, i) => [header.zxid, all.slice(0, i + 1)] as const)
  const directory = writeMember(temporaryDirectory(), { logs: all.map((txn) => [txn]), snapshots })
  const change = await planPurge({ ...READ_OPTIONS, directory, keep: 1 })
  expect(change.plan.steps).toHaveLength(22)
  const text = planText(change, createStyle({ color: false, unicode: false }))
  expect(text).toContain(`  delete 11 snapshots: ${directory}/version-2/snapshot.1 to snapshot.b\n  delete 11 logs: `)
  // The clock advances by a second once the first scan has been used for some files.
  let calls = 0
  const now = vi.spyOn(clock, 'now').mockImplementation(() => (calls++ < 10 ? 0 : 1000))
  vi.mocked(findOpenFile).mockClear()
  expect((await change.apply().finally(() => now.mockRestore())).stepsDone).toBe(22)
  expect(findOpenFile).toHaveBeenCalledTimes(2)
})
