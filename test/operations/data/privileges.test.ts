import { expect, onTestFinished, test, vi } from 'vitest'
import type { ServerPaths } from '../../../src/datadir/startup/server-paths.ts'
import { withPrivileges } from '../../../src/operations/data/doctor/remedies/privileges.ts'
import { commandProposal } from '../../../src/operations/data/doctor/remedies/proposals.ts'
import { NOTHING } from '../../../src/operations/data/doctor/remedies/remedy.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'

test.each([
  ['doctor', 'any words'],
  ['change', 'sudo env "PATH=$PATH" any words'],
  ['root', 'sudo any words'],
  ['redirection', "sudo sh -c 'any words'"],
] as const)("for another user's files, a command of the kind %s becomes: %s", (kind, expected) => {
  const caller = vi.spyOn(process, 'geteuid').mockReturnValue(54_321)
  onTestFinished(() => caller.mockRestore())
  const paths = { dataDir: FIXTURES, snapshots: FIXTURES, logs: FIXTURES } as ServerPaths
  expect(withPrivileges(paths)(commandProposal(kind, 'any words', NOTHING, '')).command).toBe(expected)
})
