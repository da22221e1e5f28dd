/* The test of "back" on members that do not answer conf. The views and the sessions are mocks. */
import { expect, test } from 'vitest'
import { haveSameVersion, whyNotBack } from '../../../src/change/restart/rejoin-gate.ts'
import * as sessions from '../../../src/change/restart/sessions.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

const DYNAMIC = '100000000'
const reported = rollView({ states: 'LFF' })
const view = {
  ...reported,
  members: reported.members.map((member) => ({ ...member, config: null, configVersion: null })),
}
const entries = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888:participant\n`).join('')

// The environment of these tests is the version in each member's znode.
replaceExports(sessions, {
  withMemberSession: async ({ id }, { versions }) => Buffer.from(`${entries}version=${versions[id - 1]}`),
})

test.each([false, true])('a member whose znode has version 0 is not back (outage: %s)', async (isOutage) => {
  const [healthy, faulty] = [DYNAMIC, '0'].map((version) => ({ versions: [DYNAMIC, DYNAMIC, version] }))
  const expected = { before: view, hadSameVersion: await haveSameVersion(view, healthy), isOutage }
  expect(await whyNotBack(view, 3, expected, healthy)).toBeUndefined()
  expect(await whyNotBack(view, 3, expected, faulty)).toContain('may lack reconfigEnabled=true')
})

test('the znodes of a static ensemble are read only if the roll began with a dynamic one', async () => {
  const staticView = { ...view, membership: { ...view.membership, version: 0n } }
  const env = { versions: [DYNAMIC, DYNAMIC, '0'] }
  const expected = { before: staticView, hadSameVersion: true }
  expect(await whyNotBack(staticView, 3, expected, env)).toBeUndefined()
  expect(await whyNotBack(staticView, 3, expected, { ...env, wasDynamic: true })).toBeDefined()
})
