import { expect, test } from 'vitest'
import type { RollMember } from '../../../src/change/restart/view.ts'
import { MEMBER_CHANGE } from '../../../src/cli/flags/member-change.ts'
import ReconfigAdd from '../../../src/commands/reconfig/add.ts'
import RollRestart from '../../../src/commands/roll/restart.ts'
import { configOf } from '../../../src/operations/roll/drafts/member-config.ts'
import { NEEDS_HOSTS } from '../../../src/support/advice.ts'

test('without exec, a change of zoo.cfg asks for access to the hosts', async () => {
  const member = { id: 1, address: { host: 'zk1.invalid' } } as RollMember
  // The mock has what is read before any host is contacted.
  const env = { found: { target: { servers: [] } }, actions: { executor: () => ({ exec: null }) } }
  await expect(configOf(member, env as never)).rejects.toMatchObject({
    hint: NEEDS_HOSTS,
  })
})

test('the help has the whole default of --wait, and an addition with --install', () => {
  for (const { wait } of [RollRestart.flags, MEMBER_CHANGE]) expect(wait.summary).toContain('time to load the data')
  expect(JSON.stringify(ReconfigAdd.examples)).toContain(' --install ')
})
